/** The staging folder from which a package is built. */
import { chmodSync, constants, lstatSync, lutimesSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

export function writeTreeFile(tree: string, to: string, content: string | Uint8Array, mode = 0o644): void {
  const path = join(tree, to);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
  chmodSync(path, mode);
}

/** The relative paths of the regular files under a folder, in locale-independent order. */
export function listFiles(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
    .sort();
}

/**
 * Sets Debian's standard modes regardless of the umask, and one timestamp for all files, since `dpkg-deb` only clamps
 * later ones.
 */
export function normaliseTree(path: string, epochSeconds: number): void {
  const stats = lstatSync(path);
  const isExecutable = stats.isDirectory() || (stats.mode & constants.S_IXUSR) !== 0;
  if (!stats.isSymbolicLink()) chmodSync(path, isExecutable ? 0o755 : 0o644);
  if (stats.isDirectory())
    for (const name of readdirSync(path)) normaliseTree(join(path, name), epochSeconds);
  lutimesSync(path, epochSeconds, epochSeconds);
}
