/** The released versions, built from git on first use and kept in `.build/releases`. */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ensureDebianPackage } from '../../../deploy/debian/build-package.ts';

/** It runs as one service, and has no packaging of its own. */
export const FIRST_RELEASE = '33c3f97';
export const LAST_RELEASE = 'c43056c';
export const RELEASES = [FIRST_RELEASE, 'faa2ebf', '8021e53', LAST_RELEASE];

const run = (cwd: string, program: string, ...args: string[]): unknown =>
  execFileSync(program, args, { cwd, stdio: ['ignore', 'ignore', 'inherit'] });

/** A checkout of a release, with its npm packages. */
function releasedTree(release: string): string {
  const tree = resolve('.build/releases', release);
  if (existsSync(tree)) return tree;
  const scratch = `${tree}.new`;
  rmSync(scratch, { recursive: true, force: true });
  mkdirSync(scratch, { recursive: true });
  run('.', 'git', 'clone', '--quiet', '--shared', '--no-checkout', '.', scratch);
  run(scratch, 'git', 'checkout', '--quiet', '--detach', release);
  run(scratch, process.execPath, 'deploy/run.mjs', '--eval', ''); // Its launcher installs the packages.
  renameSync(scratch, tree);
  return tree;
}

/** A release on the Node.js of its own lockfile. Release 0.3.0 does not start on later ones. */
export function releasedProgram(release: string): { node: string; main: string } {
  const tree = releasedTree(release);
  return {
    node: join(tree, `node_modules/node-linux-${process.arch}/bin/node`),
    main: join(tree, 'node/main.ts'),
  };
}

/** SEALGATE_TEST_RELEASED names a prebuilt package of the first release. */
export function releasedPackage(release: string): string {
  if (release === FIRST_RELEASE)
    return process.env.SEALGATE_TEST_RELEASED ?? ensureDebianPackage({ commit: release, quick: true });
  const tree = releasedTree(release);
  const findBuiltPackage = (): string | undefined => globSync(join(tree, '.build/packages/quick/*.deb'))[0];
  if (!findBuiltPackage()) run(tree, 'npm', 'run', 'package', '--', '--quick');
  return findBuiltPackage()!;
}
