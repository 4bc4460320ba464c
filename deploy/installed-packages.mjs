/**
 * Compares a checkout's `node_modules` with the lockfile, whichever npm or Node.js installed it.
 *
 * npm's exit code proves little: it silently skips an optional package that it cannot download or whose `engines`
 * exclude the running Node.js, and the native parts of the build tools are such packages.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, RUNTIME_PACKAGE } from './node24.mjs';

/** npm's list of what it has installed. It is written last, so an interrupted installation has none. */
export const INSTALLATION_RECORD = join(ROOT, 'node_modules/.package-lock.json');

/** By folder, such as `node_modules/a/node_modules/b`. The project itself is ''. */
export const readLockedPackages = () =>
  JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8')).packages;

function readInstalledPackages() {
  try {
    return JSON.parse(readFileSync(INSTALLATION_RECORD, 'utf8')).packages ?? {};
  } catch {
    return {};
  }
}

/** The record cannot tell, because `npm install --package-lock-only` updates it without installing anything. */
function readInstalledVersion(folder) {
  try {
    return JSON.parse(readFileSync(join(ROOT, folder, 'package.json'), 'utf8')).version;
  } catch {
    return undefined;
  }
}

/** As npm and the native packages determine it. */
export function detectLibc() {
  return existsSync('/usr/bin/ldd') && readFileSync('/usr/bin/ldd').includes('musl') ? 'musl' : 'glibc';
}

const allows = (values, value) => values === undefined || [values].flat().includes(value);

function listRequiredFolders(locked, withTools) {
  const libc = detectLibc();
  const isRequired = (folder, entry) => {
    if ((entry.dev || entry.devOptional) && !withTools) return false;
    if (!entry.optional) return true;
    const name = folder.split('node_modules/').at(-1);
    if (name === RUNTIME_PACKAGE) return false; // The system's own Node.js 24 can stand in for it.
    // An indirect one for no particular system only serves a build for another system, such as WebAssembly.
    if (entry.os === undefined) return name in locked[''].optionalDependencies;
    return allows(entry.os, process.platform) && allows(entry.cpu, process.arch) && allows(entry.libc, libc);
  };
  return Object.keys(locked).filter((folder) => isRequired(folder, locked[folder]));
}

/** Whether packages that only tests and checks need are installed. */
export const hasTools = () => Object.values(readInstalledPackages()).some((entry) => entry.dev);

/** The folders of packages that are missing, differ from the lockfile or are not in it. */
export function findWrongPackages({ withTools }) {
  const locked = readLockedPackages();
  const installed = readInstalledPackages();
  const isPresent = (folder) => folder in installed && existsSync(join(ROOT, folder, 'package.json'));
  const hasOtherVersion = (folder) =>
    isPresent(folder) && !locked[folder].link && readInstalledVersion(folder) !== locked[folder].version;
  const isLocked = (folder) =>
    folder in locked &&
    !hasOtherVersion(folder) &&
    installed[folder].version === locked[folder].version &&
    installed[folder].integrity === locked[folder].integrity;
  return [
    ...listRequiredFolders(locked, withTools).filter((folder) => !isPresent(folder)),
    ...Object.keys(installed).filter((folder) => !isLocked(folder)),
  ].filter((folder) => folder.includes('node_modules/'));
}
