/**
 * The HSM benchmark: RSA-2048 signatures through the `hsm` process and its socket, against a C program that calls the
 * module directly, both with 8 SoftHSM sessions. Also measures the process's event loop delay, and then S/MIME with HSM
 * keys.
 */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { createHsmClient } from '#node/pki/hsm/client.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { softHsm } from '#test/support/node/pki/hsm/softhsm.ts';
import { PROGRAM } from '#test/support/program.ts';
import { alternate, type BenchRow, figureRow, ratioRow } from './bench-row.ts';
import { residentKeysRow } from './resident-keys.ts';
import { ROUNDS } from './scale.ts';
import { callsPerSecond } from './stopwatch.ts';

const SESSIONS = 8;
const ROUND_MS = 2000;
/** More requests than sessions, so that no session waits for the socket. */
const CONCURRENT_REQUESTS = 2 * SESSIONS;
const START_MS = 30_000;

/** Preloaded into the process. Writes the p99 delay on exit, excluding startup. */
const WATCH = `
import { writeFileSync } from 'node:fs';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { isMainThread } from 'node:worker_threads';
if (isMainThread) {
  const delay = monitorEventLoopDelay({ resolution: 1 });
  setTimeout(() => delay.enable(), ${2 * ROUND_MS}).unref();
  process.on('exit', () => writeFileSync(process.env.DELAY_FILE, String(delay.percentile(99) / 1e6)));
}`;

export const bench = async (): Promise<BenchRow[]> => [...(await signatures()), await residentKeysRow()];

async function signatures(): Promise<BenchRow[]> {
  const soft = softHsm();
  const { settings, label, pin } = soft.makeToken('bench');
  const data = join(soft.folder, 'data');
  const config = join(soft.folder, 'sealgate.yaml');
  writeFileSync(config, JSON.stringify({ data, hsm: { ...settings, sessions: SESSIONS } }));
  const delay = join(soft.folder, 'delay');
  const watch = join(soft.folder, 'watch.mjs');
  writeFileSync(watch, WATCH);
  const words = ['--import', watch, PROGRAM, 'run', 'hsm', '--config', config];
  const gateway = spawn(process.execPath, words, {
    stdio: 'ignore',
    env: { ...process.env, DELAY_FILE: delay },
  });
  const client = createHsmClient(dataLayout(data), START_MS);
  const ended = once(gateway, 'exit');
  const stop = async (): Promise<void> => {
    gateway.kill('SIGTERM');
    await ended;
  };
  try {
    const { uri } = await client.generate({ id: 'bench', algorithm: { type: 'rsa', bits: 2048 } });
    const tbs = Buffer.from('a mail');
    const signature = () => client.sign({ uri, scheme: { scheme: 'rsa-pkcs1', hash: 'sha256' }, tbs });
    const product = (): Promise<number> => callsPerSecond(signature, ROUND_MS, CONCURRENT_REQUESTS);

    const alone = join(soft.folder, 'hsm-alone');
    const headers = join(dirname(createRequire(import.meta.url).resolve('pkcs11js')), 'includes/pkcs11');
    const source = join(import.meta.dirname, 'hsm-alone.c');
    execFileSync('cc', ['-O2', '-w', '-I', headers, source, '-o', alone, '-ldl', '-lpthread']);
    const given = [soft.module, label, pin, 'bench', String(SESSIONS), String(ROUND_MS)];
    const anchor = async (): Promise<number> => Number(execFileSync(alone, given, { encoding: 'utf8' }));

    await product(); // Opens the sessions and warms up the JIT compiler.
    const rounds = await alternate(ROUNDS, { product, anchor });
    await stop();
    const delayMs = Number(readFileSync(delay, 'utf8'));
    return [
      ratioRow('P10', `signatures by an HSM with ${SESSIONS} sessions, against SoftHSM itself`, '/s', rounds),
      figureRow('P10', 'event loop delay of the `hsm` process meanwhile, p99', 'ms', [delayMs]),
    ];
  } finally {
    client.close();
    await stop();
    soft.remove();
  }
}
