/**
 * npm's `prepare` script. Builds the package's content before `npm pack`, and in the clone when installing from git.
 *
 * In the latter case npm has just installed the dependencies, and a nested `npm ci` would remove them while they are in
 * use.
 */
import { ensureAdminUiBuilt, ensureInstalled, ensureProgramBuilt } from './prepare.mjs';

if (!['install', 'ci'].includes(process.env.npm_command)) ensureInstalled({ withTools: true });
ensureAdminUiBuilt();
ensureProgramBuilt();
