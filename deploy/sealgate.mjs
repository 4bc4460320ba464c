#!/usr/bin/env node
/**
 * The launcher for `sealgate <command> …`. Runs on any Node ≥ 18. Like its static imports, it must parse on Node 12, so
 * that check-system.cjs can name the version that is needed: no `?.`, `??` or top-level `await`.
 *
 * Starts the gateway under Node 24 with core dumps disabled, since they could contain keys or decrypted messages. An
 * installed package runs the bundle. A checkout runs the sources, after installing its packages and building the admin
 * UI.
 */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { node24, ROOT } from './node24.mjs';

const args = process.argv.slice(2);
const source = join(ROOT, 'node/main.ts');

/** Without etcd the command only names the missing package, which should not wait for a build. */
function startsDemoPair() {
  const words = args.filter((arg) => arg !== '--json').join(' ');
  return words === 'demo pair' && spawnSync('etcd', ['--version']).status === 0;
}

async function prepare() {
  if (!existsSync(source)) return { main: join(ROOT, 'dist/main.js'), env: process.env };
  const { compileCache, ensureInstalled, ensureAdminUiBuilt } = await import('./prepare.mjs');
  ensureInstalled({ withTools: false });
  if (args[0] === 'start' || startsDemoPair()) ensureAdminUiBuilt();
  return { main: source, env: { NODE_COMPILE_CACHE: compileCache(), ...process.env } };
}

function launch({ main, env }) {
  const child = spawn('/bin/sh', ['-c', 'ulimit -c 0; exec "$0" "$@"', node24(), main, ...args], {
    stdio: 'inherit',
    env: { ...env, SEALGATE_LAUNCHER: String(process.pid) },
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal));
  child.on('exit', (code, signal) => {
    process.exitCode = signal ? 1 : code;
  });
}

void prepare().then(launch);
