/** `npm run release` checks the checkout and what expires, and builds a release into one folder. See docs/development/releasing.md. */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { buildImage, IMAGE_TOOLS } from '../container/build-image.ts';
import { buildPackage, PACKAGE_TOOLS } from '../debian/build-package.ts';
import { describeMissingTools, ROOT, runTool, type Tools } from '../debian/run-tool.ts';
import { resolveSource } from '../debian/source.ts';
import { buildDiskImage, canBuildDiskImage, DISK_IMAGE_TOOLS } from '../disk-image/build-disk-image.ts';
import { buildTarball } from '../npm/build-tarball.ts';
import { checkRelease, ReleaseError } from './check-release.ts';
import { findVersionProblems, isReleaseVersion, readVersion } from './check-version.ts';

const USAGE =
  'Usage: npm run release -- [--out FOLDER] [--repository URL] [--tag TAG] [--git-host URL]\n' +
  '       npm run release -- --trial [--out FOLDER] [--repository URL]';
const BUILD_TOOLS: Tools = { ...PACKAGE_TOOLS, ...IMAGE_TOOLS, ...DISK_IMAGE_TOOLS };
const UPSTREAM_TOOLS: Tools = { etcd: 'etcd-server', gpg: 'gnupg', openssl: 'openssl' };

interface Options {
  readonly out: string;
  readonly trial: boolean;
  readonly repository?: string;
  readonly tag?: string;
  readonly 'git-host'?: string;
}

/** Undefined if the command line is not valid. */
function parseOptions(): Options | undefined {
  try {
    const { values } = parseArgs({
      options: {
        out: { type: 'string', default: '.build/release' },
        trial: { type: 'boolean', default: false },
        repository: { type: 'string' },
        tag: { type: 'string' },
        'git-host': { type: 'string' },
      },
    });
    if (values.trial && (values.tag ?? values['git-host']) !== undefined) return undefined;
    return { ...values, out: resolve(values.out) };
  } catch {
    return undefined;
  }
}

function findPrerequisiteProblems({ out, trial }: Options): string[] {
  const missingTools = describeMissingTools(trial ? BUILD_TOOLS : { ...BUILD_TOOLS, ...UPSTREAM_TOOLS });
  return [
    ...(missingTools ? [missingTools] : []),
    ...(canBuildDiskImage() ? [] : ['the images must be built as root on an x86-64 machine']),
    ...(existsSync(out) && readdirSync(out).length > 0 ? [`${out} is not empty`] : []),
  ];
}

function findCheckoutProblems({ trial, tag }: Options): string[] {
  const changes = runTool('.', 'git', 'status', '--porcelain', '--untracked-files=all').trimEnd();
  return [
    ...(changes === '' ? [] : [`the checkout has uncommitted changes:\n${changes}`]),
    ...(trial ? [] : findVersionProblems('.', tag)),
  ];
}

function checkUpstream({ 'git-host': gitHost }: Options): void {
  const args = [join(ROOT, 'deploy/upstream/check-upstream.ts'), ...(gitHost ? ['--git-host', gitHost] : [])];
  if (spawnSync(process.execPath, args, { stdio: 'inherit' }).status !== 0)
    throw new ReleaseError('the upstream check did not pass');
}

async function buildAll(out: string, { trial, repository }: Options): Promise<void> {
  const manifestVersion = readVersion('.');
  const version = isReleaseVersion(manifestVersion) ? manifestVersion : resolveSource().version;
  console.log('Building the npm package …');
  buildTarball({ out, version, trial, repository });
  console.log('Building the Debian package …');
  const debianPackage = buildPackage({ out, version, trial });
  console.log('Building the container image …');
  const { layout } = await buildImage({ out, package: debianPackage, trial });
  rmSync(layout, { recursive: true });
  console.log('Building the disk image …');
  await buildDiskImage({ out, package: debianPackage, trial, compress: true });
}

async function makeRelease(options: Options): Promise<void> {
  const { out, trial } = options;
  const problems = [...findPrerequisiteProblems(options), ...findCheckoutProblems(options)];
  if (problems.length > 0) throw new ReleaseError(problems.join('\n'));
  if (!trial) checkUpstream(options);
  // The files appear together, so that an interrupted build leaves nothing that could be signed.
  const partial = `${out}.partial-${process.pid}`;
  try {
    await buildAll(partial, options);
    const { version, commit, files } = checkRelease(partial, { allowTrial: trial });
    renameSync(partial, out);
    console.log([`Sealgate ${version}, commit ${commit}`, ...files.map((name) => `  ${name}`)].join('\n'));
    if (trial)
      console.log(
        'This is a trial build: the version and upstream checks did not run, and it cannot be signed.',
      );
    console.log(out);
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
}

const options = parseOptions();
if (!options) {
  console.error(USAGE);
  process.exit(2);
}
try {
  await makeRelease(options);
} catch (error) {
  if (!(error instanceof ReleaseError)) throw error;
  console.error(`${error.message}\nNo release was made.`);
  process.exitCode = 1;
}
