import { defineProgram } from '#node/host/supervisor/run-process.ts';

export const run = defineProgram('portal', () => import('#node/partners/portal/start.ts'));
