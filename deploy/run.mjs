/** Runs a TypeScript program from this repository with Node 24: `node deploy/run.mjs test/run.ts test/unit/domain`. */
import { spawnSync } from 'node:child_process';
import { environmentWith, node24, ROOT } from './node24.mjs';
import { ensureAdminUiBuilt, ensureInstalled } from './prepare.mjs';

ensureInstalled({ withTools: true });
ensureAdminUiBuilt();
const node = node24();
const result = spawnSync(node, process.argv.slice(2), {
  cwd: ROOT,
  env: environmentWith(node),
  stdio: 'inherit',
});
process.exitCode = result.status ?? 1;
