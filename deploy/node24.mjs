/**
 * Locates the program and the Node binary that runs it, in a checkout or an installed package. Runs on any Node ≥ 18,
 * and must parse on Node 12 (see sealgate.mjs).
 */
import './check-system.cjs';
import { spawnSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT = dirname(dirname(fileURLToPath(import.meta.url)));
export const RUNTIME_PACKAGE = `node-linux-${process.arch}`;
export const IS_NODE_24 = Number.parseInt(process.versions.node, 10) >= 24;
export const NO_RUNTIME =
  'Sealgate needs Node.js 24 or later on this system, because the one that it bundles runs only on x86-64 and ARM64 with glibc 2.28 or later.';

/** @returns {never} */
export function fail(message) {
  console.error(message);
  process.exit(1);
}

/** npm installs the bundled binary whatever the C library, so only a trial shows that it suits this system. */
export function canRun(node) {
  return node === process.execPath || spawnSync(node, ['--version'], { stdio: 'ignore' }).status === 0;
}

/** npm may have put the optional package next to this package or inside it. */
function findBundledNode() {
  try {
    const manifest = createRequire(import.meta.url).resolve(`${RUNTIME_PACKAGE}/package.json`);
    return join(dirname(manifest), 'bin', 'node');
  } catch {
    return undefined;
  }
}

/** The bundled Node 24 if it runs here, else the running Node if it is recent enough. */
export function findNode24() {
  const bundled = findBundledNode();
  if (bundled && canRun(bundled)) return bundled;
  return IS_NODE_24 ? process.execPath : undefined;
}

/** Exits if there is none. */
export function node24() {
  const node = findNode24();
  if (node) return node;
  if (findBundledNode() || !['x64', 'arm64'].includes(process.arch)) fail(NO_RUNTIME);
  fail(
    `Sealgate needs Node.js 24 or later, or the optional npm package ${RUNTIME_PACKAGE}, which is not installed.`,
  );
}

/** An environment in which scripts that look for `node` on the PATH find this one. */
export function environmentWith(node) {
  if (node === process.execPath) return process.env;
  return { ...process.env, PATH: dirname(node) + delimiter + process.env.PATH };
}
