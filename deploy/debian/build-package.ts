/**
 * The Debian package, with everything that the gateway runs on. The same commit gives the same octets.
 *
 *   built program + packages of the lockfile ─▶ /usr/lib/sealgate ─▶ OUT/sealgate_VERSION_ARCHITECTURE.deb
 *
 * Needs git, npm, `dpkg-deb` and a C++ compiler. Times in the package are those of the commit.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { putControl } from './control.ts';
import { putPapers } from './papers.ts';
import { putBuiltProgram, putEarlierProgram, putPackages, putVersion } from './program.ts';
import { ROOT, runTool } from './run-tool.ts';
import { type Source, sourceOf } from './source.ts';
import { putFile, straighten } from './tree.ts';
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

/** The path of the package. One that was built of the same commit, without changes beside it, is not built again. */
export function debianPackage(options: PackageOptions = {}): string {
  const source = sourceOf(options);
  const file = fileOf(options, source);
  const isPlain = !source.dirty && options.version === undefined && options.out === undefined;
  return isPlain && existsSync(file) ? file : buildPackage(options);
}

/** Builds it in any case, and answers with its path. */
export function buildPackage(options: PackageOptions): string {
  const source = sourceOf(options);
  const file = fileOf(options, source);
  mkdirSync(join(ROOT, '.build'), { recursive: true });
  mkdirSync(join(file, '..'), { recursive: true });
  const scratch = mkdtempSync(join(ROOT, '.build/package-'));
  try {
    const tree = join(scratch, 'tree');
    const sources = options.commit === undefined ? ROOT : unpack(source.commit, join(scratch, 'sources'));
    fill(tree, sources, source, options.quick ?? false);
    straighten(tree, source.seconds);
    const packed = join(scratch, 'package.deb');
    execFileSync(
      'dpkg-deb',
      ['--root-owner-group', '-Zzstd', options.quick ? '-z1' : '-z9', '-b', tree, packed],
      {
        env: { ...process.env, SOURCE_DATE_EPOCH: String(source.seconds) },
        stdio: ['ignore', 'ignore', 'inherit'],
      },
    );
    copyFileSync(packed, `${file}.${process.pid}`);
    renameSync(`${file}.${process.pid}`, file); // Nobody finds half a package.
    return file;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

function unpack(commit: string, folder: string): string {
  mkdirSync(folder);
  runTool(ROOT, 'git', 'archive', '--output', `${folder}.tar`, commit);
  runTool(folder, 'tar', '-xf', `${folder}.tar`);
  if (existsSync(join(folder, 'deploy/debian/units')))
    throw new Error(`${commit} has units of its own: check it out, and run its own \`npm run package\``);
  return folder;
}

function fill(tree: string, sources: string, source: Source, quick: boolean): void {
  const program = join(tree, 'usr/lib/sealgate');
  const isEarlier = sources !== ROOT;
  const own = isEarlier ? join(HERE, 'one-service') : HERE;
  const text = (name: string): string => readFileSync(join(own, name), 'utf8');
  if (isEarlier) putEarlierProgram(sources, program);
  else putBuiltProgram(program);
  putPackages(sources, program, quick);
  putVersion(program, source.version);
  putPapers(tree, sources, source);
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
