/** The projections of the gateway's keys and of partners' OpenPGP keys. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { KeyEvent, KeyOwner } from '#domain/pki/keys/key-record.ts';
import type { PartnerKeyEvent } from '#domain/pki/keys/partner-key.ts';
import { OwnKeysProjection } from '#projections/own-keys.ts';
import { PartnerKeysProjection } from '#projections/partner-keys.ts';
import { createMemoryTextStore } from '#projections/text-store.ts';
import { recordEvents, type TestEvent } from '#test/support/projections/history.ts';

const secret = { v: 1 } as unknown as Extract<KeyEvent, { type: 'KeyGenerated' }>['secret'];
const generatedEvent = (keyId: string, owner: KeyOwner): TestEvent => ({
  key: keyId,
  event: {
    type: 'KeyGenerated',
    keyId,
    technology: 'smime',
    usage: 'sign',
    owner,
    publicKey: 'MAA',
    secret,
    at: 10,
  },
});
const alice: KeyOwner = { kind: 'person', address: 'Alice@example.org' };

function ownKeysAfter(...testEvents: TestEvent[]): OwnKeysProjection {
  const projection = new OwnKeysProjection();
  for (const event of recordEvents(...testEvents)) projection.apply(event);
  return projection;
}

describe("the gateway's keys", () => {
  it('are found by ID and by owner, in order', () => {
    const projection = ownKeysAfter(generatedEvent('k2', alice), generatedEvent('k1', alice));
    assert.deepEqual(
      projection.listByAddress('alice@EXAMPLE.org').map((k) => k.facts.keyId),
      ['k2', 'k1'],
    );
    assert.equal(projection.get('k1')?.status, 'active');
    assert.equal(projection.get('k3'), null);
  });
  it('are not listed by address if they belong to a CA', () => {
    const projection = ownKeysAfter(generatedEvent('k1', { kind: 'authority', id: 'internal' }));
    assert.deepEqual(projection.listByAddress('internal'), []);
    assert.equal([...projection.all()].length, 1);
  });
  it('stay when they are retired or revoked, because they still decrypt old mail', () => {
    const projection = ownKeysAfter(
      generatedEvent('k1', alice),
      generatedEvent('k2', alice),
      { key: 'k1', event: { type: 'KeyRetired', at: 20 } },
      { key: 'k2', event: { type: 'KeyRevoked', reason: 'compromised', at: 30 } },
    );
    assert.deepEqual(
      projection.listByAddress('alice@example.org').map((k) => k.status),
      ['retired', 'revoked'],
    );
  });
});

const partnerKey = (
  type: 'PartnerKeyImported' | 'PartnerKeyUpdated',
  fingerprint: string,
  addresses: string[],
): TestEvent => {
  const facts = {
    publicKey: 'mQ',
    addresses,
    userIds: addresses,
    createdAt: 1,
    expiresAt: null,
    usages: ['encrypt'] as const,
  };
  const event: PartnerKeyEvent =
    type === 'PartnerKeyImported'
      ? { type, fingerprint, origin: 'mail', ...facts, at: 10 }
      : { type, origin: 'operator', ...facts, at: 20 };
  return { openpgp: fingerprint, event };
};

function partnerKeysAfter(...testEvents: TestEvent[]): PartnerKeysProjection {
  const projection = new PartnerKeysProjection(createMemoryTextStore());
  for (const event of recordEvents(...testEvents)) projection.apply(event);
  return projection;
}

describe("partners' OpenPGP keys", () => {
  it('are found by fingerprint and address, and start as untrusted if they arrived by mail', () => {
    const projection = partnerKeysAfter(partnerKey('PartnerKeyImported', 'f1', ['Bob@partner.example']));
    assert.equal(projection.get('f1')?.status, 'untrusted');
    assert.equal(projection.listByAddress('bob@partner.example')[0]?.fingerprint, 'f1');
    assert.equal(projection.get('f1')?.importedAtMs, 10);
  });
  it('are all listed in order of arrival if several have the same address', () => {
    const projection = partnerKeysAfter(
      partnerKey('PartnerKeyImported', 'f2', ['bob@partner.example']),
      partnerKey('PartnerKeyImported', 'f1', ['bob@partner.example']),
    );
    assert.deepEqual(
      projection.listByAddress('bob@partner.example').map((k) => k.fingerprint),
      ['f2', 'f1'],
    );
  });
  it('are found only by their new addresses after an update', () => {
    const projection = partnerKeysAfter(
      partnerKey('PartnerKeyImported', 'f1', ['bob@partner.example', 'old@partner.example']),
      partnerKey('PartnerKeyUpdated', 'f1', ['bob@partner.example', 'new@partner.example']),
    );
    assert.deepEqual(projection.listByAddress('old@partner.example'), []);
    assert.equal(projection.listByAddress('new@partner.example').length, 1);
    assert.equal(projection.listByAddress('bob@partner.example').length, 1);
    assert.equal(projection.get('f1')?.firstPosition, 1n);
  });
  it('are trusted, distrusted and revoked by their events', () => {
    const history: TestEvent[] = [partnerKey('PartnerKeyImported', 'f1', ['bob@partner.example'])];
    const statusAfter = (event: PartnerKeyEvent): string | undefined => {
      history.push({ openpgp: 'f1', event });
      return partnerKeysAfter(...history).get('f1')?.status;
    };
    assert.equal(statusAfter({ type: 'PartnerKeyTrusted', at: 20 }), 'trusted');
    assert.equal(statusAfter({ type: 'PartnerKeyDistrusted', at: 30 }), 'distrusted');
    assert.equal(statusAfter({ type: 'PartnerKeyRevoked', at: 40 }), 'revoked');
  });
});
