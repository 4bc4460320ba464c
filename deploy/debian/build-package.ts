/**
 * Builds the Debian package, including the gateway's runtime. The same commit gives an identical package.
 *
 *   built program + packages from the lockfile ─▶ /usr/lib/sealgate ─▶ OUT/sealgate_VERSION_ARCHITECTURE.deb
 *
 * Requires git, npm, `dpkg-dev` and a C++ compiler. All timestamps in the package are the commit time.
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
  /** Package an earlier commit instead of the working tree. */
  readonly commit?: string;
  readonly version?: string;
  /** Default: `.build/packages`, or `.build/packages/quick`. */
  readonly out?: string;
  /** For tests: builds the same files in seconds, with minimal compression and cached npm packages. */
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

/** All inputs that determine the package. An earlier commit is packaged with the current scripts. */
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

/** Returns the package's path. An existing package is reused if the working tree is clean and its provenance matches. */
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

/** A copy of the bill of materials is written next to the package. */
const billFileOf = (file: string): string => `${file}.cdx.json`;

/** Builds the package unconditionally and returns its path. */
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
      // Single-threaded compression gives different output from multi-threaded, and a build machine may have only one
      // core.
      ['--root-owner-group', '--threads-max=1', '-Zzstd', options.quick ? '-z1' : '-z9', '-b', tree, packed],
      {
        env: { ...process.env, SOURCE_DATE_EPOCH: String(source.seconds) },
        stdio: ['ignore', 'ignore', 'inherit'],
      },
    );
    copyFileSync(packed, `${file}.${process.pid}`);
    renameSync(`${file}.${process.pid}`, file); // Atomic, so a partial package is never visible.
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
  const launcher = text('sealgate.sh').replaceAll('@NODE@', `node-linux-${process.arch}`);
  putFile(tree, 'usr/bin/sealgate', launcher, 0o755);
  putFile(tree, 'etc/sealgate/sealgate.yaml', text('sealgate.yaml'));
  putControl(tree, { scripts: own, version: source.version, architecture: architecture() });
}
