/** Looks up releases with npm and git, so that the user's registry and proxy settings apply. */
import { type ExecFileException, execFile } from 'node:child_process';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';

const TIMEOUT_MS = 10 * MINUTE_MS;
export const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;

export interface Sources {
  /** An empty temporary folder. */
  readonly scratch: string;
  /** The URL of GitHub, or of a mirror with the same paths. */
  readonly gitHost: string;
}

async function run(program: string, args: readonly string[]): Promise<string> {
  // npm prefers versions whose `engines` accept the Node.js that runs it.
  const PATH = dirname(process.execPath) + delimiter + process.env.PATH;
  const env = { ...process.env, PATH, GIT_TERMINAL_PROMPT: '0' };
  try {
    const options = { env, timeout: TIMEOUT_MS, maxBuffer: OUTPUT_BYTES_MAX };
    return (await promisify(execFile)(program, args, options)).stdout;
  } catch (error) {
    const { killed, stderr, message } = error as ExecFileException;
    throw new Error(killed ? `${program} timed out` : String(stderr || message).split('\n')[0]);
  }
}

/** Starts with an empty cache, because npm silently answers from its cache when the registry is down. */
export function runNpm({ scratch }: Sources, ...args: string[]): Promise<string> {
  const retries = ['--fetch-retries=1', '--fetch-retry-mintimeout=100'];
  const quiet = ['--no-audit', '--no-fund', '--no-update-notifier', '--loglevel=error'];
  return run('npm', [...args, `--cache=${join(scratch, 'cache')}`, '--ignore-scripts', ...retries, ...quiet]);
}

/** `npm outdated` is no substitute: it skips packages that the registry does not know. */
export async function fetchPublishedVersions(
  sources: Sources,
  name: string,
): Promise<{ versions: string[]; latest: string }> {
  const output = await runNpm(sources, 'view', name, 'versions', 'dist-tags', '--json');
  const parsed = JSON.parse(output || '{}');
  const view = Array.isArray(parsed) ? parsed[0] : parsed;
  const latest = view?.['dist-tags']?.latest;
  if (!latest) throw new Error('the registry lists no release');
  return { versions: [view.versions].flat(), latest };
}

/** The versions in tags such as `v3.6.1` and `NSS_3_131_1_RTM`. */
export async function fetchTaggedVersions({ gitHost }: Sources, repository: string): Promise<string[]> {
  const refs = await run('git', ['ls-remote', '--tags', '--refs', '--', `${gitHost}/${repository}`]);
  return [...refs.matchAll(/\trefs\/tags\/(?:v([\d.]+)|NSS_([\d_]+)_RTM)$/gm)].map(
    ([, dotted, nss]) => dotted ?? nss!.replaceAll('_', '.'),
  );
}

/** Downloads only this file, if the host supports partial clones. */
export async function fetchTaggedFile(
  { scratch, gitHost }: Sources,
  repository: string,
  tag: string,
  path: string,
): Promise<string> {
  const clone = join(scratch, repository, tag);
  const options = ['--quiet', '--bare', '--depth=1', '--filter=blob:none', `--branch=${tag}`];
  await run('git', ['clone', ...options, '--', `${gitHost}/${repository}`, clone]);
  return run('git', [`--git-dir=${clone}`, 'cat-file', 'blob', `refs/tags/${tag}:${path}`]);
}
