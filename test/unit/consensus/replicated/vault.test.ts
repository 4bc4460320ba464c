/** A cluster's vault: entries and erasures replicate to all gateways, and only gateways can change it. */
import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { encodeRecord } from '#consensus/event-codec.ts';
import type { VaultStore } from '#consensus/local-log.ts';
import { initialiseLog } from '#consensus/replicated/initialise-log.ts';
import { ReplicatedVault } from '#consensus/replicated/replicated-vault.ts';
import { FakeQuorum } from '#test/support/consensus/fake-quorum.ts';
import { randomFaults } from '#test/support/consensus/quorum-faults.ts';
import {
  eventually,
  ScratchCluster,
  type ScratchGateway,
} from '#test/support/consensus/replicated/scratch-cluster.ts';
import { CLUSTER, draft } from '#test/support/consensus/scratch-log.ts';
import { Chance } from '#test/support/consensus/simulation/sim-clock.ts';

const SECRET = Buffer.from('wrapped data key, 0123456789abcdef');

describe('the vault of a cluster', () => {
  let cluster: ScratchCluster;
  let first: ScratchGateway;
  let second: ScratchGateway;
  beforeEach(async () => {
    cluster = await ScratchCluster.form();
    first = await cluster.join();
    second = await cluster.join();
  });
  afterEach(() => cluster.dispose());

  const readVaultText = async ({ log }: ScratchGateway, name: string): Promise<string | null> => {
    const found = await log.vault.get(name);
    return found && Buffer.from(found).toString();
  };
  /** Checks the gateway's own disk, regardless of the quorum. */
  const hasSecretOnDisk = async ({ folder }: ScratchGateway): Promise<boolean> => {
    for (;;) {
      try {
        const files = await readdir(join(folder, 'log'));
        const bytes = await Promise.all(files.map((name) => readFile(join(folder, 'log', name))));
        return bytes.some((file) => file.includes(SECRET));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error; // LevelDB has replaced the file.
      }
    }
  };

  it('replicates an entry to every gateway, where it is readable without the quorum', async () => {
    await first.log.vault.put('data-key/a', SECRET);
    assert.equal(await readVaultText(second, 'data-key/a'), String(SECRET));
    await eventually('the second gateway has stored the entry', () => hasSecretOnDisk(second));
    cluster.quorum.reachable = false;
    // An entry that is still being written cannot be read yet.
    const hasSecret = (): Promise<boolean> =>
      readVaultText(second, 'data-key/a').then(
        (value) => value === String(SECRET),
        () => false,
      );
    await eventually('the second gateway reads the entry without the quorum', hasSecret);
    await assert.rejects(second.log.vault.get('data-key/unknown'), { code: 'no-quorum' });
    await assert.rejects(second.log.vault.put('data-key/b', SECRET), { code: 'no-quorum' });
    cluster.quorum.reachable = true;
    assert.equal(await readVaultText(second, 'data-key/unknown'), null);
  });

  it('lets exactly one of several concurrent creates succeed', async () => {
    const storedValues = await Promise.all(
      [first, second, first, second].map(({ log }, i) =>
        log.vault.put('data-key/a', Buffer.from(`value ${i}`), { onlyIfAbsent: true }),
      ),
    );
    assert.equal(new Set(storedValues.map((value) => Buffer.from(value).toString())).size, 1);
    for (const gateway of [first, second]) {
      await eventually(
        'the gateway has the winning value',
        async () => (await readVaultText(gateway, 'data-key/a')) === String(Buffer.from(storedValues[0]!)),
      );
    }
  });

  it('replaces a value everywhere', async () => {
    await first.log.vault.put('settings', Buffer.from('old'));
    await eventually(
      'the second gateway has the old value',
      async () => (await readVaultText(second, 'settings')) === 'old',
    );
    await second.log.vault.put('settings', Buffer.from('new'));
    await eventually(
      'the first gateway has the new value',
      async () => (await readVaultText(first, 'settings')) === 'new',
    );
  });

  it('erases an entry from all files on all gateways, and prevents it from coming back', async () => {
    await first.log.vault.put('data-key/a', SECRET);
    await eventually('the second gateway has stored the entry', () => hasSecretOnDisk(second));
    await second.log.vault.delete('data-key/a');
    for (const gateway of [first, second])
      await eventually('the entry is erased from disk', async () => !(await hasSecretOnDisk(gateway)));
    assert.equal(await readVaultText(first, 'data-key/a'), null);
    assert.equal(cluster.quorum.store.range({ key: 'vault/v/data-key/a' }).values.length, 0);
    await assert.rejects(first.log.vault.put('data-key/a', SECRET), { code: 'version-conflict' });
    await first.log.vault.put('data-key/a', Buffer.from('another key'));
    assert.equal(await readVaultText(second, 'data-key/a'), 'another key');
    await second.log.vault.delete('data-key/never-there');
  });

  it('also erases on a gateway that was down, and in a later generation', async () => {
    await first.log.vault.put('data-key/a', SECRET);
    await first.log.vault.put('data-key/b', Buffer.from('stays'));
    await eventually(
      'the second gateway has stored the entry',
      async () => (await hasSecretOnDisk(second)) && (await readVaultText(second, 'data-key/b')) !== null,
    );
    await second.log.close();
    await first.log.vault.delete('data-key/a');
    const head = await first.log.head('local');
    const quorum = new FakeQuorum();
    await initialiseLog(quorum.client(), { clusterId: CLUSTER, generation: 2 }, head);
    // Regardless of which gateway reaches the new quorum first.
    second.log = await cluster.open(second, { quorum: quorum.client() });
    await eventually(
      'the second gateway has copied its entry to the new quorum',
      () => quorum.store.range({ key: 'vault/v/data-key/a' }).values.length === 1,
    );
    await cluster.reopen(first, { quorum: quorum.client() });
    await eventually('the entry is erased from disk', async () => !(await hasSecretOnDisk(second)));
    assert.equal(await readVaultText(second, 'data-key/a'), null);
    assert.equal(await readVaultText(second, 'data-key/b'), 'stays');
    assert.equal(quorum.store.range({ key: 'vault/v/data-key/b' }).values.length, 1);
    assert.equal(quorum.store.range({ key: 'vault/v/data-key/a' }).values.length, 0);
  });

  it('restores entries that were deleted from the quorum', async () => {
    await first.log.vault.put('data-key/a', SECRET);
    await eventually('the second gateway has stored the entry', () => hasSecretOnDisk(second));
    await cluster.client().txn({ compare: [], success: [{ type: 'delete', key: 'vault/', end: 'vault0' }] });
    const { store } = cluster.quorum;
    await eventually(
      'the entry is back in the quorum',
      () => store.range({ key: 'vault/v/data-key/a' }).values.length === 1,
    );
    const joiner = await cluster.join();
    assert.equal(await readVaultText(joiner, 'data-key/a'), String(SECRET));
  });

  it('ignores entries and erasures that no gateway has signed', async () => {
    await first.log.vault.put('data-key/a', SECRET);
    await eventually('the second gateway has stored the entry', () => hasSecretOnDisk(second));
    const { value } = cluster.quorum.store.range({ key: 'vault/v/data-key/a' }).values[0]!;
    const altered = Buffer.from(value);
    altered[altered.length - 1]! ^= 1;
    const putOperation = (
      key: string,
      bytes: Uint8Array,
    ): { type: 'put'; key: string; value: Uint8Array } => ({
      type: 'put',
      key,
      value: bytes,
    });
    await cluster.client().txn({
      compare: [],
      success: [
        putOperation('vault/v/data-key/a', altered),
        putOperation('vault/v/data-key/b', value),
        putOperation(`vault/x/${'0'.repeat(64)}`, value),
      ],
    });
    for (const { log } of [first, second]) {
      await eventually('the gateway reports the unsigned entries', () =>
        /not signed/.test(log.status().notice),
      );
    }
    assert.equal(await readVaultText(first, 'data-key/a'), String(SECRET));
    assert.equal(await readVaultText(second, 'data-key/b'), null);
  });

  describe('on a gateway that joins a later generation and has to wait for its peers', () => {
    const hasEntry = (quorum: FakeQuorum, name: string): boolean =>
      quorum.store.range({ key: `vault/v/${name}` }).values.length === 1;

    /** Like a real one, its key ring knows only the founder until the log has arrived. */
    async function joinBehind(beforeJoin?: (quorum: FakeQuorum) => Promise<unknown>) {
      await first.log.append([draft('admission')], { expect: 'any' });
      await second.log.vault.put('data-key/a', SECRET);
      await eventually('the survivor has the log', () => second.log.status().localHead === 1n);
      const quorum = new FakeQuorum();
      const head = await second.log.head('local');
      await initialiseLog(quorum.client(), { clusterId: CLUSTER, generation: 2 }, head);
      await cluster.reopen(second, { quorum: quorum.client() });
      assert.ok(hasEntry(quorum, 'data-key/a'));
      await beforeJoin?.(quorum);
      let arePeersReachable = false;
      let hasAdmission = false;
      let hasLookedUpSurvivor = false;
      const joiner = await cluster.join({
        quorum: quorum.client(),
        onStored: () => {
          hasAdmission = true;
        },
        keys: (node) => {
          hasLookedUpSurvivor ||= node === second.signer.node;
          return hasAdmission || node === first.signer.node ? cluster.keys(node) : null;
        },
        peers: {
          async *segments(from) {
            if (!arePeersReachable) throw new Error('unreachable');
            for await (const event of second.log.read(from)) yield encodeRecord(event);
          },
        },
      });
      await eventually('it has read the entry', () => hasLookedUpSurvivor);
      const connectPeers = (): void => {
        arePeersReachable = true;
      };
      return { joiner, connectPeers };
    }

    it('reports no tampering, and applies the entries once it knows their signer', async () => {
      const { joiner, connectPeers } = await joinBehind();
      assert.equal(joiner.log.status().notice, '');
      connectPeers();
      await eventually(
        'it has the entry',
        async () => (await joiner.log.vault.names('data-key/')).length === 1,
      );
      assert.equal(joiner.log.status().notice, '');
    });

    it('neither overwrites an entry that it cannot verify yet nor reports it as absent', async () => {
      const { joiner, connectPeers } = await joinBehind();
      const create = () => joiner.log.vault.put('data-key/a', Buffer.from('other'), { onlyIfAbsent: true });
      await assert.rejects(joiner.log.vault.get('data-key/a'), { code: 'no-quorum' });
      await assert.rejects(create(), { code: 'no-quorum' });
      connectPeers();
      await eventually('it has the log', () => joiner.log.status().localHead === 1n);
      assert.deepEqual(Buffer.from(await create()), SECRET);
    });

    it('reports a forged entry once it has caught up', async () => {
      const forged = { type: 'put', key: 'vault/v/data-key/0', value: SECRET } as const;
      const { joiner, connectPeers } = await joinBehind((quorum) =>
        quorum.client().txn({ compare: [], success: [forged] }),
      );
      connectPeers();
      await eventually('it is reported', () => /not signed/.test(joiner.log.status().notice));
    });
  });

  it('reports a put or an erasure as done only if it was applied, whichever responses are lost', async () => {
    const chance = new Chance(7);
    const rates = { latencyMsMax: 0, lost: 0, unclear: 0.4, watchLost: 0, watchRepeated: 0, watchOld: 0 };
    const faults = randomFaults({ ...rates, watchShuffled: 0, watchBroken: 0 }, chance.next);
    const { signer } = first;
    const quorum = cluster.quorum.client(faults);
    const context = { quorum, clusterId: CLUSTER, signer, keys: cluster.keys, timeoutMs: 1000 };
    const vault = new ReplicatedVault({ ...context, local: memoryVault(), catchUp: async () => true });
    const { store } = cluster.quorum;
    let confirmedCount = 0;
    for (let i = 0; i < 100; i++) {
      const name = `data-key/${i}`;
      const put = await vault.put(name, Buffer.from(`${i}`), { onlyIfAbsent: true }).catch(() => null);
      if (put) assert.equal(store.range({ key: `vault/v/${name}` }).values.length, 1);
      const erased = await vault.delete(name).then(
        () => true,
        () => false,
      );
      if (erased) assert.equal(store.range({ key: `vault/v/${name}` }).values.length, 0);
      if (put && erased) confirmedCount += 1;
    }
    assert.ok(confirmedCount > 0, 'no put and erasure succeeded');
  });
});

function memoryVault(): VaultStore {
  const entries = new Map<string, Uint8Array>();
  return {
    get: async (name) => entries.get(name) ?? null,
    async put(name, value) {
      entries.set(name, value);
      return value;
    },
    async replace(name, _from, to) {
      entries.set(name, to);
      return true;
    },
    names: async (prefix) => [...entries.keys()].filter((name) => name.startsWith(prefix)),
    async delete(name) {
      entries.delete(name);
    },
  };
}
