/** An encrypted message for several users is decrypted once for those who share keys, and never with another user's keys. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { generateKey } from 'openpgp';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import type { ClassifiedMail } from '#domain/mail/stages.ts';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import { createEnvelope } from '#node/formats/crypto/cms/envelope.ts';
import type { UnwrapPort } from '#node/formats/crypto/cms/recipient-match.ts';
import { encryptOpenPgp } from '#node/formats/crypto/openpgp/encrypt.ts';
import { scanPackets } from '#node/formats/crypto/openpgp/packets.ts';
import { parseContent } from '#node/mail/pipeline/content/content.ts';
import type { FactsResponse } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { decryptMessage } from '#node/mail/pipeline/decrypt/decrypt.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { decryptSessionKey } from '#node/pki/keys/process/openpgp-session.ts';
import { chunkedContent, MAIL } from '#test/support/node/formats/crypto/cms/messages.ts';
import { type CmsUser, CmsUsers } from '#test/support/node/formats/crypto/cms/users.ts';
import { buildMessage, pgpEncrypted, pkcs7 } from './decryption-stage.ts';

const users = new CmsUsers();

const withCertificates = (own: readonly CmsUser[]): object => ({
  decryptOpenPgp: [],
  decryptCertificates: own.map(({ name, certificate }) => ({ keyId: name, certificate: certificate.der })),
});

/**
 * `decryptedFor`: the indexes of the recipients who get plaintext.
 * `readCount`: how often the last line of the encrypted part was read.
 */
async function decryptFor(
  part: string,
  keysOfEach: readonly object[],
  keys: Partial<KeysPort>,
): Promise<{ decryptedFor: number[]; readCount: number }> {
  const octets = toOctets(Buffer.from(buildMessage(part)));
  const watchedOffset = octets.sizeBytes - 20;
  let readCount = 0;
  const countingOctets: Octets = {
    sizeBytes: octets.sizeBytes,
    slice: (start, end) => octets.slice(start, end),
    *chunks(start = 0, end = octets.sizeBytes) {
      if (start <= watchedOffset && watchedOffset < end) readCount += 1;
      yield* octets.chunks(start, end);
    },
  };
  const message = {
    ...parseContent(countingOctets),
    header: { session: { receivedAtMs: 0 }, envelope: { body: '7BIT' } },
    facts: { zone: 'outside' },
    from: null,
  };
  const recipients = keysOfEach.map((own, n) => ({
    address: `person-${n}@example.org`,
    isInternal: true,
    ...own,
  }));
  const { versions } = await decryptMessage(
    message as unknown as ClassifiedMail,
    { recipients } as unknown as FactsResponse,
    () => ({}),
    { settings: { layout: { scratch: users.folder } }, keys } as unknown as PipelinePorts,
  );
  assert.equal(versions.size, recipients.length);
  const decryptedFor = [...versions.values()].flatMap(({ isUnwrapped }, n) => (isUnwrapped ? [n] : []));
  return { decryptedFor, readCount };
}

describe('a message that is encrypted to a domain key', () => {
  it('is decrypted once for all who have that key, and stays encrypted for the others', async () => {
    const domain = users.person('p-256');
    const other = users.person('x25519');
    const recipient = {
      certificate: domain.certificate,
      transport: 'rsa-pkcs1',
      identifierType: 'issuer-and-serial',
    } as const;
    const cms = toBuffer(
      createEnvelope(chunkedContent(MAIL), { recipients: [recipient], algorithm: 'aes-256-gcm' }),
    );
    // The keys of each of six recipients.
    const recipients = [[domain], [], [other], [domain], [], [domain]].map(withCertificates);
    let keyOperations = 0;
    const deriveSharedSecret: UnwrapPort['deriveSharedSecret'] = (request) => {
      keyOperations += 1;
      return users.port.deriveSharedSecret(request);
    };
    const { decryptedFor } = await decryptFor(pkcs7(cms), recipients, { deriveSharedSecret });
    assert.deepEqual(decryptedFor, [0, 3, 5], 'the recipients with the domain key');
    assert.equal(keyOperations, 1);
  });
});

describe('a message that is encrypted to each user', () => {
  it('is read no more often for four S/MIME users than for two, and stays encrypted for a user whose key yields a wrong content key', async () => {
    const named = (['p-256', 'x25519', 'rsa-2048', 'p-384'] as const).map((kind) => users.person(kind));
    const entries = named.map(
      ({ certificate }) =>
        ({ certificate, transport: 'rsa-pkcs1', identifierType: 'issuer-and-serial' }) as const,
    );
    const part = pkcs7(
      toBuffer(createEnvelope(chunkedContent(MAIL), { recipients: entries, algorithm: 'aes-256-gcm' })),
    );
    const recipients = named.map((user) => withCertificates([user]));
    const keys: UnwrapPort = {
      ...users.port,
      unwrapRsa: async ({ lengthBytes }) => Buffer.alloc(lengthBytes),
    };
    const result = await decryptFor(part, recipients, keys);
    assert.deepEqual(result.decryptedFor, [0, 1, 3], 'all but the RSA user');
    assert.equal(result.readCount, (await decryptFor(part, recipients.slice(0, 2), keys)).readCount);
  });

  it('is read no more often for four OpenPGP users than for two, and each key is tried only on its own entry and on hidden ones', async () => {
    const generatedKeys = await Promise.all(
      [0, 1, 2, 3].map((n) => generateKey({ userIDs: [{ email: `${n}@example.org` }], format: 'object' })),
    );
    const own = generatedKeys.map(({ publicKey }, n) => ({ keyId: `${n}`, publicKey: publicKey.write() }));
    const named = own.slice(0, 3).map(({ publicKey }, n) => ({ publicKey, hidden: n === 2 }));
    const { message } = await encryptOpenPgp({
      content: MAIL,
      recipients: named,
      signer: null,
      atMs: Date.now(),
    });
    const part = pgpEncrypted(Buffer.from(message));
    const recipients = own.map((key) => ({ decryptCertificates: [], decryptOpenPgp: [key] }));
    const entries: number[] = [];
    const openPgpSessionKey: KeysPort['openPgpSessionKey'] = ({ keyId, pkesk }) => {
      entries.push([...scanPackets(pkesk)].length);
      return decryptSessionKey(generatedKeys[Number(keyId)]!.privateKey, pkesk);
    };
    const result = await decryptFor(part, recipients, { openPgpSessionKey });
    assert.deepEqual(result.decryptedFor, [0, 1, 2], 'all but the user without an entry');
    assert.deepEqual(entries, [2, 2, 1, 1]);
    assert.equal(
      result.readCount,
      (await decryptFor(part, recipients.slice(0, 2), { openPgpSessionKey })).readCount,
    );
  });
});
