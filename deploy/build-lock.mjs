/**
 * Runs the steps that prepare a checkout, one at a time: after an upgrade, units that start together would otherwise
 * all install and build in the same folder.
 */
import { spawnSync } from 'node:child_process';
import { closeSync, mkdirSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { fail, ROOT } from './node24.mjs';

export const BUILD_FOLDER = join(ROOT, '.build');

/**
 * Calls `step` under the lock unless `isDone`, which is asked again after the wait. `step` gets a function that runs a
 * command and exits if it fails. Commands inherit the lock, so it outlasts a launcher that is killed before them.
 */
export function runOnce(isDone, step) {
  if (isDone()) return;
  mkdirSync(BUILD_FOLDER, { recursive: true });
  const lock = openSync(join(BUILD_FOLDER, 'lock'), 'a');
  // Standard output belongs to the command that follows, which may print JSON.
  const stdio = ['ignore', 2, 2, lock];
  const run = (description, [command, ...args], options) => {
    const { status, signal, error } = spawnSync(command, args, { cwd: ROOT, stdio, ...options });
    if (command === 'flock' && error?.code === 'ENOENT')
      fail('Sealgate needs the program flock, from the package util-linux.');
    if (status !== 0) fail(`${description} failed (${error?.message ?? signal ?? `exit code ${status}`})`);
  };
  run('Locking the checkout', ['flock', '3']); // The lock stays on the descriptor after flock has exited.
  if (!isDone()) step(run);
  closeSync(lock);
}
