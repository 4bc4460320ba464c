/** A GnuPG home with key pairs for the benchmark's sender and recipient, and the filter that uses it. */
import { execFileSync } from 'node:child_process';
import { chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PARTNER, SENDER } from './bench-gateway.ts';

export interface GpgHome {
  readonly folder: string;
  readonly publicKey: string;
  readonly filter: string;
  /** A file with the sender's private key. */
  sendersKey(): string;
  /** Signed by the partner and encrypted for the sender, armoured. */
  toSender(text: string): string;
  remove(): void;
}

/** A home owned by `nobody`, with both key pairs. */
export function gpgHome(): GpgHome {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-bench-gpg-'));
  const [uid, gid] = ['-u', '-g'].map((flag) =>
    Number(execFileSync('id', [flag, 'nobody'], { encoding: 'utf8' })),
  ) as [number, number];
  chownSync(folder, uid, gid);
  const env = { PATH: process.env.PATH, HOME: folder };
  const options = ['--homedir', folder, '--batch', '--pinentry-mode', 'loopback', '--passphrase', ''];
  const run = (...args: string[]): Buffer =>
    execFileSync('gpg', [...options, ...args], {
      uid,
      gid,
      env,
      cwd: folder,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
  for (const address of [SENDER, PARTNER]) {
    run('--quick-generate-key', `<${address}>`, 'future-default', 'default', 'never');
  }
  const publicKey = join(folder, 'partner.asc');
  writeFileSync(publicKey, run('--armor', '--export', PARTNER));
  return {
    folder,
    publicKey,
    filter: `echo 'Subject: bench'; echo; gpg --homedir ${folder} --batch --trust-model always --armor --sign --encrypt -u ${SENDER} -r ${PARTNER}`,
    sendersKey() {
      writeFileSync(join(folder, 'sender.asc'), run('--armor', '--export-secret-keys', SENDER));
      return join(folder, 'sender.asc');
    },
    toSender(text) {
      writeFileSync(join(folder, 'text'), text);
      return run(
        ...`--armor --sign --encrypt -u ${PARTNER} -r ${SENDER} --output - text`.split(' '),
      ).toString();
    },
    remove() {
      execFileSync('gpgconf', ['--homedir', folder, '--kill', 'all'], { uid, gid, env, cwd: folder });
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
