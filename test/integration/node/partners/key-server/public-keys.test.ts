/**
 * Which keys the public can get, with the real log.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { generateKey, revokeKey } from 'openpgp';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import { personDecider, personStream } from '#domain/users/person.ts';
import { wkdName } from '#node/formats/crypto/openpgp/wkd-name.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { excerptOf } from '#node/partners/key-server/backend/key-excerpt.ts';
import { revokeCertificate } from '#node/pki/ca/revoke-certificate.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import {
  ALICE,
  BERT,
  type PublishedPeople,
  publishedPeople,
} from '../../../../support/node/partners/key-server/published-people.ts';
import { meta } from '../../../../support/node/pki/ca/scratch-gateway.ts';

const YEAR_MS = 365 * 86_400_000;
let people: PublishedPeople;
let nowMs = Date.now();
before(async () => {
  people = await publishedPeople(() => nowMs);
});
after(() => people?.gateway.stop());

const get = (address: string) => people.keys.ofAddress({ address });
const now = () => meta({ atMs: nowMs });

describe('published keys', () => {
  it('are those that external users encrypt to, and those that the user signs with', async () => {
    const alice = (await get('Alice@Example.org')) ?? assert.fail();
    assert.deepEqual([alice.address, alice.name], [ALICE, 'Alice Adams']);
    const { smime } = people.models.people.person(ALICE) ?? assert.fail();
    const sha256 = alice.certificates.map(({ der }) => readCertificate(der).sha256);
    assert.deepEqual(sha256, [smime?.encryption.certificate, smime?.signature.certificate]);
    assert.deepEqual(alice.openPgp?.userIds, ['Alice Adams <alice@example.org>']);
    const bert = (await get(BERT)) ?? assert.fail();
    assert.deepEqual([bert.certificates.length, bert.openPgp], [2, null]);
  });

  it('are found by the name in a Web Key Directory, and by each fingerprint and key id', async () => {
    const alice = (await get(ALICE))?.openPgp ?? assert.fail();
    const named = await people.keys.ofWebKeyName({ domain: 'Example.org', name: wkdName('alice') });
    assert.deepEqual(named?.openPgp, alice);
    assert.equal(await people.keys.ofWebKeyName({ domain: 'other.example', name: wkdName('alice') }), null);
    assert.equal(alice.fingerprints.length, 2);
    for (const id of alice.fingerprints.flatMap((whole) => [whole, whole.slice(-16)]))
      assert.deepEqual(await people.keys.ofKey({ id }), alice);
    const other = `0${alice.fingerprints[0]?.slice(1)}`;
    assert.equal(
      await people.keys.ofKey({ id: other === alice.fingerprints[0] ? `1${other.slice(1)}` : other }),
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
      assert.equal(await get(address), null, address);
    assert.deepEqual(
      await Promise.all(
        ['example.org', 'other.example', ''].map((domain) => people.keys.isPublished({ domain })),
      ),
      [true, false, false],
    );
  });

  it('appear on a page with the branding of the company whose host name it has', async () => {
    const lookAt = (host: string) => people.keys.branding({ host, language: 'de' });
    assert.equal((await lookAt('Keys.Example.org'))?.organisation, 'example.org');
    for (const host of ['127.0.0.1', 'example.net', 'org', '']) assert.equal(await lookAt(host), null, host);
  });

  it('list only the addresses that are published with the key', async () => {
    const userIDs = [{ name: 'Alice', email: ALICE }, { email: 'alice@home.example' }, { name: 'Alice' }];
    const { publicKey } = await generateKey({ userIDs, format: 'object' });
    const whole = publicKey.write();
    const excerpt = excerptOf(whole, null, (address) => address === ALICE) ?? assert.fail();
    assert.deepEqual(excerpt.userIds, ['Alice <alice@example.org>']);
    assert.ok(!Buffer.from(excerpt.publicKey).includes('home.example'));
    assert.deepEqual(excerpt.fingerprints[0], publicKey.getFingerprint());
    assert.equal(
      excerptOf(whole, null, () => false),
      null,
    );
  });

  it('that are revoked are returned on a request for that exact key, if the key carries its revocation', async () => {
    const userIDs = [{ email: 'dora@example.org' }];
    const made = await generateKey({ userIDs, format: 'object' });
    const { revocationCertificate } = made;
    const { publicKey: revoked } = await revokeKey({
      key: made.publicKey,
      revocationCertificate,
      format: 'object',
    });
    const secret = { v: 1, subject: 'import/x', nonce: '', ciphertext: '' } as const;
    const fingerprint = revoked.getFingerprint();
    for (const [keyId, key] of [
      ['silent', made.publicKey],
      ['told', revoked],
    ] as const) {
      const owner = { kind: 'person', address: 'dora@example.org' } as const;
      const facts = { keyId, technology: 'openpgp', usage: 'both', owner, fingerprint, secret } as const;
      const publicKey = toBase64Url(key.write());
      const { ledger } = people.gateway.ports;
      const record = {
        type: 'RecordImportedKey',
        ...facts,
        publicKey,
        origin: 'openpgp',
        at: nowMs,
      } as const;
      await execute(ledger, keyRecordDecider, keyStream(keyId), record, now());
      const revoke = { type: 'RevokeKey', reason: 'compromised', at: nowMs } as const;
      await execute(ledger, keyRecordDecider, keyStream(keyId), revoke, now());
      await people.update();
      assert.equal(
        (await people.keys.ofKey({ id: fingerprint }))?.revoked,
        keyId === 'told' ? true : undefined,
      );
    }
    assert.equal(await get('dora@example.org'), null);
  });

  it('exclude domains whose keys an operator has not published', async () => {
    const { ledger } = people.gateway.ports;
    const { fingerprints } = (await get(ALICE))?.openPgp ?? assert.fail();
    for (const published of [false, true]) {
      const command = { type: 'ChoosePublication', published, at: nowMs } as const;
      await execute(ledger, mailDomainDecider, mailDomainStream('example.org'), command, now());
      await people.update();
      const found = [await get(ALICE), await people.keys.ofKey({ id: fingerprints[0] ?? '' })];
      assert.deepEqual(found.map(Boolean), [published, published]);
      assert.equal(await people.keys.isPublished({ domain: 'example.org' }), published);
    }
  });

  it('expire with the certificate and with the key', async () => {
    nowMs += 3 * YEAR_MS;
    assert.equal(await get(ALICE), null);
    nowMs -= 3 * YEAR_MS;
  });

  it('disappear when a certificate is revoked or a user has left', async () => {
    const { smime } = people.models.people.person(BERT) ?? assert.fail();
    await revokeCertificate(
      people.gateway.ports,
      smime?.encryption.certificate ?? '',
      'keyCompromise',
      now(),
    );
    const { ledger } = people.gateway.ports;
    const leave = { type: 'RemovePerson', at: nowMs } as const;
    await execute(ledger, personDecider, personStream(ALICE), leave, now());
    const { fingerprints = [] } = (await get(ALICE))?.openPgp ?? {};
    await people.update();
    assert.deepEqual([await get(BERT), await get(ALICE)], [null, null]);
    assert.equal(await people.keys.ofKey({ id: fingerprints[0] ?? '' }), null);
  });
});
