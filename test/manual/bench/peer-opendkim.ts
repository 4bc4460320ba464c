/** OpenDKIM as a milter that signs one domain's mail with an RSA-2048 key, with the options that Debian sets. */
import { spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { until } from '#test/support/gateway/until.ts';
import { POSTFIX_ENV } from './mail-load.ts';
import type { Peer } from './peer-haraka.ts';

const SELECTOR = 'opendkim';
const START_MS = 30_000;

export interface OpenDkimPeer extends Omit<Peer, 'port'> {
  /** Over TCP, each message would wait for a delayed acknowledgement. */
  readonly socketPath: string;
  /** The public key's TXT record. */
  readonly zoneLine: string;
}

export async function openDkimPeer(domain: string): Promise<OpenDkimPeer> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-bench-opendkim-'));
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const socketPath = join(folder, 'milter');
  chmodSync(folder, 0o755); // For Postfix's user.
  writeFileSync(join(folder, 'key.pem'), privateKey.export({ type: 'pkcs1', format: 'pem' }), {
    mode: 0o600,
  });
  writeFileSync(
    join(folder, 'opendkim.conf'),
    `Mode s
Canonicalization relaxed/simple
OversignHeaders From
Domain ${domain}
Selector ${SELECTOR}
KeyFile ${join(folder, 'key.pem')}
RequireSafeKeys no
UMask 000
Socket local:${socketPath}
`,
  );
  const child = spawn('opendkim', ['-f', '-x', join(folder, 'opendkim.conf')], {
    env: POSTFIX_ENV,
    stdio: 'inherit',
  });
  await once(child, 'spawn');
  const stop = (): void => {
    process.off('exit', stop);
    child.kill('SIGKILL'); // It takes seconds to notice any other signal.
    rmSync(folder, { recursive: true, force: true });
  };
  process.once('exit', stop);
  await until(
    () => isListening({ path: socketPath }),
    START_MS,
    () => 'OpenDKIM does not listen',
  );
  const record = `v=DKIM1; k=rsa; p=${publicKey.export({ type: 'spki', format: 'der' }).toString('base64')}`;
  return {
    socketPath,
    pid: child.pid!,
    zoneLine: `${SELECTOR}._domainkey.${domain}. 3600 IN TXT ${record.replace(/.{1,255}/g, '"$&" ').trim()}`,
    [Symbol.asyncDispose]: async () => stop(),
  };
}
