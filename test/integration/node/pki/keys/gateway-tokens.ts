/** Real tokens (SoftHSM) for the `keys` processes of a test: one for each gateway, all in this process. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import pino from 'pino';
import type { HsmPort } from '#node/pki/hsm/port.ts';
import { createRejectedPinStore } from '#node/pki/hsm/process/pin.ts';
import { createSessionPool } from '#node/pki/hsm/process/session-pool.ts';
import { createHsmToken } from '#node/pki/hsm/process/token.ts';
import { softHsm } from '#test/support/node/pki/hsm/softhsm.ts';

const SESSIONS = 1;

export interface GatewayToken {
  readonly hsm: HsmPort;
  /**
   * What the security officer does with `sealgate hsm trust`. That is another user of the token, so it runs in a
   * separate process.
   */
  trust(publicKey: Uint8Array): void;
  distrust(publicKey: Uint8Array): void;
  /** Runs a script that has the user's login, as `session`, and returns its output. */
  asUser(script: string): string;
}

export function gatewayTokens<Label extends string>(
  ...labels: readonly Label[]
): { readonly of: Readonly<Record<Label, GatewayToken>>; readonly files: string; remove(): Promise<void> } {
  const soft = softHsm();
  const pools: { stop(): Promise<void> }[] = [];
  const entries = labels.map((label): [Label, GatewayToken] => {
    const { settings, pin, soPin } = soft.makeToken(label);
    const pool = createSessionPool(settings, SESSIONS);
    pools.push(pool);
    const rejectedPins = createRejectedPinStore(join(soft.folder, `${label}.refused`));
    const log = pino({ level: 'silent' });
    const hsm = createHsmToken(pool, {
      pin: settings.pin,
      rejectedPins,
      timeoutMs: 20_000,
      sessionsMax: SESSIONS,
      log,
    });
    const run = (script: string, ...given: string[]): string =>
      execFileSync(
        process.execPath,
        ['--input-type=module', '-e', script, settings.module, label, ...given],
        {
          env: process.env,
          encoding: 'utf8',
        },
      );
    const asOfficer = (action: string) => (publicKey: Uint8Array) =>
      void run(OFFICER, soPin, action, Buffer.from(publicKey).toString('base64'));
    const asUser = (script: string): string => run(`${USER}\n${script}\np11.C_Finalize();`, pin);
    return [label, { hsm, trust: asOfficer('trust'), distrust: asOfficer('distrust'), asUser }];
  });
  return {
    of: Object.fromEntries(entries) as Record<Label, GatewayToken>,
    files: join(soft.folder, 'tokens'),
    async remove() {
      // Sequentially: SoftHSM may hang if two threads of a process finalise it at the same time.
      for (const pool of pools) await pool.stop();
      soft.remove();
    },
  };
}

const OFFICER = `
  import { keyFingerprint } from '#node/pki/hsm/key-fingerprint.ts';
  import { distrustKey, trustKey } from '#node/pki/hsm/thread/trust-key.ts';
  const [module, token, soPin, action, encoded] = process.argv.slice(1);
  const key = Buffer.from(encoded, 'base64');
  if (action === 'trust') trustKey({ module, token }, soPin, key);
  else distrustKey({ module, token }, soPin, keyFingerprint(key));
`;

const USER = `
  import pkcs11 from 'pkcs11js';
  import { findObjects, loadModule, openSession } from '#node/pki/hsm/thread/token-session.ts';
  const [module, token, pin] = process.argv.slice(1);
  const session = openSession(loadModule(module), { module, token });
  const { p11, handle } = session;
  p11.C_Login(handle, pkcs11.CKU_USER, pin);
`;
