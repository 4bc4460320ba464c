import { defineProgram } from '#node/host/supervisor/run-process.ts';

export const run = defineProgram('send', () => import('#node/mail/send/start.ts'));
