/** The production build of the admin UI, built once for all tests if its sources have changed. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

const BUILD = `import { ensureAdminUiBuilt } from './deploy/prepare.mjs'; ensureAdminUiBuilt();`;

/** Returns its folder. */
export function builtPage(): string {
  const build = spawnSync(process.execPath, ['--input-type=module', '-e', BUILD], { encoding: 'utf8' });
  if (build.status !== 0) throw new Error(build.stderr);
  return join(process.cwd(), 'admin-ui', 'dist');
}
