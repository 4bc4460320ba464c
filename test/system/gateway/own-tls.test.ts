/**
 * STARTTLS and HTTPS without a PEM file. The internal CA issues the certificates, OpenSSL verifies them, only the
 * server can read their keys, and they are replaced after a revocation.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createPublicKey, X509Certificate } from 'node:crypto';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import SMTPConnection from 'nodemailer/lib/smtp-connection/index.js';
import type { CertificateRow } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { certificatePath, keyPath } from '#node/pki/tls/certificate-folder.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { freePort } from '#test/support/free-port.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { exportOwnCas } from '#test/support/gateway/own-cas.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';

const HOST = 'gateway.example.org';
const WAIT_MS = 30_000;
let gateway: Gateway;
let root: string;
/** The key server's port. */
let port: number;
let ldapPort: number;
let ldapsPort: number;

before(async () => {
  [port, ldapPort, ldapsPort] = await Promise.all([freePort(), freePort(), freePort()]);
  gateway = await runGateway({
    web: { tls: 'own-ca' },
    publish: { tls: 'own-ca', port, ldapPort, ldapsPort },
  });
  await addOurDomain(gateway, 'example.org');
  root = join(gateway.folder, 'root.pem');
  writeFileSync(root, (await exportOwnCas(gateway)).root);
});
after(() => gateway?.remove());

/** The output of `openssl s_client` after a verified handshake; null while STARTTLS is not offered. */
async function handshake(port: number, starttls: 'smtp' | 'ldap' | null = 'smtp'): Promise<string | null> {
  const options = [
    '-verify_return_error',
    '-verify_hostname',
    HOST,
    '-CAfile',
    root,
    '-purpose',
    'sslserver',
  ];
  const startTlsArgs = starttls === null ? [] : ['-starttls', starttls];
  const args = ['s_client', ...startTlsArgs, '-connect', `127.0.0.1:${port}`, ...options];
  const run = promisify(execFile)('openssl', args);
  run.child.stdin?.end('QUIT\r\n');
  return run.then(
    ({ stdout }) => stdout,
    (error: Error & { stdout?: string; stderr?: string }) => {
      if (/Didn't find STARTTLS/.test(error.stderr ?? '')) return null;
      throw error;
    },
  );
}

async function waitForHandshake(port: number): Promise<string> {
  let handshakeResult: string | null = null;
  await until(
    async () => {
      handshakeResult = await handshake(port);
      return handshakeResult !== null;
    },
    WAIT_MS,
    () => gateway.output(),
  );
  return handshakeResult ?? '';
}

const readServerCertificate = (folder: string): X509Certificate =>
  new X509Certificate(readFileSync(certificatePath(folder)));

it('the key server offers HTTPS, LDAP with STARTTLS and LDAPS with a certificate from the internal CA', async () => {
  const listeners = [
    { name: 'HTTPS', listenerPort: port, starttls: null },
    { name: 'LDAP', listenerPort: ldapPort, starttls: 'ldap' },
    { name: 'LDAPS', listenerPort: ldapsPort, starttls: null },
  ] as const;
  for (const { name, listenerPort, starttls } of listeners) {
    await until(
      () => isListening({ host: '127.0.0.1', port: listenerPort }),
      WAIT_MS,
      () => gateway.output(),
    );
    assert.match(
      (await handshake(listenerPort, starttls)) ?? '',
      /Verification: OK|Verify return code: 0 \(ok\)/,
      name,
    );
  }
});

describe('STARTTLS with a certificate from the internal CA', () => {
  it('is offered on every listener, and OpenSSL verifies it up to our root', async () => {
    for (const port of [gateway.insidePort, gateway.outsidePort]) {
      assert.match(await waitForHandshake(port), /Verification: OK|Verify return code: 0 \(ok\)/);
    }
    assert.equal(readServerCertificate(gateway.layout.receiveTls).checkHost('other.example.org'), undefined);
  });

  it('accepts a message from a client that requires verified TLS', async () => {
    const connection = new SMTPConnection({
      host: '127.0.0.1',
      port: gateway.outsidePort,
      requireTLS: true,
      tls: { ca: readFileSync(root), servername: HOST },
    });
    await new Promise<void>((resolve, reject) => {
      connection.once('error', reject);
      connection.connect(() => resolve());
    });
    const mail = 'From: bob@partner.example\r\nTo: alice@example.org\r\nSubject: by TLS\r\n\r\nhello\r\n';
    await new Promise<void>((resolve, reject) => {
      connection.send({ from: 'bob@partner.example', to: ['alice@example.org'] }, mail, (error) =>
        error ? reject(error) : resolve(),
      );
    });
    connection.quit();
    const arrived = await gateway.arrival('alice@example.org', (m) => m.text.includes('by TLS'));
    assert.match(arrived.text, /with ESMTPS id/);
  });

  it('has a key file that only its owner can read, and is listed among the gateway’s own certificates', async () => {
    assert.equal(statSync(keyPath(gateway.layout.receiveTls)).mode & 0o777, 0o600);
    const certificate = readServerCertificate(gateway.layout.receiveTls);
    const key = createPublicKey(readFileSync(keyPath(gateway.layout.receiveTls)));
    assert.ok(certificate.publicKey.equals(key));
    const id = `smime/${certificate.fingerprint256.replaceAll(':', '').toLowerCase()}`;
    const known = await gateway.admin.query<CertificateRow>('certificates.get', { id });
    assert.equal(known.kind, 'own');
    assert.equal(known.origin, 'own-ca');
    assert.deepEqual(known.usage, []);
  });

  it('keeps its certificate across a restart', async () => {
    const original = readServerCertificate(gateway.layout.receiveTls);
    await gateway.stop();
    await gateway.start();
    await waitForHandshake(gateway.insidePort);
    assert.equal(readServerCertificate(gateway.layout.receiveTls).fingerprint256, original.fingerprint256);
  });

  it('gets a new certificate and key after a revocation', async () => {
    const original = readServerCertificate(gateway.layout.receiveTls);
    const id = `smime/${original.fingerprint256.replaceAll(':', '').toLowerCase()}`;
    await gateway.admin.mutate('certificates.revoke', { id, why: 'keyCompromise', reason: 'test' });
    const isNew = async (): Promise<boolean> => {
      const current = readServerCertificate(gateway.layout.receiveTls);
      return (
        !current.publicKey.equals(original.publicKey) &&
        ((await handshake(gateway.insidePort)) ?? '').includes(getPemLine(current))
      );
    };
    await until(isNew, WAIT_MS, () => gateway.output());
  });
});

/** One line of the certificate, as s_client prints it. */
const getPemLine = (certificate: X509Certificate): string => certificate.toString().split('\n')[5] ?? '';

describe('the admin UI', () => {
  it('is served over HTTPS with a certificate from the internal CA', async () => {
    const { port } = new URL(gateway.webUrl);
    const status = await new Promise<number | undefined>((resolve, reject) => {
      const options = { ca: readFileSync(root), servername: HOST, headers: { host: HOST } };
      get(`https://127.0.0.1:${port}/healthz`, options, (response) => {
        response.resume();
        resolve(response.statusCode);
      }).on('error', reject);
    });
    assert.equal(status, 200);
  });
});
