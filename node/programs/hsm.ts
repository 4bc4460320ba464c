import { defineProgram } from '#node/host/supervisor/run-process.ts';

export const run = defineProgram('hsm', () => import('#node/pki/hsm/process/start.ts'));
