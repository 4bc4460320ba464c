/**
 * Which keys the public can get, with the real event log.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { generateKey, revokeKey } from 'openpgp';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import { userDecider, userStream } from '#domain/users/user.ts';
import { wkdName } from '#node/formats/crypto/openpgp/wkd-name.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { toPublishedKey } from '#node/partners/key-server/backend/key-excerpt.ts';
import { revokeCertificate } from '#node/pki/ca/revoke-certificate.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import {
  ALICE,
  BERT,
  type PublishedUsers,
  publishedUsers,
} from '#test/support/node/partners/key-server/published-users.ts';
import { meta } from '#test/support/node/pki/ca/scratch-gateway.ts';

const YEAR_MS = 365 * 86_400_000;
let users: PublishedUsers;
let nowMs = Date.now();
before(async () => {
  users = await publishedUsers(() => nowMs);
});
after(() => users?.gateway.stop());

const findByAddress = (address: string) => users.keys.findByAddress({ address });
const metaNow = () => meta({ atMs: nowMs });

describe('published keys', () => {
  it('are those that external users encrypt to, and those that the user signs with', async () => {
    const alice = (await findByAddress('Alice@Example.org')) ?? assert.fail();
    assert.equal(alice.address, ALICE);
    assert.equal(alice.name, 'Alice Adams');
    const { smime } = users.models.users.findEnrolled(ALICE) ?? assert.fail();
    const sha256 = alice.certificates.map(({ der }) => readCertificate(der).sha256);
    assert.deepEqual(sha256, [smime?.encryption.certificate, smime?.signature.certificate]);
    assert.deepEqual(alice.openPgp?.userIds, ['Alice Adams <alice@example.org>']);
    const bert = (await findByAddress(BERT)) ?? assert.fail();
    assert.equal(bert.certificates.length, 2);
    assert.equal(bert.openPgp, null);
  });

  it('are found by the name in a Web Key Directory, and by each fingerprint and key id', async () => {
    const alice = (await findByAddress(ALICE))?.openPgp ?? assert.fail();
    const byWebKeyName = await users.keys.findByWebKeyName({ domain: 'Example.org', name: wkdName('alice') });
    assert.deepEqual(byWebKeyName?.openPgp, alice);
    assert.equal(
      await users.keys.findByWebKeyName({ domain: 'other.example', name: wkdName('alice') }),
      null,
    );
    assert.equal(alice.fingerprints.length, 2);
    for (const id of alice.fingerprints.flatMap((fingerprint) => [fingerprint, fingerprint.slice(-16)]))
      assert.deepEqual(await users.keys.findByKeyId({ id }), alice);
    const other = `0${alice.fingerprints[0]?.slice(1)}`;
    assert.equal(
      await users.keys.findByKeyId({ id: other === alice.fingerprints[0] ? `1${other.slice(1)}` : other }),
      null,
    );
  });

  it('are not found for external users, other spellings, or a mail domain that is not ours', async () => {
    for (const address of [
      'no@example.org',
      'alice',
      'alice@',
      '*@example.org',
      'alice+x@example.org',
      ' ',
      `${ALICE},${BERT}`,
    ])
      assert.equal(await findByAddress(address), null, address);
    assert.equal(await users.keys.isPublished({ domain: 'example.org' }), true);
    assert.equal(await users.keys.isPublished({ domain: 'other.example' }), false);
    assert.equal(await users.keys.isPublished({ domain: '' }), false);
  });

  it("get the branding of the mail domain that the page's host name belongs to", async () => {
    const readBranding = (host: string) => users.keys.branding({ host, language: 'de' });
    assert.equal((await readBranding('Keys.Example.org'))?.organisation, 'example.org');
    for (const host of ['127.0.0.1', 'example.net', 'org', ''])
      assert.equal(await readBranding(host), null, host);
  });

  it('list only the addresses that are published with the key', async () => {
    const userIDs = [{ name: 'Alice', email: ALICE }, { email: 'alice@home.example' }, { name: 'Alice' }];
    const { publicKey } = await generateKey({ userIDs, format: 'object' });
    const keyBytes = publicKey.write();
    const excerpt = toPublishedKey(keyBytes, null, (address) => address === ALICE) ?? assert.fail();
    assert.deepEqual(excerpt.userIds, ['Alice <alice@example.org>']);
    assert.ok(!Buffer.from(excerpt.publicKey).includes('home.example'));
    assert.equal(excerpt.fingerprints[0], publicKey.getFingerprint());
    assert.equal(
      toPublishedKey(keyBytes, null, () => false),
      null,
    );
  });

  it('are returned after revocation only by key ID, and only if the key carries its revocation', async () => {
    const userIDs = [{ email: 'dora@example.org' }];
    const generated = await generateKey({ userIDs, format: 'object' });
    const { revocationCertificate } = generated;
    const { publicKey: revoked } = await revokeKey({
      key: generated.publicKey,
      revocationCertificate,
      format: 'object',
    });
    const secret = { v: 1, subject: 'import/x', nonce: '', ciphertext: '' } as const;
    const fingerprint = revoked.getFingerprint();
    for (const [keyId, key] of [
      ['without-revocation', generated.publicKey],
      ['with-revocation', revoked],
    ] as const) {
      const owner = { kind: 'person', address: 'dora@example.org' } as const;
      const facts = { keyId, technology: 'openpgp', usage: 'both', owner, fingerprint, secret } as const;
      const publicKey = toBase64Url(key.write());
      const { ledger } = users.gateway.ports;
      const record = {
        type: 'RecordImportedKey',
        ...facts,
        publicKey,
        origin: 'openpgp',
        at: nowMs,
      } as const;
      await execute(ledger, keyRecordDecider, keyStream(keyId), record, metaNow());
      const revoke = { type: 'RevokeKey', reason: 'compromised', at: nowMs } as const;
      await execute(ledger, keyRecordDecider, keyStream(keyId), revoke, metaNow());
      await users.update();
      assert.equal(
        (await users.keys.findByKeyId({ id: fingerprint }))?.revoked,
        keyId === 'with-revocation' ? true : undefined,
      );
    }
    assert.equal(await findByAddress('dora@example.org'), null);
  });

  it('exclude domains whose keys an operator has not published', async () => {
    const { ledger } = users.gateway.ports;
    const { fingerprints } = (await findByAddress(ALICE))?.openPgp ?? assert.fail();
    for (const published of [false, true]) {
      const command = { type: 'SetKeyPublication', published, at: nowMs } as const;
      await execute(ledger, mailDomainDecider, mailDomainStream('example.org'), command, metaNow());
      await users.update();
      const found = [await findByAddress(ALICE), await users.keys.findByKeyId({ id: fingerprints[0] ?? '' })];
      assert.deepEqual(found.map(Boolean), [published, published]);
      assert.equal(await users.keys.isPublished({ domain: 'example.org' }), published);
    }
  });

  it('expire with the certificate and with the key', async () => {
    nowMs += 3 * YEAR_MS;
    assert.equal(await findByAddress(ALICE), null);
    nowMs -= 3 * YEAR_MS;
  });

  it('disappear when a certificate is revoked or a user has left', async () => {
    const { smime } = users.models.users.findEnrolled(BERT) ?? assert.fail();
    await revokeCertificate(
      users.gateway.ports,
      smime?.encryption.certificate ?? '',
      'keyCompromise',
      metaNow(),
    );
    const { ledger } = users.gateway.ports;
    const removeUser = { type: 'RemoveUser', at: nowMs } as const;
    await execute(ledger, userDecider, userStream(ALICE), removeUser, metaNow());
    const { fingerprints } = (await findByAddress(ALICE))?.openPgp ?? assert.fail();
    await users.update();
    assert.equal(await findByAddress(BERT), null);
    assert.equal(await findByAddress(ALICE), null);
    assert.equal(await users.keys.findByKeyId({ id: fingerprints[0] ?? '' }), null);
  });
});
