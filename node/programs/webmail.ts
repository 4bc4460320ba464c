import { defineProgram } from '#node/host/supervisor/run-process.ts';

export const run = defineProgram('webmail', () => import('#node/partners/webmail/start.ts'));
