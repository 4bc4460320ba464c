/** Runs a TypeScript program from this repository with Node 24: `node deploy/run.mjs test/run.ts test/unit/domain`. */
import { spawnSync } from 'node:child_process';
import { node24, ROOT } from './node24.mjs';
import { ensureAdminUiBuilt, ensureInstalled } from './prepare.mjs';

ensureInstalled({ withTools: true });
ensureAdminUiBuilt();
const result = spawnSync(node24(), process.argv.slice(2), { cwd: ROOT, stdio: 'inherit' });
process.exitCode = result.status ?? 1;
