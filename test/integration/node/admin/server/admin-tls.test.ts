/** The TLS versions and cipher suites of the admin UI, before and after its certificate is renewed. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { type ConnectionOptions, connect } from 'node:tls';
import { until } from '#test/support/gateway/until.ts';
import { runningWeb } from '#test/support/node/admin/server/running-web.ts';
import { tlsServerFiles } from '#test/support/tls-server-files.ts';

const WAIT_MS = 60_000;

it('prefers TLS 1.3, accepts TLS 1.2 only with AEAD, and logs a failed handshake, also after a certificate renewal', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-admin-tls-'));
  const files = tlsServerFiles(folder);
  const web = await runningWeb({ settings: { web: { tlsCertificate: files.chain, tlsKey: files.key } } });
  t.after(async () => {
    await web.dispose();
    rmSync(folder, { recursive: true });
  });
  const handshake = (options: ConnectionOptions): Promise<string> =>
    new Promise((resolve) => {
      const target = { host: '127.0.0.1', port: Number(new URL(web.url).port), ca: readFileSync(files.root) };
      const socket = connect({ ...target, ...options }, () => {
        resolve(socket.getCipher().name);
        socket.end();
      }).on('error', ({ code = '' }: NodeJS.ErrnoException) => resolve(/ALERT_(.*)/.exec(code)?.[1] ?? code));
    });
  const TLS_13_SUITE = 'TLS_AES_256_GCM_SHA384';
  async function assertHandshakes(): Promise<void> {
    assert.equal(await handshake({}), TLS_13_SUITE);
    assert.equal(await handshake({ maxVersion: 'TLSv1.2' }), 'ECDHE-ECDSA-AES256-GCM-SHA384');
    const cbcSuites = 'ECDHE-ECDSA-AES128-SHA256:ECDHE-ECDSA-AES256-SHA';
    assert.equal(await handshake({ maxVersion: 'TLSv1.2', ciphers: cbcSuites }), 'HANDSHAKE_FAILURE');
    assert.equal(
      await handshake({ minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT:@SECLEVEL=0' }),
      'PROTOCOL_VERSION',
    );
  }

  await assertHandshakes();
  await until(
    () => web.lines.some(({ msg }) => msg === 'TLS handshake failed'),
    WAIT_MS,
    () => 'no log message',
  );
  tlsServerFiles(folder);
  await until(
    async () => (await handshake({})) === TLS_13_SUITE,
    WAIT_MS,
    () => 'no renewed certificate',
  );
  await assertHandshakes();
});
