/** The specifications of the gateway's private keys and of partners' OpenPGP keys. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { type KeyDetails, type KeyEvent, keyRecordDecider } from '#domain/pki/keys/key-record.ts';
import { isGeneratedInHsm, keyStorageSetting } from '#domain/pki/keys/key-storage-policy.ts';
import {
  type PartnerKeyDetails,
  type PartnerKeyEvent,
  partnerKeyDecider,
} from '#domain/pki/keys/partner-key.ts';
import { fromRecordedSecret, toRecordedSecret } from '#domain/pki/keys/sealed-secret.ts';
import { specification } from '#test/unit/domain/specification.ts';

const secret = toRecordedSecret({
  v: 1,
  subject: 'person/alice@example.org',
  nonce: new Uint8Array([1, 2]),
  ciphertext: new Uint8Array([255, 0]),
});

describe('a sealed secret', () => {
  it('round-trips through an event as text', () => {
    assert.deepEqual(secret, { v: 1, subject: 'person/alice@example.org', nonce: 'AQI', ciphertext: '_wA' });
    assert.deepEqual(fromRecordedSecret(secret).ciphertext, new Uint8Array([255, 0]));
  });
});

describe('a key record', () => {
  const { given } = specification(keyRecordDecider);
  const facts: KeyDetails = {
    keyId: 'k1',
    technology: 'smime',
    usage: 'sign',
    owner: { kind: 'person', address: 'alice@example.org' },
    publicKey: 'MAA',
    secret,
  };
  const generated: KeyEvent = { type: 'KeyGenerated', ...facts, at: 1 };
  const retired: KeyEvent = { type: 'KeyRetired', at: 2 };
  const revoked: KeyEvent = { type: 'KeyRevoked', reason: 'compromised', at: 3 };
  it('is created once for a generated key', () => {
    given()
      .when({ type: 'RecordGeneratedKey', ...facts, at: 1 })
      .records(generated);
    given(generated)
      .when({ type: 'RecordGeneratedKey', ...facts, at: 1 })
      .refuses('already-known');
  });
  it('is created once for an imported key', () => {
    const pgp = { ...facts, technology: 'openpgp' as const, fingerprint: 'ff' };
    given()
      .when({ type: 'RecordImportedKey', ...pgp, origin: 'openpgp', at: 1 })
      .records({ type: 'KeyImported', ...pgp, origin: 'openpgp', at: 1 });
    given(generated)
      .when({ type: 'RecordImportedKey', ...pgp, origin: 'openpgp', at: 1 })
      .refuses('already-known');
  });
  it('is retired once, and then has the status retired', () => {
    given(generated).when({ type: 'RetireKey', at: 2 }).records(retired);
    given(generated, retired).when({ type: 'RetireKey', at: 2 }).recordsNothing();
    assert.equal(given(generated, retired).state().status, 'retired');
  });
  it('stores the updated public key when a revocation supplies one', () => {
    const updated: KeyEvent = { type: 'KeyUpdated', publicKey: 'MAE', at: 3 };
    given(generated)
      .when({ type: 'RevokeKey', reason: 'compromised', publicKey: 'MAE', at: 3 })
      .records(updated, revoked);
    const after = given(generated, updated).state();
    assert.ok(after.status !== 'absent');
    assert.equal(after.facts.publicKey, 'MAE');
  });
  it("records the key's location if it was generated in an HSM", () => {
    const { secret: _, ...publicFacts } = facts;
    const inHsm = { ...publicFacts, resident: { 'gateway-1': 'pkcs11:token=a;id=%01' } };
    const generatedInHsm: KeyEvent = { type: 'KeyGenerated', ...inHsm, at: 1 };
    given()
      .when({ type: 'RecordGeneratedKey', ...inHsm, at: 1 })
      .records(generatedInHsm);
    assert.equal(encodeEvent(keyRecordDecider, generatedInHsm).schema, 2);
    assert.equal(encodeEvent(keyRecordDecider, generated).schema, 1);
    const handle = { gateway: 'gateway-2', uri: 'pkcs11:token=b;id=%01' };
    const added: KeyEvent = { type: 'KeyHandleAdded', ...handle, at: 2 };
    given(generatedInHsm)
      .when({ type: 'AddKeyHandle', ...handle, at: 2 })
      .records(added);
    given(generatedInHsm, added)
      .when({ type: 'AddKeyHandle', ...handle, at: 3 })
      .recordsNothing();
    const after = given(generatedInHsm, added).state();
    assert.ok(after.status !== 'absent');
    assert.deepEqual(after.facts.resident, {
      'gateway-1': 'pkcs11:token=a;id=%01',
      'gateway-2': 'pkcs11:token=b;id=%01',
    });
  });
  it('is revoked permanently', () => {
    given(generated, retired).when({ type: 'RevokeKey', reason: 'compromised', at: 3 }).records(revoked);
    given(generated, revoked).when({ type: 'RevokeKey', reason: 'superseded', at: 4 }).recordsNothing();
    given(generated, revoked).when({ type: 'RetireKey', at: 4 }).refuses('revoked');
    given().when({ type: 'RetireKey', at: 4 }).refuses('unknown');
  });
});

describe('the storage location for new keys', () => {
  const { given } = specification(keyStorageSetting);
  const recommended = { authorities: true, signing: true, decryption: false, dkim: false };
  it('is the event log by default, and can be changed to the HSM', () => {
    given()
      .when({ value: { authorities: false, signing: false, decryption: false, dkim: false }, at: 1 })
      .recordsNothing();
    given()
      .when({ value: recommended, at: 1 })
      .records({ type: 'KeyResidenceChosen', ...recommended, at: 1 });
  });
  it('is chosen by usage: a dual-use key counts as a decryption key, and a DKIM key has its own setting', () => {
    const user = { kind: 'person', address: 'alice@example.org' } as const;
    const inHsm = (['authority', 'sign', 'encrypt', 'both'] as const).filter((usage) =>
      isGeneratedInHsm(recommended, { usage, owner: user }),
    );
    assert.deepEqual(inHsm, ['authority', 'sign']);
    const owner = { kind: 'authority', id: 'dkim-example.org' } as const;
    assert.equal(isGeneratedInHsm(recommended, { usage: 'sign', owner }), false);
  });
});

describe("a partner's OpenPGP key", () => {
  const { given } = specification(partnerKeyDecider);
  const facts: PartnerKeyDetails = {
    publicKey: 'AAAA',
    addresses: ['bob@partner.example'],
    userIds: ['Bob <bob@partner.example>'],
    createdAt: 0,
    expiresAt: 100,
    usages: ['sign', 'encrypt'],
  };
  const importFromMessage = {
    type: 'ImportPartnerKey',
    fingerprint: 'ff',
    origin: 'mail',
    ...facts,
    at: 5,
  } as const;
  const imported: PartnerKeyEvent = {
    type: 'PartnerKeyImported',
    fingerprint: 'ff',
    origin: 'mail',
    ...facts,
    at: 5,
  };
  const trusted: PartnerKeyEvent = { type: 'PartnerKeyTrusted', at: 6 };
  it('is not trusted if it arrived by email', () => {
    given().when(importFromMessage).records(imported);
    assert.equal(given(imported).state().status, 'untrusted');
  });
  it('is trusted if an operator imports it', () => {
    assert.equal(given({ ...imported, origin: 'operator' }).state().status, 'trusted');
  });
  it('is trusted by an operator until it expires', () => {
    given(imported).when({ type: 'TrustPartnerKey', at: 6 }).records(trusted);
    given(imported, trusted).when({ type: 'TrustPartnerKey', at: 6 }).recordsNothing();
    given(imported).when({ type: 'TrustPartnerKey', at: 100 }).refuses('expired');
  });
  it('is not replaced by an expired copy, which old clients keep sending', () => {
    const old = { ...facts, publicKey: 'OLD' };
    const older = { ...facts, publicKey: 'OLDER', expiresAt: 50 };
    const longLived = { ...imported, publicKey: 'LONG', expiresAt: 300 };
    for (const copy of [old, older])
      given(longLived, trusted)
        .when({ ...importFromMessage, ...copy, at: 150 })
        .recordsNothing();
    given(imported, trusted)
      .when({ ...importFromMessage, ...older, at: 150 })
      .recordsNothing();
  });
  it('stays trusted when it is updated', () => {
    const extended = { ...facts, publicKey: 'BBBB', expiresAt: 200 };
    const updated: PartnerKeyEvent = { type: 'PartnerKeyUpdated', origin: 'mail', ...extended, at: 5 };
    given(imported, trusted)
      .when({ ...importFromMessage, ...extended })
      .records(updated);
    given(imported).when(importFromMessage).recordsNothing();
    assert.equal(given(imported, trusted, updated).state().status, 'trusted');
  });
  it("is revoked by a copy that carries its owner's revocation", () => {
    const withdrawn = { ...facts, publicKey: 'BBBB', usages: [], expiresAt: 4 };
    const revoked: PartnerKeyEvent = { type: 'PartnerKeyRevoked', at: 5 };
    const updated: PartnerKeyEvent = { type: 'PartnerKeyUpdated', origin: 'mail', ...withdrawn, at: 5 };
    given(imported, trusted)
      .when({ ...importFromMessage, ...withdrawn, revoked: true })
      .records(updated, revoked);
    given()
      .when({ ...importFromMessage, origin: 'operator', revoked: true })
      .records({ ...imported, origin: 'operator' }, revoked);
  });
  it('does not gain an additional address from an outside copy', () => {
    const withExtraAddress = {
      ...facts,
      publicKey: 'CCCC',
      addresses: ['bob@partner.example', 'ceo@partner.example'],
    };
    given(imported)
      .when({ ...importFromMessage, ...withExtraAddress })
      .refuses('address-change-needs-operator');
    given(imported)
      .when({ ...importFromMessage, ...withExtraAddress, origin: 'operator' })
      .records({ type: 'PartnerKeyUpdated', origin: 'operator', ...withExtraAddress, at: 5 });
  });
  it('without an address is accepted from an operator, but not from a message', () => {
    const withoutAddress = { ...facts, addresses: [] };
    given()
      .when({ ...importFromMessage, ...withoutAddress })
      .refuses('no-address');
    given()
      .when({ ...importFromMessage, ...withoutAddress, origin: 'operator' })
      .records({ ...imported, ...withoutAddress, origin: 'operator' });
  });
  it('can be distrusted, or revoked permanently', () => {
    const distrusted: PartnerKeyEvent = { type: 'PartnerKeyDistrusted', at: 7 };
    const revoked: PartnerKeyEvent = { type: 'PartnerKeyRevoked', at: 8 };
    given(imported).when({ type: 'DistrustPartnerKey', at: 7 }).records(distrusted);
    given(imported, distrusted).when({ type: 'DistrustPartnerKey', at: 7 }).recordsNothing();
    given(imported, distrusted).when({ type: 'RevokePartnerKey', at: 8 }).records(revoked);
    given(imported, revoked).when({ type: 'RevokePartnerKey', at: 9 }).recordsNothing();
    given(imported, revoked).when({ type: 'TrustPartnerKey', at: 9 }).refuses('revoked');
    given(imported, revoked).when(importFromMessage).refuses('revoked');
    given().when({ type: 'RevokePartnerKey', at: 9 }).refuses('unknown');
  });
});
