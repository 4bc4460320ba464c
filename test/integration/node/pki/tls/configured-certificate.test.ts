/** TLS server files that are not what their setting says, and ports that are in use. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import {
  findInvalidCertificateFiles,
  loadConfiguredCertificate,
} from '#node/pki/tls/configured-certificate.ts';
import { resolveHealthEndpoint } from '#node/platform/config/listening-ports.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { describePortProblem } from '#node/platform/config/start-problem.ts';
import { pem, root } from '#test/support/node/formats/crypto/x509/build-certificate.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-tls-'));
after(() => rmSync(folder, { recursive: true }));

const loadSettingsText = (text: string) => {
  const file = join(folder, 'sealgate.yaml');
  writeFileSync(file, text);
  return loadSettings(file, undefined);
};
const identity = root();
const certificate = pem(identity.certificate.der);
const key = identity.key.export({ type: 'pkcs8', format: 'pem' }).toString();

function loadCertificate(cert: string | Uint8Array, keyText: string) {
  writeFileSync(join(folder, 'a.pem'), cert);
  writeFileSync(join(folder, 'a.key'), keyText);
  return loadConfiguredCertificate(
    loadSettingsText('web:\n  tlsCertificate: a.pem\n  tlsKey: a.key\n'),
    'web',
  );
}

describe('the files of a TLS server', () => {
  it('are also read with a byte order mark and as UTF-16', () => {
    const loaded = loadCertificate(Buffer.from(`\ufeff${certificate}`, 'utf16le'), `\ufeff${key}`);
    assert.equal(loaded?.cert.toString(), certificate);
    assert.equal(loaded?.key.toString(), key);
  });

  it('are reported with the setting, line and file if they have the wrong content', () => {
    const otherKey = root().key.export({ type: 'pkcs8', format: 'pem' }).toString();
    for (const [cert, keyText, message] of [
      [key, key, /yaml:2: web\.tlsCertificate: .*a\.pem holds a key and no certificate/],
      [certificate, certificate, /yaml:3: web\.tlsKey: .*a\.key holds a certificate and no private key/],
      [certificate, otherKey, /yaml:3: web\.tlsKey: .*a\.key is not the key of .*a\.pem/],
      [identity.certificate.der, key, /yaml:2: web\.tlsCertificate: .*a\.pem is not PEM/],
    ] as const) {
      const isExpectedError = (error: Error): boolean =>
        error instanceof SettingsError && message.test(error.message);
      assert.throws(() => loadCertificate(cert, keyText), isExpectedError, String(message));
    }
  });

  it('are named in the alert if a renewal has broken them, even while the settings file is being replaced', () => {
    loadCertificate(certificate, key);
    const settings = loadSettingsText('web:\n  tlsCertificate: a.pem\n  tlsKey: a.key\n');
    assert.deepEqual(findInvalidCertificateFiles(settings), []);
    rmSync(join(folder, 'a.key'));
    const problem = `${join(folder, 'a.key')} does not exist`;
    assert.deepEqual(findInvalidCertificateFiles(settings), [
      { place: `${settings.file}:3: web.tlsKey`, problem },
    ]);
    rmSync(join(folder, 'sealgate.yaml'));
    assert.deepEqual(findInvalidCertificateFiles(settings), [{ place: 'web.tlsKey', problem }]);
  });
});

describe('a port that is in use', () => {
  it('is reported with its setting and line', async () => {
    const holder = createServer().listen(0, '127.0.0.1');
    await once(holder, 'listening');
    const { port } = holder.address() as AddressInfo;
    const second = createServer().listen(port, '127.0.0.1');
    const [error] = await once(second, 'error');
    holder.close();
    const settings = loadSettingsText(`node: a\nweb:\n  port: ${port}\n`);
    assert.match(
      describePortProblem(error, settings) ?? '',
      new RegExp(`yaml:3: web\\.port: 127\\.0\\.0\\.1:${port} is in use`),
    );
    assert.equal(describePortProblem(new Error('other'), settings), null);
  });
});

describe('the health endpoint that virtual addresses turn on', () => {
  const service = 'service:\n  addresses: [192.0.2.10/24]\n';

  it('uses the first port from 8081 that no other listener has, unless one is configured', () => {
    const getPort = (text: string) => resolveHealthEndpoint(loadSettingsText(text))?.port;
    const others = 'publish: {address: 0.0.0.0, httpPort: 8081}\nweb: {crl: {port: 8082}}\n';
    assert.equal(getPort(others), undefined);
    assert.equal(getPort(service), 8081);
    assert.equal(getPort(service + others), 8083);
    assert.equal(getPort(`${service}health: {port: 9000}\n`), 9000);
  });

  it('is reported as health.port if another program uses its port', () => {
    const error = { syscall: 'listen', code: 'EADDRINUSE', address: '127.0.0.1', port: 8081 };
    assert.match(
      describePortProblem(error, loadSettingsText(service)) ?? '',
      /health\.port: 127\.0\.0\.1:8081 is in use/,
    );
  });
});
