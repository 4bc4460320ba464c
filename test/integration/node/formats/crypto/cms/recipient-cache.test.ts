/**
 * A message for several users: each gets the same result as if it were parsed for them alone, from their own
 * recipient entries.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it } from 'node:test';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import { createEnvelope } from '#node/formats/crypto/cms/envelope.ts';
import { decryptEnvelopedData } from '#node/formats/crypto/cms/open-envelope.ts';
import type { RecipientCache } from '#node/formats/crypto/cms/recipient-cache.ts';
import type { EnvelopeRecipient } from '#node/formats/crypto/cms/recipient-info.ts';
import { chunkedContent, MAIL } from '#test/support/node/formats/crypto/cms/messages.ts';
import { type CmsUser, CmsUsers } from '#test/support/node/formats/crypto/cms/users.ts';

const users = new CmsUsers();
const addressees = (['rsa-2048', 'p-256', 'x25519'] as const).map((kind) => users.person(kind));
const stranger = users.person('p-384');

function buildEnveloped(identifierType: EnvelopeRecipient['identifierType']): Buffer {
  const recipients = addressees.map(
    ({ certificate }) => ({ certificate, transport: 'rsa-pkcs1', identifierType }) as const,
  );
  return toBuffer(createEnvelope(chunkedContent(MAIL), { recipients, algorithm: 'aes-256-gcm' }));
}

async function decrypt(cms: Buffer, { decryption }: CmsUser, recipientCache: RecipientCache) {
  const request = { cms: () => [cms], keys: [decryption], port: users.port, weakCiphers: [], recipientCache };
  const report = await decryptEnvelopedData(request);
  return { ...report, content: report.content && toBuffer(report.content) };
}

describe('a message that was already parsed for another recipient', () => {
  for (const identifierType of ['issuer-and-serial', 'subject-key-id'] as const)
    it(`is decrypted for the recipients that it names by ${identifierType}, each with one entry, and for nobody else`, async () => {
      const cms: Buffer = buildEnveloped(identifierType);
      const cache: RecipientCache = {};
      const results: unknown[] = [];
      for (const recipient of [...addressees, stranger])
        results.push({
          keyId: (await decrypt(cms, recipient, cache)).keyId,
          entryCount: cache.list?.findEntries([recipient.decryption]).length,
        });
      assert.deepEqual(results, [
        ...addressees.map(({ name }) => ({ keyId: name, entryCount: 1 })),
        { keyId: null, entryCount: 0 },
      ]);
    });

  it('is decrypted if the sender computed the key identifier from the public key', async () => {
    const [user] = addressees as [CmsUser];
    const { spki, publicKey, extensions } = user.certificate;
    const keyBits = publicKey?.export({ type: 'pkcs1', format: 'der' }) ?? assert.fail();
    const outcomes: string[] = [];
    for (const [hash, hashed] of [
      ['sha1', spki],
      ['sha1', keyBits],
      ['sha256', keyBits],
      ['sha1', 'another key'],
    ] as const) {
      const cms = buildEnveloped('subject-key-id');
      const offset = cms.indexOf(extensions.subjectKeyId ?? assert.fail());
      createHash(hash).update(hashed).digest().copy(cms, offset, 0, 20);
      const cache: RecipientCache = {};
      // The second pass uses the list that the first one cached.
      for (const _ of [1, 2]) outcomes.push((await decrypt(cms, user, cache)).outcome);
    }
    // Two passes each for the three identifiers of this key, and for that of another key.
    assert.deepEqual(outcomes, [...Array(6).fill('opened'), 'no-key', 'no-key']);
  });

  it('fails as it would for each recipient alone if an entry is damaged', async () => {
    const intact = buildEnveloped('issuer-and-serial');
    let differingCount = 0;
    for (const { certificate } of addressees) {
      const cms = Buffer.from(intact);
      cms[cms.indexOf(certificate.serialOctets) - 2] = 0x04; // Not an INTEGER.
      const cache: RecipientCache = {};
      const outcomes = new Set<string>();
      for (const recipient of [...addressees, stranger, ...addressees]) {
        const report = await decrypt(cms, recipient, cache);
        assert.deepEqual(report, await decrypt(cms, recipient, {}));
        outcomes.add(report.outcome);
      }
      if (outcomes.size > 1) differingCount += 1;
    }
    assert.ok(differingCount > 0, 'some damaged entries change the result');
  });
});
