/**
 * ML-KEM and ML-DSA in CMS (RFC 9936, 9882). Debian's OpenSSL supports neither, so the test vectors of RFC 9936
 * appendix C take the place of a second implementation.
 */
import assert from 'node:assert/strict';
import { encapsulate, generateKeyPairSync, type KeyObject, verify } from 'node:crypto';
import { describe, it } from 'node:test';
import { algorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { encodeDer, implicit, integer, octetString, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import { createEnvelope } from '#node/formats/crypto/cms/envelope.ts';
import { readEncapsulation } from '#node/formats/crypto/cms/key-encapsulation.ts';
import {
  decryptEnvelopedData,
  type EnvelopeDecryptionReport,
} from '#node/formats/crypto/cms/open-envelope.ts';
import type { UnwrapPort } from '#node/formats/crypto/cms/recipient-match.ts';
import { signDetached } from '#node/formats/crypto/cms/sign.ts';
import { decapsulateWith, signWith } from '#node/pki/keys/process/private-operations.ts';
import { chunkedContent, MAIL, read } from '#test/support/node/formats/crypto/cms/messages.ts';
import {
  DAY,
  makeCertificate,
  root,
  type TestCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { keyEventRef, runningKeys } from '#test/support/node/pki/keys/running-keys.ts';

const rootCa = root();
const KEMS = ['ml-kem-512', 'ml-kem-768', 'ml-kem-1024'] as const;
const kemRecipient = (type: (typeof KEMS)[number]): TestCertificate =>
  makeCertificate({
    name: 'Alice',
    issuer: rootCa,
    key: generateKeyPairSync(type as 'ml-kem-512').privateKey,
    usage: ['keyEncipherment'],
  });

async function decrypt(
  cms: Uint8Array,
  { certificate, key }: TestCertificate,
): Promise<Omit<EnvelopeDecryptionReport, 'content'> & { text: string }> {
  const mustNotBeCalled = () => Promise.reject(new Error('must not be called'));
  const port: UnwrapPort = {
    unwrapRsa: mustNotBeCalled,
    deriveSharedSecret: mustNotBeCalled,
    decapsulate: async ({ ciphertext }) => decapsulateWith({ form: 'pkcs8', key }, ciphertext),
  };
  const { content, ...report } = await decryptEnvelopedData({
    cms: () => [cms],
    keys: [{ keyId: 'one', certificate }],
    port,
    weakCiphers: [],
  });
  return { ...report, text: content ? toBuffer(content).toString() : '' };
}

describe('a message to an ML-KEM key', () => {
  for (const type of KEMS) {
    it(`is decrypted with it: ${type}`, async () => {
      const recipient = kemRecipient(type);
      for (const identifierType of ['issuer-and-serial', 'subject-key-id'] as const) {
        const recipients = [
          { certificate: recipient.certificate, transport: 'rsa-pkcs1', identifierType } as const,
        ];
        const cms = toBuffer(createEnvelope(chunkedContent(MAIL), { recipients, algorithm: 'aes-256-gcm' }));
        const report = await decrypt(cms, recipient);
        assert.equal(report.text, MAIL.toString());
        assert.deepEqual(report.algorithms, ['AES-256-GCM', `${type.toUpperCase()}, AES-256 key wrap`]);
        assert.deepEqual(report.weak, []);
      }
    });
  }

  it('fails in the same way whatever is wrong with the wrapped key', async () => {
    const recipient = kemRecipient('ml-kem-768');
    const recipients = [
      {
        certificate: recipient.certificate,
        transport: 'rsa-pkcs1',
        identifierType: 'issuer-and-serial',
      } as const,
    ];
    const cms = toBuffer(createEnvelope(chunkedContent(MAIL), { recipients, algorithm: 'aes-256-gcm' }));
    const intactReport = await decrypt(cms, recipient);
    const ciphertextOffset = cms.length - MAIL.length - 400; // Within the KEM ciphertext.
    for (const offset of [ciphertextOffset, cms.length - MAIL.length - 70]) {
      const altered = Uint8Array.from(cms);
      altered[offset] = (altered[offset] as number) ^ 1;
      const report = await decrypt(altered, recipient);
      assert.deepEqual(report, { ...intactReport, outcome: 'failed', text: '' });
    }
    const another = { ...kemRecipient('ml-kem-768'), certificate: recipient.certificate };
    assert.deepEqual(await decrypt(cms, another), { ...intactReport, outcome: 'failed', text: '' });
  });

  it('yields the content key given in the test vectors of RFC 9936 appendix C', () => {
    const hex = (text: string): Buffer => Buffer.from(text, 'hex');
    const info = sequence(
      integer(0),
      implicit(0, octetString(hex('599788C37AED400EE405D1B2A3366AB17D824A51'))),
      algorithm(OID.mlKem512, 'absent'),
      octetString(new Uint8Array(768)),
      algorithm(OID.hkdfSha256, 'absent'),
      integer(16),
      algorithm(OID.aes128Wrap, 'absent'),
      octetString(hex('C050E4392F9C14DD0AC2220203F317D701F94F9DD92778F5')),
    );
    const { unwrap } = readEncapsulation(readBer(encodeDer(info)).children());
    const contentKey = unwrap?.(hex('7DF12D412AE299A24FDE6D7C3BB8E3194C80AD3C733DCF2775E09FE8BEDB86D8'));
    assert.deepEqual(contentKey, hex('C5153005588269A0A59F3C01943FDD56'));
  });
});

describe('the keys process', () => {
  it('decapsulates with an imported ML-KEM key, and signs with an imported ML-DSA key', async () => {
    const { keys, stop } = await runningKeys();
    try {
      const generatePair = (type: string) => generateKeyPairSync(type as 'ml-kem-768');
      const importKey = async (key: KeyObject, keyId: string): Promise<void> => {
        const pkcs8 = key.export({ format: 'der', type: 'pkcs8' });
        await keys.importPrivateKey({
          pkcs8,
          subject: 'person/alice@example.org',
          eventRef: keyEventRef(keyId),
        });
      };
      const kem = generatePair('ml-kem-768');
      await importKey(kem.privateKey, 'kem');
      const { sharedKey, ciphertext } = encapsulate(kem.publicKey);
      assert.deepEqual(Buffer.from(await keys.decapsulate({ keyId: 'kem', ciphertext })), sharedKey);
      await assert.rejects(keys.decapsulate({ keyId: 'kem', ciphertext: ciphertext.subarray(1) }), {
        code: 'malformed',
      });
      const dsa = generatePair('ml-dsa-65');
      await importKey(dsa.privateKey, 'dsa');
      const signature = await keys.sign({ keyId: 'dsa', scheme: { scheme: 'ml-dsa', set: 65 }, tbs: MAIL });
      assert.equal(verify(null, MAIL, dsa.publicKey, signature), true);
      const other = keys.sign({ keyId: 'dsa', scheme: { scheme: 'ml-dsa', set: 44 }, tbs: MAIL });
      await assert.rejects(other, { code: 'wrong-key-type' });
    } finally {
      await stop();
    }
  });
});

describe('a signature by an ML-DSA key', () => {
  for (const set of [44, 65, 87] as const) {
    it(`verifies, and fails if a bit changes: ML-DSA-${set}`, async () => {
      const scheme = { scheme: 'ml-dsa', set } as const;
      const generatePair = () => generateKeyPairSync(`ml-dsa-${set}` as 'ml-dsa-44').privateKey;
      const ca = root({ key: generatePair(), scheme });
      const signer = makeCertificate({
        name: 'Alice',
        issuer: ca,
        key: generatePair(),
        scheme,
        usage: ['digitalSignature'],
      });
      assert.equal(signer.certificate.isSignedBy(ca.certificate), true);
      assert.equal(signer.certificate.signatureAlgorithm.name, `ML-DSA-${set}`);
      const cms = await signDetached([MAIL], {
        certificate: signer.certificate,
        scheme,
        sign: (chosen, tbs) => signWith({ form: 'pkcs8', key: signer.key }, chosen, tbs),
        signingTimeMs: Date.now() - DAY,
        otherCertificates: [],
        encryptionCertificate: null,
      });
      const report = read(cms, MAIL);
      assert.equal(report.problem, null);
      assert.deepEqual(report.signers[0]?.algorithms, ['SHA-512', `ML-DSA-${set}`]);
      const altered = Uint8Array.from(cms);
      altered[cms.length - 100] = (altered[cms.length - 100] as number) ^ 1;
      assert.equal(read(altered, MAIL).problem, 'bytes-altered');
      assert.equal(read(cms, Buffer.from('other text')).problem, 'bytes-altered');
    });
  }
});
