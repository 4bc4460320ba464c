import { defineProgram } from '#node/host/supervisor/run-process.ts';

export const run = defineProgram('peer', () => import('#node/cluster/peer/start.ts'));
