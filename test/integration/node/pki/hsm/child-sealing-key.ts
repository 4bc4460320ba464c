/**
 * Run under strace: has a token generate a sealing key, and prints `made` once it has responded. Arguments: the
 * settings as JSON, and a scratch file.
 */
import { writeSync } from 'node:fs';
import pino from 'pino';
import { createRejectedPinStore } from '#node/pki/hsm/process/pin.ts';
import { createSessionPool } from '#node/pki/hsm/process/session-pool.ts';
import { createHsmToken } from '#node/pki/hsm/process/token.ts';
import type { SoftToken } from '#test/support/node/pki/hsm/softhsm.ts';

const [given = '', scratch = ''] = process.argv.slice(2);
const settings = JSON.parse(given) as SoftToken['settings'];
const pool = createSessionPool(settings, 1);
const limits = { timeoutMs: 60_000, sessionsMax: 1, log: pino({ level: 'silent' }) };
const token = createHsmToken(pool, {
  pin: settings.pin,
  rejectedPins: createRejectedPinStore(scratch),
  ...limits,
});
await token.generateSealingKey({ id: 'cluster' });
writeSync(1, 'made');
await pool.stop();
