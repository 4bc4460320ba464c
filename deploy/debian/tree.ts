/** The folder that becomes a package. */
import { chmodSync, lstatSync, lutimesSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

export function putFile(tree: string, to: string, content: string | Uint8Array, mode = 0o644): void {
  const path = join(tree, to);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
  chmodSync(path, mode);
}

/** The plain files below a folder, as paths from there, in an order that no locale changes. */
export function filesOf(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
    .sort();
}

/** Modes as Debian has them, whatever the umask here is; and one time for all, since `dpkg-deb` only lowers later ones. */
export function normaliseTree(path: string, seconds: number): void {
  const found = lstatSync(path);
  if (!found.isSymbolicLink()) chmodSync(path, found.isDirectory() || found.mode & 0o100 ? 0o755 : 0o644);
  if (found.isDirectory()) for (const name of readdirSync(path)) normaliseTree(join(path, name), seconds);
  lutimesSync(path, seconds, seconds);
}
