import { defineProgram } from '#node/host/supervisor/run-process.ts';

export const run = defineProgram('render', () => import('#node/formats/render/start.ts'));
