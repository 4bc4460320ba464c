/** Calls the gateway's CLI, whose JSON output stays stable when the package is upgraded underneath this program. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const COMMAND_MS = 300_000; // A settings change waits for processes to restart.
const ANSWER_BYTES_MAX = 2 ** 26;

/** Rejects with the command's error output. */
export async function gatewayCommand<T>(...words: string[]): Promise<T> {
  const limits = { timeout: COMMAND_MS, maxBuffer: ANSWER_BYTES_MAX };
  return JSON.parse((await promisify(execFile)('sealgate', [...words, '--json'], limits)).stdout) as T;
}
