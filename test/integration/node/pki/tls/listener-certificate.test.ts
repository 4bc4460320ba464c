/** A certificate that is renewed on disk is picked up without a restart. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { pino } from 'pino';
import type { ServerCertificate } from '#node/pki/tls/certificate-folder.ts';
import { loadListenerCertificate } from '#node/pki/tls/listener-certificate.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { until } from '#test/support/gateway/until.ts';

const POLL_INTERVAL_MS = 10;
const folder = mkdtempSync(join(tmpdir(), 'sealgate-listener-'));
after(() => rmSync(folder, { recursive: true }));
const tlsCertificate = join(folder, 'tls.pem');
const tlsKey = join(folder, 'tls.key');

function writeNewCertificate(): void {
  const args = [
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:P-256',
    '-nodes',
    '-subj',
    '/CN=keys.example',
  ];
  const files = ['-keyout', tlsKey, '-out', tlsCertificate];
  execFileSync('openssl', ['req', '-x509', ...args, ...files], { stdio: 'ignore' });
}

it('a renewed certificate is used once both of its files are there', async () => {
  writeNewCertificate();
  const settings = settingsSchema.parse({ publish: { tlsCertificate, tlsKey } });
  const context = { settings, layout: dataLayout(folder), log: pino({ level: 'silent' }) };
  const certificate = await loadListenerCertificate(context, 'publish', POLL_INTERVAL_MS);
  const renewed: ServerCertificate[] = [];
  certificate.onChange((next) => renewed.push(next));
  try {
    const first = readFileSync(tlsCertificate);
    assert.deepEqual(certificate.initial?.cert, first);
    writeNewCertificate();
    const second = readFileSync(tlsCertificate);
    writeFileSync(tlsCertificate, first); // Only the key is new, so the two do not match.
    await pause(10 * POLL_INTERVAL_MS);
    assert.equal(renewed.length, 0);
    writeFileSync(tlsCertificate, second);
    await until(
      () => renewed.length > 0,
      10_000,
      () => 'the renewed certificate was not loaded',
    );
    assert.deepEqual(renewed.at(-1), { cert: second, key: readFileSync(tlsKey) });
  } finally {
    certificate.stop();
  }
});
