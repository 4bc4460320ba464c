/**
 * SoftHSM with tokens of the test, in a temporary folder: a real PKCS#11 module, whose keys lie in files.
 *
 * A process has one such folder at a time: the module reads SOFTHSM2_CONF when it is loaded. The tokens of several gateways are
 * several tokens in it; what another user of a token does at the same time needs a process of its own (`env`).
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
  /** What stands below `hsm:` in `sealgate.yaml`. */
  readonly settings: {
    readonly module: string;
    readonly token: string;
    readonly pin: { readonly file: string };
  };
}

export interface SoftHsm {
  readonly module: string;
  readonly folder: string;
  /** For programs that shall see the same tokens. It is in `process.env`, too. */
  readonly env: { readonly SOFTHSM2_CONF: string };
  makeToken(label: string): SoftToken;
  remove(): void;
}

export function softHsm(): SoftHsm {
  if (!existsSync(SOFTHSM_MODULE)) throw new Error(`there is no ${SOFTHSM_MODULE}: apt-get install softhsm2`);
  ensureAddon(); // Once for all tests: ten seconds.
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
      const [pin, soPin] = ['246810', '13579135'];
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
