/** Builds the program that tests and benchmarks start as `sealgate` (program.ts), if its sources have changed. */
import { spawnSync } from 'node:child_process';

const BUILD = `import { ensureProgramBuilt } from './deploy/prepare.mjs'; ensureProgramBuilt();`;

/** Applies to processes started and modules loaded from now on. Returns false if the build fails. */
export function buildProgram(): boolean {
  process.env.SEALGATE_TEST_PROGRAM = 'dist/main.js';
  return spawnSync(process.execPath, ['--input-type=module', '-e', BUILD], { stdio: 'inherit' }).status === 0;
}
