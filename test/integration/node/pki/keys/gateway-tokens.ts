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
}

export function gatewayTokens<Label extends string>(
  ...labels: readonly Label[]
): { readonly of: Readonly<Record<Label, GatewayToken>>; readonly files: string; remove(): Promise<void> } {
  const soft = softHsm();
  const pools: { stop(): Promise<void> }[] = [];
  const made = labels.map((label): [Label, GatewayToken] => {
    const { settings, soPin } = soft.makeToken(label);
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
    const trust = (publicKey: Uint8Array): void => {
      const given = [settings.module, label, soPin, Buffer.from(publicKey).toString('base64')];
      execFileSync(process.execPath, ['--input-type=module', '-e', TRUST, ...given], { env: process.env });
    };
    return [label, { hsm, trust }];
  });
  return {
    of: Object.fromEntries(made) as Record<Label, GatewayToken>,
    files: join(soft.folder, 'tokens'),
    async remove() {
      // Sequentially: SoftHSM may hang if two threads of a process finalise it at the same time.
      for (const pool of pools) await pool.stop();
      soft.remove();
    },
  };
}

const TRUST = `
  import { trustKey } from '#node/pki/hsm/thread/trust-key.ts';
  const [module, token, soPin, key] = process.argv.slice(1);
  trustKey({ module, token }, soPin, Buffer.from(key, 'base64'));
`;
