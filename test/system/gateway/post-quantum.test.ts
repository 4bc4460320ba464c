/**
 * Mail with post-quantum keys in both directions, through a running gateway.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import { createEnvelope } from '#node/formats/crypto/cms/envelope.ts';
import { decryptEnvelopedData } from '#node/formats/crypto/cms/open-envelope.ts';
import { readSigned } from '#node/formats/crypto/cms/read-signed.ts';
import { signDetached } from '#node/formats/crypto/cms/sign.ts';
import type { SignerReport } from '#node/formats/crypto/cms/verify-signer.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { decapsulateWith, signWith } from '#node/pki/keys/process/private-operations.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { chunkedContent } from '#test/support/node/formats/crypto/cms/messages.ts';
import {
  DAY,
  makeCertificate,
  pem,
  root,
  type TestCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';

const alice = 'alice@example.org';
const bob = 'bob@partner.example';
const now = Date.now();
const validity = { notBefore: now - DAY, notAfter: now + 900 * DAY };
const scheme = { scheme: 'ml-dsa', set: 65 } as const;
const generatePrivateKey = (type: string) => generateKeyPairSync(type as 'ml-kem-768').privateKey;
const authority = root({ key: generatePrivateKey('ml-dsa-65'), scheme, ...validity });
const encryptionCertificate = (address: string): TestCertificate =>
  makeCertificate({
    issuer: authority,
    scheme,
    key: generatePrivateKey('ml-kem-768'),
    mail: [address],
    usage: ['keyEncipherment'],
    ...validity,
  });
const aliceEncryption = encryptionCertificate(alice);
const bobEncryption = encryptionCertificate(bob);
const bobSigning = makeCertificate({
  issuer: authority,
  scheme,
  key: generatePrivateKey('ml-dsa-65'),
  mail: [bob],
  usage: ['digitalSignature'],
  ...validity,
});
let gateway: Gateway;

async function importText(text: string): Promise<string> {
  const file = { fileName: 'one.pem', base64: Buffer.from(text).toString('base64'), password: '' };
  const report = await gateway.admin.mutate<ImportReport>('certificates.import', { ...file, reason: 'test' });
  for (const { outcome, note } of report.entries) assert.equal(outcome, 'imported', note);
  return report.entries[0]?.id ?? '';
}

before(async () => {
  gateway = await runGateway();
  await addOurDomain(gateway, 'example.org');
  const key = aliceEncryption.key.export({ format: 'der', type: 'pkcs8' });
  const id = await importText(pem(authority.certificate.der));
  await gateway.admin.mutate('certificates.setTrust', { id, trust: 'trusted', reason: 'test' });
  await importText(pem(aliceEncryption.certificate.der) + pem(key, 'PRIVATE KEY'));
  await importText(pem(bobEncryption.certificate.der));
});
after(() => gateway?.remove());

const toBase64Lines = (der: Uint8Array): string =>
  (
    Buffer.from(der)
      .toString('base64')
      .match(/.{1,76}/g) ?? []
  ).join('\r\n');
const PART = 'Content-Type: text/plain\r\n\r\nno machine will read this\r\n';

describe('mail with post-quantum keys', () => {
  it('is decrypted and verified, and the status reports it', async () => {
    const signature = await signDetached([Buffer.from(PART)], {
      certificate: bobSigning.certificate,
      scheme,
      sign: (chosen, tbs) => signWith({ form: 'pkcs8', key: bobSigning.key }, chosen, tbs),
      signingTimeMs: now,
      otherCertificates: [],
      encryptionCertificate: null,
    });
    const signed =
      `Content-Type: multipart/signed; protocol="application/pkcs7-signature"; micalg=sha-512; boundary=b\r\n\r\n--b\r\n${PART}\r\n` +
      `--b\r\nContent-Type: application/pkcs7-signature\r\nContent-Transfer-Encoding: base64\r\n\r\n${toBase64Lines(signature)}\r\n--b--\r\n`;
    const mail = encryptedMail(alice, aliceEncryption.certificate, Buffer.from(signed));
    await submit(gateway.outsidePort, { from: bob, to: [alice], mail });
    const delivered = (await gateway.arrival(alice)).text;
    assert.match(delivered, /no machine will read this/);
    assert.match(delivered, /status=decrypted-verified/);
  });

  it('is encrypted to a recipient who has such a key, and signed with a widely supported algorithm', async () => {
    const { signer } = await sendAndReadAsBob('neither this');
    assert.ok(
      signer.algorithms.some((name) => /^(RSA|ECDSA)/.test(name)),
      String(signer.algorithms),
    );
  });

  it('is signed with ML-DSA for a recipient who supports it, and replies use an ML-KEM key from the internal CA', async () => {
    const profile = { validityDays: 730, key: 'p-256', certificates: 'two', organization: null };
    await gateway.admin.mutate('issuance.setProfile', {
      domain: 'example.org',
      profile: { ...profile, postQuantum: 'ml-kem-768+ml-dsa-65' },
      reason: 'test',
    });
    // A newer certificate with a different key type, which would otherwise be preferred.
    const usage = ['digitalSignature', 'keyAgreement'] as const;
    const classical = makeCertificate({ issuer: authority, scheme, mail: [bob], usage, ...validity });
    await importText(pem(classical.certificate.der));
    await gateway.admin.mutate('certificates.chooseProfile', {
      address: bob,
      profile: 'post-quantum',
      reason: 'test',
    });
    const { signer } = await sendAndReadAsBob('for your program only', 'carol@example.org');
    assert.equal(signer.problem, null);
    assert.deepEqual(signer.algorithms, ['SHA-512', 'ML-DSA-65']);
    const replyCertificate = signer.encryptionCertificate ?? assert.fail('no certificate for replies');
    assert.equal(replyCertificate.publicKey?.asymmetricKeyType, 'ml-kem-768');
    const part = Buffer.from('Content-Type: text/plain\r\n\r\nto the new key\r\n');
    await submit(gateway.outsidePort, {
      from: bob,
      to: ['carol@example.org'],
      mail: encryptedMail('carol@example.org', replyCertificate, part),
    });
    const { text } = await gateway.arrival('carol@example.org');
    assert.match(text, /to the new key/);
    assert.match(text, /status=decrypted;[\s\S]*used=ML-KEM-768/);
  });
});

function encryptedMail(to: string, certificate: X509Certificate, content: Buffer): string {
  const recipients = [{ certificate, transport: 'rsa-pkcs1', identifierType: 'issuer-and-serial' } as const];
  const cms = toBuffer(createEnvelope(chunkedContent(content), { recipients, algorithm: 'aes-256-gcm' }));
  return (
    `From: ${bob}\r\nTo: ${to}\r\nSubject: quantum\r\nMIME-Version: 1.0\r\n` +
    `Content-Type: application/pkcs7-mime; smime-type=authEnveloped-data\r\nContent-Transfer-Encoding: base64\r\n\r\n${toBase64Lines(cms)}\r\n`
  );
}

/** What Bob's client finds in an internal user's message after decrypting it with his ML-KEM key. */
async function sendAndReadAsBob(marker: string, from = alice): Promise<{ signer: SignerReport }> {
  const mail = `From: ${from}\r\nTo: ${bob}\r\nSubject: ${marker}\r\n\r\n${marker}\r\n`;
  const deliveredBefore = gateway.delivered.length;
  await submit(gateway.insidePort, { from, to: [bob], mail });
  const { text } = await gateway.arrival(
    bob,
    (message) => gateway.delivered.indexOf(message) >= deliveredBefore,
  );
  const mustNotBeCalled = () => Promise.reject(new Error('not asked for'));
  const report = await decryptEnvelopedData({
    cms: () => [Buffer.from(text.slice(text.indexOf('\r\n\r\n')), 'base64')],
    keys: [{ keyId: 'bob', certificate: bobEncryption.certificate }],
    port: {
      unwrapRsa: mustNotBeCalled,
      deriveSharedSecret: mustNotBeCalled,
      decapsulate: async ({ ciphertext }) =>
        decapsulateWith({ form: 'pkcs8', key: bobEncryption.key }, ciphertext),
    },
    weakCiphers: [],
  });
  assert.equal(report.outcome, 'opened');
  const decrypted = toBuffer(report.content!).toString('latin1');
  assert.ok(decrypted.includes(marker));
  const boundary = /boundary="([^"]+)"/.exec(decrypted)?.[1] ?? '';
  const [, part = '', signature = ''] = decrypted.split(`--${boundary}`);
  const p7s = Buffer.from(signature.slice(signature.indexOf('\r\n\r\n')), 'base64');
  const detached = [Buffer.from(part.slice(2, -2), 'latin1')];
  const [signer] = readSigned({ cms: [p7s], detached }).signers;
  return { signer: signer ?? assert.fail('not signed') };
}
