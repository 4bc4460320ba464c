/** Reading a SCEP server's response. Writing is tested against real servers, in the integration suite. */
import assert from 'node:assert/strict';
import { sign } from 'node:crypto';
import { it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { octetString, oid, printableString, sequence, set } from '#node/formats/crypto/asn1/der-writer.ts';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import { signOpaque } from '#node/formats/crypto/cms/sign.ts';
import { createTransaction, readCertRep, SCEP_OID } from '#node/formats/crypto/scep/pki-message.ts';
import { fuzz, fuzzSeed } from '#test/support/fault/mutation.ts';
import { NOW, root } from '#test/support/node/formats/crypto/x509/build-certificate.ts';

it('a damaged CertRep is invalid, or says exactly what the CA signed', async () => {
  const { certificate, key } = root();
  const transaction = createTransaction(certificate.spki);
  const envelope = Buffer.from('the encrypted certificate');
  const textAttribute = (type: string, value: string) => sequence(oid(type), set(printableString(value)));
  const response = await signOpaque(toOctets(envelope), {
    certificate,
    scheme: { scheme: 'ecdsa', hash: 'sha256' },
    sign: async (_, tbs) => sign('sha256', tbs, key),
    signingTimeMs: NOW,
    otherCertificates: [],
    encryptionCertificate: null,
    attributes: [
      textAttribute(SCEP_OID.messageType, '3'),
      textAttribute(SCEP_OID.pkiStatus, '0'),
      textAttribute(SCEP_OID.transactionId, transaction.id),
      sequence(oid(SCEP_OID.recipientNonce), set(octetString(transaction.nonce))),
    ],
  });
  const genuine = toBuffer(response);
  assert.deepEqual(readCertRep(genuine, transaction, [certificate]), { status: 'success', envelope });
  await fuzz({
    cases: 1000,
    seed: fuzzSeed(8894),
    corpus: [genuine],
    tokens: [Buffer.of(0x13, 1, 0x32), Buffer.of(0x13, 1, 0x33), Buffer.of(0x30, 0x80), Buffer.of(0, 0)],
    feed(input) {
      const result = readCertRep(input, transaction, [certificate]);
      if (result.status !== 'invalid') assert.deepEqual(result, { status: 'success', envelope });
    },
  });
});
