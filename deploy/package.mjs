/**
 * npm's `prepare` script. Builds the package's content before `npm pack`, after `npm install` or `npm ci` in a checkout,
 * and in the clone when installing from git. What npm has just installed is kept, unless it is incomplete.
 */
import { ensureAdminUiBuilt, ensureInstalled, ensureProgramBuilt } from './prepare.mjs';

ensureInstalled({ withTools: false });
ensureAdminUiBuilt();
ensureProgramBuilt();
