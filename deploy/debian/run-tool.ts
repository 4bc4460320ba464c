/** Runs a tool of the build, so that what it says does not depend on the language and the time zone of the machine. */
import { execFileSync, spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

/** The checkout that this script belongs to. */
export const ROOT = fileURLToPath(new URL('../..', import.meta.url)).replace(/\/$/, '');

/** Throws at once, not after minutes of work, unless all are there. By program, its package of Debian. */
export function needTools(packages: Readonly<Record<string, string>>): void {
  const lacking = Object.entries(packages)
    .filter(([program]) => spawnSync('sh', ['-c', 'command -v "$0"', program]).status !== 0)
    .map(([, name]) => name);
  if (lacking.length > 0) throw new Error(`tools are missing: apt-get install ${lacking.join(' ')}`);
}

/** What it prints. Its errors go to ours; throws when it fails. */
export function runTool(cwd: string, program: string, ...words: string[]): string {
  return execFileSync(program, words, {
    cwd,
    env: { ...process.env, LC_ALL: 'C.UTF-8', LANGUAGE: '', TZ: 'UTC', NODE_ENV: 'production' },
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
    maxBuffer: 2 ** 28,
  });
}
