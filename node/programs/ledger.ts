import { defineProgram } from '#node/host/supervisor/run-process.ts';

export const run = defineProgram('ledger', () => import('#node/cluster/ledger-process/start.ts'));
