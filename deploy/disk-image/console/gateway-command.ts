/** The gateway's command line. Its JSON stays the same when the package is upgraded below this program. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const COMMAND_MS = 300_000; // A change of settings waits for the processes that it restarts.
const ANSWER_BYTES_MAX = 2 ** 26;

/** Rejects with what the command has said. */
export async function gatewayCommand<T>(...words: string[]): Promise<T> {
  const limits = { timeout: COMMAND_MS, maxBuffer: ANSWER_BYTES_MAX };
  return JSON.parse((await promisify(execFile)('sealgate', [...words, '--json'], limits)).stdout) as T;
}
