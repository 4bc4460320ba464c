import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { entitledKeys } from '#node/mail/protect/requests/entitled-keys.ts';
import type { Deliveries } from '#node/storage/trace/deliveries.ts';
import type { ReadModels } from '#projections/read-models.ts';

const [anna, maidenName, carol] = ['anna@example.org', 'anna.old@example.org', 'carol@example.org'];
const DOMAIN = 'domain-confidentiality-authority@example.org';
const CAROL_JOINED_MS = 100;

const KEYS = Object.entries({
  anna: [anna, 1],
  maiden: [maidenName, 1],
  predecessor: [carol, 1],
  carol: [carol, 200],
  domain: [DOMAIN, 1],
} as const).map(([keyId, [address, since]]) => ({
  status: 'retired',
  since,
  facts: { keyId, technology: 'openpgp', publicKey: '', owner: { kind: 'person', address } },
}));

/** Anna has changed her name, and Carol has the address of someone who left. */
const models = {
  ownKeys: {
    get: (keyId: string) => KEYS.find(({ facts }) => facts.keyId === keyId),
    ofAddress: (address: string) => KEYS.filter(({ facts }) => facts.owner.address === address),
  },
  certificates: { withAddress: () => [] },
  reach: {
    keysFor: () => [],
    namesOf: (address: string) => [...new Set([address, address.replace(/\+\w+/, '')])],
  },
  people: { organisationOf: () => 'first', person: () => null },
  directory: {
    addressesOf: (address: string) => [address],
    addressesOfAccount: (address: string) =>
      address.startsWith('anna') ? { present: [anna], former: [maidenName] } : { present: [], former: [] },
    takenAtMs: (address: string) => (address === carol ? CAROL_JOINED_MS : 0),
  },
} as unknown as ReadModels;

async function keysOf(
  address: string,
  deliveries: Deliveries['deliveries'] = [],
  isComplete = true,
): Promise<string> {
  const findDeliveries = async (): Promise<Deliveries> => ({ deliveries, isComplete });
  const { decryptOpenPgp, isUnconfirmed } = await entitledKeys(
    { models, findDeliveries },
    { address, ciphertext: '' },
  );
  return [...decryptOpenPgp.map(({ keyId }) => keyId).sort(), ...(isUnconfirmed ? ['?'] : [])].join(' ');
}

describe('the keys for an old message', () => {
  it('include those of a former address, which in turn stands only for itself', async () => {
    assert.equal(await keysOf(anna), 'anna maiden');
    assert.equal(await keysOf(maidenName), 'maiden');
  });

  it("exclude the keys and deliveries of an address's previous owner", async () => {
    assert.equal(await keysOf(carol, [{ recipient: carol, atMs: CAROL_JOINED_MS - 1 }]), 'carol');
    assert.equal(await keysOf(carol, [{ recipient: carol, atMs: CAROL_JOINED_MS }]), 'carol domain');
  });

  it("include the domain key only after a delivery to one of the user's addresses", async () => {
    for (const recipient of ['anna+lab@example.org', maidenName])
      assert.equal(await keysOf(anna, [{ recipient, atMs: 1 }]), 'anna domain maiden');
    assert.equal(await keysOf(anna, [{ recipient: carol, atMs: 1 }]), 'anna maiden');
    assert.equal(await keysOf(anna, [], false), 'anna maiden ?');
  });

  it("are none for the domain key's own address", async () => {
    assert.equal(await keysOf(DOMAIN), '');
  });
});
