/**
 * SoftHSM with the test's tokens in a temporary folder: a real PKCS#11 module that keeps its keys in files.
 *
 * A process has one such folder at a time, because the module reads SOFTHSM2_CONF when it is loaded. Several gateways
 * use several tokens in it. A second concurrent user of a token needs a separate process (`env`).
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ensureAddon } from '#node/pki/hsm/addon.ts';

export const SOFTHSM_MODULE = '/usr/lib/softhsm/libsofthsm2.so';

export interface SoftToken {
  readonly label: string;
  readonly pin: string;
  readonly soPin: string;
  /** Holds the PIN, for `hsm.pin.file`. */
  readonly pinFile: string;
  /** The `hsm:` section of `sealgate.yaml`. */
  readonly settings: {
    readonly module: string;
    readonly token: string;
    readonly pin: { readonly file: string };
  };
}

export interface SoftHsm {
  readonly module: string;
  readonly folder: string;
  /** For programs that must see the same tokens. Also set in `process.env`. */
  readonly env: { readonly SOFTHSM2_CONF: string };
  makeToken(label: string): SoftToken;
  remove(): void;
}

export function softHsm(): SoftHsm {
  if (!existsSync(SOFTHSM_MODULE)) throw new Error(`there is no ${SOFTHSM_MODULE}: apt-get install softhsm2`);
  ensureAddon(); // Done once for all tests, because it takes ten seconds.
  const folder = mkdtempSync(join(tmpdir(), 'softhsm-'));
  const tokens = join(folder, 'tokens');
  mkdirSync(tokens);
  const conf = join(folder, 'softhsm2.conf');
  writeFileSync(conf, `directories.tokendir = ${tokens}\nobjectstore.backend = file\nlog.level = ERROR\n`);
  const env = { SOFTHSM2_CONF: conf };
  Object.assign(process.env, env);
  return {
    module: SOFTHSM_MODULE,
    folder,
    env,
    makeToken(label) {
      const pin = '246810';
      const soPin = '13579135';
      const words = ['--init-token', '--free', '--label', label, '--pin', pin, '--so-pin', soPin];
      execFileSync('softhsm2-util', words, { stdio: 'ignore' });
      const pinFile = join(folder, `${label}.pin`);
      writeFileSync(pinFile, `${pin}\n`, { mode: 0o600 });
      return {
        label,
        pin,
        soPin,
        pinFile,
        settings: { module: SOFTHSM_MODULE, token: label, pin: { file: pinFile } },
      };
    },
    remove: () => rmSync(folder, { recursive: true, force: true }),
  };
}
