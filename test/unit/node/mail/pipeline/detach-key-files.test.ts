/** A key file is detached only if it contains nothing else, which would otherwise be lost. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { NO_PROTECTION } from '#domain/mail/structure/verdict.ts';
import { parseContent } from '#node/mail/pipeline/content/content.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { detachKeyFiles } from '#node/mail/pipeline/rewrite/detach-key-files.ts';
import { makeCertificate } from '#test/support/node/formats/crypto/x509/build-certificate.ts';

const DAY = 86_400_000;
const from = 'bob@partner.example';
const { der } = makeCertificate({
  name: 'Bob',
  mail: [from],
  notBefore: Date.now() - DAY,
  notAfter: Date.now() + DAY,
}).certificate;
const pem = `-----BEGIN CERTIFICATE-----\r\n${Buffer.from(der).toString('base64')}\r\n-----END CERTIFICATE-----\r\n`;

/** Every queried certificate is in the store. */
const callMain = (async () => true) as unknown as CallMain;

async function isDetached(file: Uint8Array | string): Promise<boolean> {
  const lines = [
    `From: ${from}\r\nContent-Type: multipart/mixed; boundary=x\r\n\r\n`,
    '--x\r\n\r\nhello\r\n--x\r\nContent-Type: application/pkix-cert; name=bob.cer\r\n',
    `Content-Transfer-Encoding: base64\r\n\r\n${Buffer.from(file).toString('base64')}\r\n--x--\r\n`,
  ];
  const content = parseContent(toOctets(Buffer.from(lines.join('')))) ?? assert.fail();
  const version = { ...content, verdict: NO_PROTECTION, isUnwrapped: false };
  return (await detachKeyFiles(version, from, callMain)).removedKeyFiles !== undefined;
}

it('a file with only a certificate is detached, as DER or PEM', async () => {
  assert.equal(await isDetached(der), true);
  assert.equal(await isDetached(pem), true);
  assert.equal(await isDetached(pem + pem), true);
});

it('a file with additional text or trailing data stays attached', async () => {
  assert.equal(await isDetached(`Call me to compare: 0123 456\r\n${pem}`), false);
  assert.equal(await isDetached(`${pem}The contract is signed.`), false);
  assert.equal(
    await isDetached(`${pem}-----BEGIN PGP MESSAGE-----\r\n\r\nx\r\n-----END PGP MESSAGE-----`),
    false,
  );
  assert.equal(await isDetached(Buffer.concat([der, Buffer.from('The contract is signed.')])), false);
});
