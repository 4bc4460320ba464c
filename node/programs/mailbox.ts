import { defineProgram } from '#node/host/supervisor/run-process.ts';

export const run = defineProgram('mailbox', () => import('#node/mail/demo/start.ts'));
