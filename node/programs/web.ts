import { defineProgram } from '#node/host/supervisor/run-process.ts';

export const run = defineProgram('web', () => import('#node/admin/server/start.ts'));
