/**
 * The Debian package, with everything that the gateway runs on. The same commit gives the same octets.
 *
 *   built program + packages of the lockfile ─▶ /usr/lib/sealgate ─▶ OUT/sealgate_VERSION_ARCHITECTURE.deb
 *
 * Needs git, npm, `dpkg-dev` and a C++ compiler. Times in the package are those of the commit.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  copyFileSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { BILL_PATH } from './bill-of-materials.ts';
import { putControl } from './control.ts';
import { putCommandDocumentation, putDocumentation } from './documentation.ts';
import { putNpmPackages } from './npm-packages.ts';
import { builtCheckout, builtCopy, putProgram } from './program.ts';
import { type Build, putProvenance, statementFileOf, statementOf, toolVersions } from './provenance.ts';
import { ROOT } from './run-tool.ts';
import { type Source, sourceOf } from './source.ts';
import { normaliseTree, putFile } from './tree.ts';
import { type SystemFile, systemFiles } from './units/system-files.ts';

export interface PackageOptions {
  /** Of an earlier commit. Without it, of the checkout as it is. */
  readonly commit?: string;
  readonly version?: string;
  /** Default: `.build/packages`, or `.build/packages/quick`. */
  readonly out?: string;
  /** For tests: the same files in seconds, hardly compressed, with npm packages from a cache. */
  readonly quick?: boolean;
}

const ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', arm64: 'arm64' };
const HERE = import.meta.dirname;

function architecture(): string {
  const name = ARCHITECTURES[process.arch];
  if (!name) throw new Error(`no package for ${process.arch}`);
  return name;
}

function fileOf({ out, quick }: PackageOptions, { version }: Source): string {
  const folder = resolve(out ?? join(ROOT, '.build/packages', quick ? 'quick' : ''));
  return join(folder, `sealgate_${version}_${architecture()}.deb`);
}

/** All that decides what the package of this source is. An earlier program is packed by today's scripts. */
function buildOf(options: PackageOptions, source: Source): Build {
  const scripts = globSync(['*.ts', 'preinst', 'lintian-overrides', '{one-service,licences}/*'], {
    cwd: HERE,
  }).sort();
  const recipe = createHash('sha256');
  for (const name of scripts) recipe.update(`${name}\0`).update(readFileSync(join(HERE, name)));
  const earlier = options.commit !== undefined && { scriptsSha256: recipe.digest('hex') };
  const tools = toolVersions('npm', 'c++', 'ld', 'dpkg-deb');
  return { kind: 'debian-package', source, parameters: { quick: options.quick ?? false, ...earlier }, tools };
}

/** The path of the package. One that is there is not built again if its provenance is true of it and of this clean commit. */
export function debianPackage(options: PackageOptions = {}): string {
  const source = sourceOf(options);
  const file = fileOf(options, source);
  const files = [file, billFileOf(file)];
  const isBuilt =
    !source.dirty &&
    [...files, statementFileOf(file)].every((path) => existsSync(path)) &&
    readFileSync(statementFileOf(file), 'utf8') === statementOf(files, buildOf(options, source));
  return isBuilt ? file : buildPackage(options);
}

/** Beside the package lies a copy of its bill of materials. */
const billFileOf = (file: string): string => `${file}.cdx.json`;

/** Builds it in any case, and answers with its path. */
export function buildPackage(options: PackageOptions): string {
  const source = sourceOf(options);
  const file = fileOf(options, source);
  const build = buildOf(options, source);
  mkdirSync(join(ROOT, '.build'), { recursive: true });
  mkdirSync(dirname(file), { recursive: true });
  const scratch = mkdtempSync(join(ROOT, '.build/package-'));
  try {
    const tree = join(scratch, 'tree');
    const isEarlier = options.commit !== undefined;
    const sources =
      options.quick && !isEarlier ? builtCheckout() : builtCopy(source, isEarlier, join(scratch, 'sources'));
    fill(tree, sources, source, isEarlier);
    normaliseTree(tree, source.seconds);
    const packed = join(scratch, 'package.deb');
    execFileSync(
      'dpkg-deb',
      // One thread compresses to other octets than several, and a machine may have one core.
      ['--root-owner-group', '--threads-max=1', '-Zzstd', options.quick ? '-z1' : '-z9', '-b', tree, packed],
      {
        env: { ...process.env, SOURCE_DATE_EPOCH: String(source.seconds) },
        stdio: ['ignore', 'ignore', 'inherit'],
      },
    );
    copyFileSync(packed, `${file}.${process.pid}`);
    renameSync(`${file}.${process.pid}`, file); // Nobody finds half a package.
    copyFileSync(join(tree, BILL_PATH), billFileOf(file));
    putProvenance([file, billFileOf(file)], build);
    return file;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

function fill(tree: string, sources: string, source: Source, isEarlier: boolean): void {
  const program = join(tree, 'usr/lib/sealgate');
  const own = isEarlier ? join(HERE, 'one-service') : HERE;
  const text = (name: string): string => readFileSync(join(own, name), 'utf8');
  putProgram(sources, program, source.version, isEarlier);
  putNpmPackages(sources, program);
  putDocumentation(tree, sources, source);
  if (!isEarlier) putCommandDocumentation(tree, source);
  const oneService = (): SystemFile[] => [
    { path: 'usr/lib/systemd/system/sealgate.service', text: text('sealgate.service'), mode: 0o644 },
  ];
  for (const file of isEarlier ? oneService() : systemFiles()) putFile(tree, file.path, file.text, file.mode);
  putFile(
    tree,
    'usr/bin/sealgate',
    text('sealgate.sh').replaceAll('@NODE@', `node-linux-${process.arch}`),
    0o755,
  );
  putFile(tree, 'etc/sealgate/sealgate.yaml', text('sealgate.yaml'));
  putControl(tree, { scripts: own, version: source.version, architecture: architecture() });
}
