/** Runs unit tests, and reruns a file when it or a module that it imports changes. */
import { spawnSync } from 'node:child_process';
import { nodeTestArguments } from './run-files.ts';
import type { Selection } from './selection.ts';

export function watch(selection: Selection): number {
  const args = ['--watch', '--test-reporter=spec', ...nodeTestArguments(selection)];
  return spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1;
}
