import { defineProgram } from '#node/host/supervisor/run-process.ts';

export const run = defineProgram('validate', () => import('#node/pki/revocation/start.ts'));
