/**
 * What a test starts as `sealgate`: the JavaScript that build-program.ts has built, which is what gets installed and
 * starts with half the work. Falls back to the sources if a test file is run without it.
 */
import { resolve } from 'node:path';

export const PROGRAM = resolve(process.env.SEALGATE_TEST_PROGRAM ?? 'node/main.ts');
