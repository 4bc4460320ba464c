/** The keys with which a recipient may decrypt an old message. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { idKey } from '#domain/users/aliases.ts';
import { packEntries } from '#domain/users/packed-entries.ts';
import { userListDecider } from '#domain/users/user-list.ts';
import { findEntitledKeys } from '#node/mail/pipeline/requests/entitled-keys.ts';
import { findAliasOwner, userAddressVariants } from '#node/pki/keyring/user-names.ts';
import type { Deliveries } from '#node/storage/trace/deliveries.ts';
import { DirectoryProjection } from '#projections/directory.ts';
import type { ReadModels } from '#projections/read-models.ts';

const anna = 'anna@example.org';
const maidenName = 'anna.old@example.org';
const carol = 'carol@example.org';
const annaMaria = 'anna-maria@example.org';
const renamed = 'carol.first@example.org';
const dora = 'dora@example.org';
const eve = 'eve@example.org';
const readded = 'hugo@example.org';
const DOMAIN_KEY_ADDRESS = 'domain-confidentiality-authority@example.org';
const CAROL_JOINED_MS = 100;
const READDED_MS = 150;

const KEYS = Object.entries({
  anna: [anna, 1],
  maiden: [maidenName, 1],
  predecessor: [carol, 1],
  carol: [carol, 200],
  dora: [dora, 200],
  leaver: [readded, 1],
  hugo: [readded, 200],
  domain: [DOMAIN_KEY_ADDRESS, 1],
} as const).map(([keyId, [address, since]]) => ({
  status: 'retired',
  since,
  facts: { keyId, technology: 'openpgp', publicKey: '', owner: { kind: 'person', address } },
}));

/** Users who are in no directory. */
const ENROLLED: Record<string, { byOperator: boolean }> = {
  'anna-lena@example.org': { byOperator: false },
  'ben+lab@plus.example': { byOperator: false },
  'ben+jerry@plus.example': { byOperator: true },
  'desk@example.org': { byOperator: true },
};

const directory = new DirectoryProjection();

/** Applies what a connected directory lists: the addresses of each account, the primary one first. */
function synchronise(at: number, accounts: Record<string, string[]>, removed: string[] = []): void {
  const set = Object.entries(accounts).map(([id, [name = '', ...aliases]]) => ({
    name,
    also: [...aliases, idKey(id)],
    attributes: {},
    groups: [],
  }));
  const change = {
    list: 'staff',
    kind: 'people',
    directory: 'ldap',
    gone: removed,
    size: set.length,
    at,
  } as const;
  const event = encodeEvent(userListDecider, {
    type: 'PeopleListImported',
    ...change,
    ...packEntries(set, Infinity)[0]!,
  });
  const meta = { position: BigInt(at), version: at, atMs: at, actor: 'cli', reason: '' };
  directory.apply({ ...event, ...meta, stream: 'people-list/staff' });
}
synchronise(1, { anna: [maidenName], first: [carol], maria: [annaMaria], dora: [dora], eve: [eve] });
synchronise(CAROL_JOINED_MS, { anna: [anna], first: [renamed], second: [carol], eve: [eve, dora] }, [
  maidenName,
]);
synchronise(200, {
  fred: [
    'fred@example.org',
    'info@example.org',
    'team@example.org',
    'desk@example.org',
    'fred@second.example',
  ],
  gail: ['gail@example.org', 'team@example.org'],
});

/** Anna has changed her name. Carol has the former address of a renamed colleague, who kept the old key. */
const models = {
  ownKeys: {
    get: (keyId: string) => KEYS.find(({ facts }) => facts.keyId === keyId),
    findByFingerprint: (fingerprint: string) => KEYS.find(({ facts }) => facts.keyId === fingerprint),
    listByAddress: (address: string) => KEYS.filter(({ facts }) => facts.owner.address === address),
  },
  certificates: { listAllByAddress: () => [] },
  keyAssignments: {
    get: (domain: string) => ({ mark: domain === 'example.org' ? '-' : '+' }),
    listAssignedKeys: (address: string) => (address === renamed ? [{ key: 'openpgp/predecessor' }] : []),
    listAddressVariants: (address: string) => [...new Set([address, address.replace(/[+-]\w+/, '')])],
  },
  users: {
    findOrganisation: (address: string) => (address.endsWith('@second.example') ? 'second' : 'first'),
    findEnrolled: (address: string) => ENROLLED[address] ?? null,
    readdedAtMs: (address: string) => (address === readded ? READDED_MS : 0),
    removedAtMs: () => null,
    findRenamed: () => null,
    listRenamedTo: () => [],
  },
  directory,
} as unknown as ReadModels;

/** The sorted key IDs, followed by "unconfirmed" if the delivery history is incomplete. */
async function readKeys(
  address: string,
  deliveries: Deliveries['deliveries'] = [],
  isComplete = true,
): Promise<string> {
  const findDeliveries = async (): Promise<Deliveries> => ({ deliveries, isComplete });
  const { decryptOpenPgp, isUnconfirmed } = await findEntitledKeys(
    { models, findDeliveries },
    { address, ciphertext: '' },
  );
  return [...decryptOpenPgp.map(({ keyId }) => keyId).sort(), ...(isUnconfirmed ? ['unconfirmed'] : [])].join(
    ' ',
  );
}

describe('the keys for an old message', () => {
  it('include those of a former address, but the former address gets only its own', async () => {
    assert.equal(await readKeys(anna), 'anna maiden');
    assert.equal(await readKeys(maidenName), 'maiden');
  });

  it("exclude the keys and deliveries of an address's previous owner", async () => {
    assert.equal(await readKeys(carol, [{ recipient: carol, atMs: CAROL_JOINED_MS - 1 }]), 'carol');
    assert.equal(await readKeys(carol, [{ recipient: carol, atMs: CAROL_JOINED_MS }]), 'carol domain');
  });

  it("exclude a leaver's keys and deliveries after an operator has added the address again", async () => {
    assert.equal(await readKeys(readded, [{ recipient: readded, atMs: READDED_MS - 1 }]), 'hugo');
    assert.equal(await readKeys(readded, [{ recipient: readded, atMs: READDED_MS }]), 'domain hugo');
  });

  it("include the domain key only after a delivery to one of the user's addresses", async () => {
    for (const recipient of ['anna+lab@example.org', maidenName])
      assert.equal(await readKeys(anna, [{ recipient, atMs: 1 }]), 'anna domain maiden');
    assert.equal(await readKeys(anna, [{ recipient: carol, atMs: 1 }]), 'anna maiden');
    assert.equal(await readKeys(anna, [], false), 'anna maiden unconfirmed');
  });

  it('include an assigned key, even if someone else has its address now', async () => {
    assert.equal(await readKeys(renamed), 'predecessor');
  });

  it("keep two users apart if one's address looks like a subaddress of the other's", async () => {
    assert.equal(await readKeys('anna-lab@example.org'), 'anna maiden');
    assert.equal(await readKeys(annaMaria, [{ recipient: anna, atMs: 1 }]), '');
    assert.equal(await readKeys(anna, [{ recipient: annaMaria, atMs: 1 }]), 'anna maiden');
  });

  it("exclude those of an alias that is another user's primary address", async () => {
    assert.equal(await readKeys(eve, [{ recipient: dora, atMs: 200 }]), '');
    assert.equal(await readKeys(dora), 'dora');
  });

  it("are none for the domain key's own address", async () => {
    assert.equal(await readKeys(DOMAIN_KEY_ADDRESS), '');
  });
});

describe('an address with a separator', () => {
  it('is a subaddress unless it is known as another user', () => {
    for (const address of [annaMaria, 'anna-lena@example.org', 'ben+jerry@plus.example'])
      assert.deepEqual(userAddressVariants(models, address), [address]);
    assert.equal(userAddressVariants(models, 'anna-lab@example.org')[1], anna);
    assert.equal(userAddressVariants(models, 'ben+lab@plus.example')[1], 'ben@plus.example');
  });
});

describe('an alias', () => {
  it('belongs to the one user who has it', () => {
    assert.equal(findAliasOwner(models, 'Info@example.org'), 'fred@example.org');
  });

  it('has no owner if it is shared, a user of its own, or in another organisation', () => {
    for (const address of ['team@example.org', dora, 'desk@example.org', 'fred@second.example'])
      assert.equal(findAliasOwner(models, address), null, address);
  });
});
