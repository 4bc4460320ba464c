/** Calls the gateway's CLI, whose JSON output stays stable when the package is upgraded underneath this program. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const SILENCE_MS_MAX = 300_000; // A command that waits for processes to restart reports its progress.
const OUTPUT_BYTES_MAX = 2 ** 26;

/** Rejects with the command's error output. */
export async function runGatewayCommand<T>(...args: string[]): Promise<T> {
  const running = promisify(execFile)('sealgate', [...args, '--json'], { maxBuffer: OUTPUT_BYTES_MAX });
  const timer = setTimeout(() => running.child.kill(), SILENCE_MS_MAX);
  running.child.stderr?.on('data', () => timer.refresh());
  const { stdout } = await running.finally(() => clearTimeout(timer));
  return JSON.parse(stdout) as T;
}
