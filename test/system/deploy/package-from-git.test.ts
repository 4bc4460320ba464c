/** Installation from git, where npm has to build what the tarball contains. */
import { it } from 'node:test';
import { install, protectsMail } from './installed-package.ts';

it('npm install git+file://… installs a gateway that protects mail', async () => {
  install(`git+file://${process.cwd()}`);
  await protectsMail();
});
