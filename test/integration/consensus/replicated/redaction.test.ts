/** A redaction reaches every gateway: running, returning, joining or repaired. A forged one is never trusted. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { encodeRecord } from '#consensus/event-codec.ts';
import type { StoredEvent } from '#consensus/event-log.ts';
import { LevelDatabase } from '#consensus/level-database.ts';
import type { PeerLog } from '#consensus/peer-log.ts';
import { importRecords } from '#consensus/replicated/import-events.ts';
import { eventKey } from '#consensus/replicated/quorum-keys.ts';
import { trimLog } from '#consensus/replicated/trim-log.ts';
import { eventPuts } from '#consensus/store-change.ts';
import {
  ANNA,
  BRAM,
  erase,
  eventAbout,
  filesContaining,
  listEvent,
} from '#test/support/consensus/redactions.ts';
import {
  eventually,
  ScratchCluster,
  type ScratchGateway,
} from '#test/support/consensus/replicated/scratch-cluster.ts';
import { CLUSTER, collect, openLog } from '#test/support/consensus/scratch-log.ts';

const ANY_VERSION = { expect: 'any' } as const;
const PSEUDONYM = 'erased-1@erased.invalid';

const peerServing = (events: readonly StoredEvent[]): PeerLog => ({
  async *segments(from) {
    yield* events.filter(({ position }) => position >= from).map(encodeRecord);
  },
});

describe('a redaction in a cluster', () => {
  let cluster: ScratchCluster;
  let gatewayA: ScratchGateway;
  let gatewayB: ScratchGateway;

  beforeEach(async () => {
    cluster = await ScratchCluster.form();
    gatewayA = await cluster.join();
    gatewayB = await cluster.join();
    await gatewayA.log.append([eventAbout(ANNA), eventAbout(BRAM), listEvent(ANNA, BRAM)], ANY_VERSION);
    await gatewayA.log.vault.put(`data-key/${ANNA}`, Buffer.alloc(60));
    await waitUntilCaughtUp(gatewayB);
    await eventually(
      'it has the key',
      async () => (await gatewayB.log.vault.names('data-key/')).length === 1,
    );
  });
  afterEach(() => cluster.dispose());

  const waitUntilCaughtUp = ({ log }: ScratchGateway): Promise<void> =>
    eventually('it has caught up', () => log.status().localHead === gatewayA.log.status().localHead);

  async function eraseAnna(): Promise<void> {
    await gatewayA.log.vault.delete(`data-key/${ANNA}`);
    await erase(gatewayA.log, ANNA, PSEUDONYM);
  }

  const trimQuorum = (gateways: readonly ScratchGateway[]): Promise<void> =>
    eventually('the quorum is trimmed', async () => {
      const lastRedaction = gatewayA.log.lastRedaction();
      const { floor } = await trimLog({
        quorum: cluster.client(),
        clusterId: CLUSTER,
        keys: cluster.keys,
        compact: false,
        lastRedaction,
        gateways: gateways.map(({ signer }) => signer.node),
        nowMs: Date.now(),
        timeoutMs: 1000,
      });
      return floor === lastRedaction;
    });

  async function assertErased(gateway: ScratchGateway): Promise<void> {
    const { log, folder } = gateway;
    await waitUntilCaughtUp(gateway);
    await log.purge();
    assert.deepEqual(await collect(log.read(1n)), await collect(gatewayA.log.read(1n)));
    assert.deepEqual(await collect(log.readStream(`person/${ANNA}`)), []);
    assert.deepEqual(await filesContaining(folder, 'quixberg'), []);
    assert.equal((await log.scrub({ throttled: false })).damage, null);
    assert.equal(log.status().reason, '');
    assert.equal(log.status().notice, '');
  }

  it('is applied by every gateway, and the quorum then drops the originals', async () => {
    await eraseAnna();
    for (const gateway of [gatewayA, gatewayB]) await assertErased(gateway);
    await trimQuorum([gatewayA, gatewayB]);
    const stored = cluster.quorum.store.range({ key: '\0', end: '\x7f' }).values;
    assert.deepEqual(
      stored.filter(({ key, value }) => `${key}${Buffer.from(value)}`.includes('quixberg')),
      [],
    );
    await gatewayB.log.append([eventAbout(ANNA)], { expect: { stream: `person/${ANNA}`, version: 0 } });
  });

  for (const source of ['the quorum', 'a gateway']) {
    it(`reaches a gateway that was down and a new one, from ${source}`, async () => {
      await gatewayB.log.close();
      await gatewayA.log.append([eventAbout(ANNA), listEvent(BRAM, ANNA)], ANY_VERSION);
      await eraseAnna();
      await erase(gatewayA.log, BRAM, 'erased-2@erased.invalid');
      if (source === 'a gateway') await trimQuorum([gatewayA]);
      gatewayB.log = await cluster.open(gatewayB);
      await assertErased(gatewayB);
      assert.deepEqual(gatewayB.log.notices, []);
      await assertErased(await cluster.join());
    });
  }

  it('is detected if it was forged on disk, and the event is fetched again', async () => {
    await eraseAnna();
    await waitUntilCaughtUp(gatewayB);
    const [, second] = await collect(gatewayB.log.read(1n));
    await gatewayB.log.close();
    const db = await LevelDatabase.open(join(gatewayB.folder, 'log'));
    await db.write(eventPuts({ ...second!, payload: Buffer.from('{}'), redacted: 4n }));
    await db.close();
    gatewayB.log = await cluster.open(gatewayB);
    assert.match((await gatewayB.log.scrub({ throttled: false })).repaired, /event 2 is marked as redacted/);
    await assertErased(gatewayB);
  });

  it('blocks the gateway that receives it if another gateway has forged it', async () => {
    await eraseAnna();
    await trimQuorum([gatewayA, gatewayB]);
    const events = await collect(gatewayA.log.read(1n));
    for (const [redacted, reason] of [
      [4n, /event 2 .* does not confirm/],
      [99n, /event 2 is no longer/],
    ] as const) {
      const peers = peerServing(events.with(1, { ...events[1]!, payload: Buffer.from('{}'), redacted }));
      const { log } = await cluster.join({ peers });
      await eventually('it is blocked', () => !log.status().writable);
      assert.match(log.status().reason, reason);
    }
  });

  it('is reported and never accepted if it was forged in the quorum', async () => {
    await eraseAnna();
    await waitUntilCaughtUp(gatewayB); // Until then it has the original, which it would put back.
    const [first] = await collect(gatewayA.log.read(1n));
    const value = Buffer.concat([Buffer.of(1), encodeRecord({ ...first!, payload: Buffer.from('{}') })]);
    await cluster.client().txn({ compare: [], success: [{ type: 'put', key: eventKey(1n), value }] });
    await eventually('it is reported', () => /event 1 was altered/.test(gatewayA.log.status().notice));
    const { log } = await cluster.join();
    await eventually('it has caught up', () => log.status().localHead === 4n);
    assert.deepEqual(await collect(log.read(1n)), await collect(gatewayA.log.read(1n)));
  });

  it('is imported for a new generation only together with its redaction event', async () => {
    await eraseAnna();
    const events = await collect(gatewayA.log.read(1n));
    const local = await openLog(join(gatewayA.folder, '..', 'survivor'), { keys: cluster.keys });
    const ports = { local, clusterId: CLUSTER, generation: 1, signer: gatewayA.signer, keys: cluster.keys };
    try {
      for (const [count, expected] of [
        [3, []],
        [4, events],
      ] as const) {
        const records = peerServing(events.slice(0, count)).segments(1n);
        await importRecords({ ...ports, onStored() {}, changesKeys: () => false }, records);
        assert.deepEqual(await collect(local.read(1n)), expected);
      }
    } finally {
      await local.close();
    }
  });
});
