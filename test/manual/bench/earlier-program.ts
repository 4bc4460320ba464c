/** Another commit's program, for `--against`. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';

const BUILD = `import * as p from './deploy/prepare.mjs'; p.ensureInstalled({ withTools: true }); p.ensureProgramBuilt();`;

export interface EarlierProgram {
  readonly commit: string;
  /** Its sources. */
  readonly folder: string;
  readonly main: string;
  readonly node: string;
}

/** Builds a commit's program with that commit's own build. It runs on the Node.js of its own lockfile. */
export function buildCommit(name: string): EarlierProgram {
  const args = ['rev-parse', '--short', '--verify', '--end-of-options', `${name}^{commit}`];
  const commit = execFileSync('git', args, { encoding: 'utf8' }).trim();
  const folder = resolve('.build/earlier', commit);
  if (!existsSync(folder)) {
    const archive = execFileSync('git', ['archive', commit], { maxBuffer: 2 ** 30 });
    mkdirSync(folder, { recursive: true });
    execFileSync('tar', ['-x', '-C', folder], { input: archive });
  }
  execFileSync(process.execPath, ['--input-type=module', '-e', BUILD], { cwd: folder, stdio: 'inherit' });
  return {
    commit,
    folder,
    main: join(folder, 'dist/main.js'),
    node: join(folder, `node_modules/node-linux-${process.arch}/bin/node`),
  };
}
