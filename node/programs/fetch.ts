import { defineProgram } from '#node/host/supervisor/run-process.ts';

export const run = defineProgram('fetch', () => import('#node/platform/fetch/start.ts'));
