import { defineProgram } from '#node/host/supervisor/run-process.ts';

export const run = defineProgram('protect', () => import('#node/mail/protect/start.ts'));
