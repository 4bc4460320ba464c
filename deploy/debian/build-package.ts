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
import { SBOM_PATH } from './bill-of-materials.ts';
import { writeControl } from './control.ts';
import { writeCommandDocumentation, writeDocumentation } from './documentation.ts';
import { copyNpmPackages } from './npm-packages.ts';
import { buildCleanCopy, buildInCheckout, installProgram } from './program.ts';
import { type Build, buildStatement, statementPath, toolVersions, writeProvenance } from './provenance.ts';
import { ROOT, requireTools, type Tools } from './run-tool.ts';
import { resolveSource, type Source, type SourceOptions } from './source.ts';
import { normaliseTree, writeTreeFile } from './tree.ts';
import { type SystemFile, systemFiles } from './units/system-files.ts';

export interface PackageOptions extends SourceOptions {
  /** Default: `.build/packages`, or `.build/packages/quick`. */
  readonly out?: string;
  /** For tests: builds the same files in seconds, with minimal compression and cached npm packages. */
  readonly quick?: boolean;
}

export const PACKAGE_TOOLS: Tools = { git: 'git', npm: 'npm', 'c++': 'g++', 'dpkg-shlibdeps': 'dpkg-dev' };

const ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', arm64: 'arm64' };
const SCRIPT_DIR = import.meta.dirname;

function getArchitecture(): string {
  const name = ARCHITECTURES[process.arch];
  if (!name) throw new Error(`no package for ${process.arch}`);
  return name;
}

function packagePath({ out, quick }: PackageOptions, { version }: Source): string {
  const folder = resolve(out ?? join(ROOT, '.build/packages', quick ? 'quick' : ''));
  return join(folder, `sealgate_${version}_${getArchitecture()}.deb`);
}

/** All inputs that determine the package. An earlier commit is packaged with the current scripts. */
function describeBuild(options: PackageOptions, source: Source): Build {
  const scripts = globSync(['*.ts', 'preinst', 'lintian-overrides', '{one-service,licences}/*'], {
    cwd: SCRIPT_DIR,
  }).sort();
  const scriptsHash = createHash('sha256');
  for (const name of scripts) scriptsHash.update(`${name}\0`).update(readFileSync(join(SCRIPT_DIR, name)));
  const scriptParameters = options.commit !== undefined && { scriptsSha256: scriptsHash.digest('hex') };
  const tools = toolVersions('npm', 'c++', 'ld', 'dpkg-deb');
  return {
    kind: 'debian-package',
    source,
    parameters: { quick: options.quick ?? false, ...scriptParameters },
    tools,
  };
}

/** Returns the package's path. An existing package is reused if the working tree is clean and its provenance matches. */
export function ensureDebianPackage(options: PackageOptions = {}): string {
  const source = resolveSource(options);
  const file = packagePath(options, source);
  const files = [file, sbomPath(file)];
  const isBuilt =
    !source.dirty &&
    [...files, statementPath(file)].every((path) => existsSync(path)) &&
    readFileSync(statementPath(file), 'utf8') === buildStatement(files, describeBuild(options, source));
  return isBuilt ? file : buildPackage(options);
}

/** A copy of the bill of materials is written next to the package. */
const sbomPath = (file: string): string => `${file}.cdx.json`;

/** Builds the package unconditionally and returns its path. */
export function buildPackage(options: PackageOptions): string {
  requireTools(PACKAGE_TOOLS);
  const source = resolveSource(options);
  const file = packagePath(options, source);
  const build = describeBuild(options, source);
  mkdirSync(join(ROOT, '.build'), { recursive: true });
  mkdirSync(dirname(file), { recursive: true });
  const scratch = mkdtempSync(join(ROOT, '.build/package-'));
  try {
    const tree = join(scratch, 'tree');
    const isEarlierCommit = options.commit !== undefined;
    const sources =
      options.quick && !isEarlierCommit
        ? buildInCheckout()
        : buildCleanCopy(source, join(scratch, 'sources'), { isEarlierCommit });
    populateTree(tree, sources, source, { isEarlierCommit });
    normaliseTree(tree, source.epochSeconds);
    const packed = join(scratch, 'package.deb');
    packTree(tree, packed, source, options);
    copyFileSync(packed, `${file}.${process.pid}`);
    renameSync(`${file}.${process.pid}`, file); // Atomic, so a partial package is never visible.
    copyFileSync(join(tree, SBOM_PATH), sbomPath(file));
    writeProvenance([file, sbomPath(file)], build);
    return file;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

function populateTree(
  tree: string,
  sources: string,
  source: Source,
  { isEarlierCommit }: { isEarlierCommit: boolean },
): void {
  const program = join(tree, 'usr/lib/sealgate');
  const scriptDir = isEarlierCommit ? join(SCRIPT_DIR, 'one-service') : SCRIPT_DIR;
  const readScript = (name: string): string => readFileSync(join(scriptDir, name), 'utf8');
  installProgram(sources, program, { debianVersion: source.version, isEarlierCommit });
  copyNpmPackages(sources, program);
  writeDocumentation(tree, sources, source);
  if (!isEarlierCommit) writeCommandDocumentation(tree, source);
  const singleUnitFiles = (): SystemFile[] => [
    { path: 'usr/lib/systemd/system/sealgate.service', text: readScript('sealgate.service'), mode: 0o644 },
  ];
  for (const file of isEarlierCommit ? singleUnitFiles() : systemFiles())
    writeTreeFile(tree, file.path, file.text, file.mode);
  const launcher = readScript('sealgate.sh').replaceAll('@NODE@', `node-linux-${process.arch}`);
  writeTreeFile(tree, 'usr/bin/sealgate', launcher, 0o755);
  writeTreeFile(tree, 'etc/sealgate/sealgate.yaml', readScript('sealgate.yaml'));
  writeControl(tree, { scripts: scriptDir, version: source.version, architecture: getArchitecture() });
}

function packTree(tree: string, file: string, { epochSeconds }: Source, { quick }: PackageOptions): void {
  // Single-threaded compression gives different output from multi-threaded, and a build machine may have only one core.
  const compression = ['--threads-max=1', '-Zzstd', quick ? '-z1' : '-z9'];
  execFileSync('dpkg-deb', ['--root-owner-group', ...compression, '-b', tree, file], {
    env: { ...process.env, SOURCE_DATE_EPOCH: String(epochSeconds) },
    stdio: ['ignore', 'ignore', 'inherit'],
  });
}
