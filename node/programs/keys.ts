import { defineProgram } from '#node/host/supervisor/run-process.ts';

export const run = defineProgram('keys', () => import('#node/pki/keys/process/start.ts'));
