/** A partner's gateway, played by OpenSSL and GnuPG, uses our domain key to encrypt for a user who has no key. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { type OpensslCa, opensslCa } from '#test/support/gateway/openssl-ca.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';

const bob = 'bob@partner.example';
const TEXT = 'Content-Type: text/plain\r\n\r\nfor your whole domain\r\n';
let gateway: Gateway;
let openssl: OpensslCa;
let gnupg: GnupgPartner;
before(async () => {
  gateway = await runGateway();
  openssl = opensslCa('Partner CA');
  gnupg = gnupgPartner(bob);
  await addOurDomain(gateway, 'example.org');
});
after(async () => {
  openssl?.remove();
  gnupg?.remove();
  await gateway?.remove();
});

async function createDomainKey(technology: 'smime' | 'openpgp', format: string): Promise<Buffer> {
  const request = { address: 'example.org', technology, reason: 'test' };
  const [id] = await gateway.admin.mutate<string[]>('certificates.createKeys', request);
  const { base64 } = await gateway.admin.query<{ base64: string }>('certificates.export', { id, format });
  return Buffer.from(base64, 'base64');
}

describe('mail that is encrypted to our domain', () => {
  it('is decrypted for every user with S/MIME', async () => {
    openssl.run(['x509', '-out', 'domain.pem'], await createDomainKey('smime', 'pem'));
    const certifiedAddresses = openssl.run(['x509', '-in', 'domain.pem', '-noout', '-email']).toString();
    assert.match(certifiedAddresses, /^domain-confidentiality-authority@example\.org$/m);
    const der = openssl.run(['cms', '-encrypt', '-aes256', '-binary', '-outform', 'DER', 'domain.pem'], TEXT);
    const type = 'Content-Type: application/pkcs7-mime; smime-type=enveloped-data';
    const body = der.toString('base64').replace(/.{76}/g, '$&\r\n');
    const mail = `From: ${bob}\r\n${type}\r\nContent-Transfer-Encoding: base64\r\n\r\n${body}\r\n`;
    const to = 'carol@example.org';
    await submit(gateway.outsidePort, { from: bob, to: [to], mail });
    assert.match((await gateway.arrival(to)).text, /for your whole domain/);
  });

  it('is decrypted for every user with OpenPGP', async () => {
    gnupg.run(['--import'], await createDomainKey('openpgp', 'openpgp-binary'));
    const recipient = ['--recipient', 'domain-confidentiality-authority@example.org'];
    const armour = gnupg
      .run(['--armor', '--encrypt', ...recipient], TEXT)
      .toString()
      .replace(/\r?\n/g, '\r\n');
    const type = 'Content-Type: multipart/encrypted; protocol="application/pgp-encrypted"; boundary=e';
    const parts = [
      '--e\r\nContent-Type: application/pgp-encrypted\r\n\r\nVersion: 1\r\n',
      `--e\r\nContent-Type: application/octet-stream\r\n\r\n${armour}\r\n--e--\r\n`,
    ];
    const to = 'dora@example.org';
    await submit(gateway.outsidePort, {
      from: bob,
      to: [to],
      mail: `From: ${bob}\r\n${type}\r\n\r\n${parts.join('\r\n')}`,
    });
    assert.match((await gateway.arrival(to)).text, /for your whole domain/);
  });
});
