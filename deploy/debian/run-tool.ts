/** Runs build tools with a fixed locale and time zone, so that their output does not depend on the machine. */
import { execFileSync, spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

/** The root of this checkout. */
export const ROOT = fileURLToPath(new URL('../..', import.meta.url)).replace(/\/$/, '');

const OUTPUT_BYTES_MAX = 256 * 1024 * 1024;

/** Maps each program to its Debian package. */
export type Tools = Readonly<Record<string, string>>;

/** Says how to install the missing tools. Undefined if none is missing. */
export function describeMissingTools(tools: Tools): string | undefined {
  const missing = Object.entries(tools)
    .filter(([program]) => spawnSync('sh', ['-c', 'command -v "$0"', program]).status !== 0)
    .map(([, name]) => name);
  return missing.length > 0 ? `tools are missing: apt-get install ${missing.join(' ')}` : undefined;
}

/** Fails early if a tool is missing. */
export function requireTools(tools: Tools): void {
  const problem = describeMissingTools(tools);
  if (problem) throw new Error(problem);
}

/** Returns the tool's standard output and passes its standard error through. Throws if the tool fails. */
export function runTool(cwd: string, program: string, ...args: string[]): string {
  return execFileSync(program, args, {
    cwd,
    env: { ...process.env, LC_ALL: 'C.UTF-8', LANGUAGE: '', TZ: 'UTC', NODE_ENV: 'production' },
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
    maxBuffer: OUTPUT_BYTES_MAX,
  });
}

/** Runs JavaScript as a module, in the Node that runs the build. */
export const runScript = (cwd: string, script: string): string =>
  runTool(cwd, process.execPath, '--input-type=module', '--eval', script);
