/** Locates the program and the Node binary that runs it, in a checkout or an installed package. Runs on any Node ≥ 18. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT = dirname(dirname(fileURLToPath(import.meta.url)));

/** The Node 24 binary installed as a dependency. npm may have put it next to this package or inside it. */
export function node24() {
  const name = `node-linux-${process.arch}`;
  try {
    const path = join(dirname(createRequire(import.meta.url).resolve(`${name}/package.json`)), 'bin', 'node');
    if (existsSync(path)) return path;
  } catch {
    // The package is optional.
  }
  if (Number(process.versions.node.split('.')[0]) >= 24) return process.execPath;
  console.error(
    `Sealgate needs Node 24, and the package ${name} is not installed. Install Node 24 or later.`,
  );
  process.exit(1);
}
