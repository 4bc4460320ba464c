import { defineProgram } from '#node/host/supervisor/run-process.ts';

export const run = defineProgram('publish', () => import('#node/partners/key-server/start.ts'));
