import { defineProgram } from '#node/host/supervisor/run-process.ts';

export const run = defineProgram('receive', () => import('#node/mail/receive/start.ts'));
