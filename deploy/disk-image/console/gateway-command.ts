/** Calls the gateway's CLI, whose JSON output stays stable when the package is upgraded underneath this program. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const TIMEOUT_MS = 300_000; // A settings change waits for processes to restart.
const OUTPUT_BYTES_MAX = 2 ** 26;

/** Rejects with the command's error output. */
export async function runGatewayCommand<T>(...args: string[]): Promise<T> {
  const limits = { timeout: TIMEOUT_MS, maxBuffer: OUTPUT_BYTES_MAX };
  return JSON.parse((await promisify(execFile)('sealgate', [...args, '--json'], limits)).stdout) as T;
}
