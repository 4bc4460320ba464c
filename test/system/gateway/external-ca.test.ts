/**
 * User certificates from an external CA run by the real OpenSSL, by CSR and by EST.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import type { IssuerRow } from '#node/admin/features/pki/authorities/issuer-rows.ts';
import type { IssuerOutcome } from '#node/admin/features/pki/authorities/issuers-service.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { EST_USER, type EstServer, estServer } from '#test/support/node/pki/ca/est-server.ts';

const alice = 'alice@example.org';
const bob = 'bob@partner.example';
const ISSUE_TIMEOUT_MS = 60_000;
let gateway: Gateway;
let partner: OpensslPartner;
let server: EstServer;

before(async () => {
  server = await estServer();
  gateway = await runGateway({ fetch: { allowPrivate: ['127.0.0.1'] } });
  partner = opensslPartner(bob);
  await addOurDomain(gateway, 'example.org');
  await importCertificate(partner.certificate);
});
after(async () => {
  await gateway?.remove();
  partner?.remove();
  await server?.close();
});

const importCertificate = (file: Buffer) =>
  gateway.admin.mutate<{ entries: { outcome: string }[] }>('certificates.import', {
    fileName: 'c.pem',
    base64: file.toString('base64'),
    reason: 'test',
  });

/** The signer of this sender's next message, according to `openssl`. `root` is in PEM. */
async function readSigner(from: string, subject: string, root: Buffer): Promise<string> {
  const mail = `From: ${from}\r\nTo: ${bob}\r\nSubject: ${subject}\r\n\r\nhello\r\n`;
  await submit(gateway.insidePort, { from, to: [bob], mail });
  const { text } = await gateway.arrival(bob, (message) => message.text.includes(`Subject: ${subject}\r\n`));
  partner.file('out.eml', text);
  partner.file('root.pem', root);
  const decrypt = ['cms', '-decrypt', '-in', 'out.eml', '-recip', 'cert.pem', '-inkey', 'key.pem'];
  partner.file('signed.eml', partner.run(decrypt));
  const verify = ['cms', '-verify', '-in', 'signed.eml', '-CAfile', 'root.pem', '-signer', 'signer.pem'];
  partner.run([...verify, '-purpose', 'any']);
  return partner.run(['x509', '-in', 'signer.pem', '-noout', '-issuer', '-email']).toString();
}

describe('a certificate from an external CA', () => {
  it('is requested with a CSR that names the address', async () => {
    const request = { address: alice, reason: 'a public certificate' };
    const { pem } = await gateway.admin.mutate<{ pem: string }>('authorities.requestForPerson', request);
    partner.file('alice.csr', pem);
    const output = partner.run(['req', '-in', 'alice.csr', '-verify', '-noout', '-text']).toString();
    assert.match(output, /email:alice@example.org/);
  });

  it('is used to sign the user’s next message once it is imported', async () => {
    const createRoot = [
      'req',
      '-x509',
      '-newkey',
      'rsa:2048',
      '-nodes',
      '-keyout',
      'ca.key',
      '-out',
      'ca.pem',
    ];
    partner.run([...createRoot, '-subj', '/CN=Public CA', '-days', '30']);
    const sign = ['x509', '-req', '-in', 'alice.csr', '-CA', 'ca.pem', '-CAkey', 'ca.key', '-CAcreateserial'];
    const issued = partner.run([...sign, '-copy_extensions', 'copy', '-days', '20']);
    const { entries } = await importCertificate(issued);
    assert.deepEqual(
      entries.map(({ outcome }) => outcome),
      ['imported'],
    );
    const issuer = await readSigner(alice, 'public', readFileSync(partner.file('ca.pem')));
    assert.match(issuer, /Public CA\nalice@example.org/);
  });
});

describe('a CA that issues automatically', () => {
  const cora = 'cora@example.org';
  const request = () =>
    gateway.admin.mutate<IssuerOutcome>('issuers.request', { address: cora, reason: 'contracts' });

  it('is connected by an administrator, with a password that neither the CA list nor the audit log reveals', async () => {
    await assert.rejects(request(), /No external CA is configured/);
    const { url, trust } = server;
    const { name: user, password } = EST_USER;
    const issuer = {
      domain: 'example.org',
      protocol: 'est',
      url,
      user,
      password,
      trust,
      reason: 'contracts',
    };
    await gateway.admin.mutate('issuers.set', issuer);
    const { password: _, ...withoutPassword } = issuer;
    await gateway.admin.mutate('issuers.set', withoutPassword);
    await assert.rejects(
      gateway.admin.mutate('issuers.set', { ...withoutPassword, url: 'https://other.example' }),
      /password/,
    );
    const stored = JSON.stringify([
      await gateway.admin.query('issuers.list'),
      await gateway.admin.query('audit.events', {}),
    ]);
    assert.ok(!stored.includes(password));
  });

  it('issues a user the certificate that signs the next message', async () => {
    const outcome = await request();
    assert.equal(outcome.kind, 'issued', JSON.stringify(outcome));
    assert.match(
      await readSigner(cora, 'by-est', server.root),
      /O = Est Ltd, CN = Issuing\ncora@example.org/,
    );
    const [row] = await gateway.admin.query<IssuerRow[]>('issuers.list');
    assert.deepEqual(row?.problems, []);
  });

  it('automatically issues a certificate to a user who already sends signed mail', async () => {
    const countIssued = async () => (await gateway.admin.query<IssuerRow[]>('issuers.list'))[0]?.issued;
    await until(
      async () => (await countIssued()) === 2,
      ISSUE_TIMEOUT_MS,
      () => gateway.output(),
    );
    assert.match(await readSigner(alice, 'by-itself', server.root), /CN = Issuing\nalice@example.org/);
  });

  it('stops issuing when it is disconnected', async () => {
    await gateway.admin.mutate('issuers.remove', { domain: 'example.org', reason: 'too slow' });
    await assert.rejects(request(), /No external CA is configured/);
  });
});
