/**
 * Works out from the lockfile which npm packages the program needs. A package is identified by its folder, such as
 * `node_modules/a/node_modules/b`.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

interface LockedPackage {
  readonly version: string;
  readonly license?: string;
  readonly integrity?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly peerDependenciesMeta?: Readonly<Record<string, { optional?: boolean }>>;
}

export type Lockfile = Readonly<Record<string, LockedPackage>>;

/** A peer dependency of `@trpc/server`, needed only for type checking. */
const TYPE_ONLY_PACKAGES = ['typescript'];

export const readLockfile = (sources: string): Lockfile =>
  JSON.parse(readFileSync(join(sources, 'package-lock.json'), 'utf8')).packages;

export const packageName = (folder: string): string => folder.split('node_modules/').at(-1)!;

/** An SPDX expression, or empty. Some packages write its operator in lower case. */
export const packageLicence = (lockfile: Lockfile, folder: string): string =>
  (lockfile[folder]?.license ?? '').replaceAll(' or ', ' OR ');

/** Where Node looks for the package `name` on behalf of the one in `folder`, nearest first. */
function listCandidateFolders(folder: string, name: string): string[] {
  const nearest = join(folder, 'node_modules', name);
  if (folder === '') return [nearest];
  const parent = folder.slice(0, Math.max(0, folder.lastIndexOf('/node_modules/')));
  return [nearest, ...listCandidateFolders(parent, name)];
}

/**
 * Resolves the dependencies of the package in `folder` as Node does. An optional dependency counts if it is installed
 * under `root`.
 */
export function resolveDependencies(lockfile: Lockfile, folder: string, root: string): string[] {
  const locked = lockfile[folder]!;
  const { dependencies, optionalDependencies = {}, peerDependencies = {}, peerDependenciesMeta } = locked;
  const peers = Object.keys(peerDependencies).filter((name) => !peerDependenciesMeta?.[name]?.optional);
  const names = new Set([...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers]);
  return [...names]
    .filter((name) => !TYPE_ONLY_PACKAGES.includes(name))
    .flatMap((name) => {
      const installed = listCandidateFolders(folder, name).find(
        (candidate) => lockfile[candidate] && existsSync(join(root, candidate)),
      );
      if (installed) return [installed];
      if (name in optionalDependencies) return [];
      throw new Error(`${name}, which ${folder || 'the program'} needs, is not installed`);
    });
}

/**
 * The program's transitive dependencies. npm installs more than these: packages shared with the admin UI build, and
 * optional peers.
 */
export function findRequiredPackages(lockfile: Lockfile, root: string): Set<string> {
  const needed = new Set(resolveDependencies(lockfile, '', root));
  for (const folder of needed)
    for (const next of resolveDependencies(lockfile, folder, root)) needed.add(next);
  return needed;
}
