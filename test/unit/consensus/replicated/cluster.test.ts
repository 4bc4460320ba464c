/** Several gateways on one quorum: identical logs, loss of the quorum, generations and write permission. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import type { StoredEvent } from '#consensus/event-log.ts';
import { initialiseLog } from '#consensus/replicated/initialise-log.ts';
import { encodeMeta, META } from '#consensus/replicated/quorum-keys.ts';
import type { KeyRing } from '#consensus/signing.ts';
import { FakeQuorum } from '#test/support/consensus/fake-quorum.ts';
import {
  eventually,
  ScratchCluster,
  type ScratchGateway,
  SHORT_TIMING,
} from '#test/support/consensus/replicated/scratch-cluster.ts';
import { CLUSTER, collect, draft, openLog } from '#test/support/consensus/scratch-log.ts';

const SHORT_TIMEOUTS = {
  timing: { ...SHORT_TIMING, appendTimeoutMs: 300, pollTimeoutMs: 200, txnTimeoutMs: 200 },
};

describe('gateways on one quorum', () => {
  let cluster: ScratchCluster;
  beforeEach(async () => {
    cluster = await ScratchCluster.form();
  });
  afterEach(() => cluster.dispose());

  const waitForHead = (gateway: ScratchGateway, position: bigint): Promise<void> =>
    eventually(`the gateway has event ${position}`, () => gateway.log.status().localHead === position);

  it('have the same log, whichever appends', async () => {
    const gateways = [await cluster.join(), await cluster.join(), await cluster.join()];
    const writers = gateways.flatMap((gateway, i) =>
      Array.from({ length: 5 }, async (_, j) => {
        const stream = `writer/${i}-${j}`;
        for (let version = 0; version < 10; version++) {
          await gateway.log.append([draft(stream)], { expect: { stream, version } });
        }
      }),
    );
    await Promise.all(writers);
    for (const gateway of gateways) await waitForHead(gateway, 150n);
    const [first, ...others] = await Promise.all(gateways.map(({ log }) => collect(log.read(1n))));
    for (const other of others) assert.deepEqual(other, first);
    assert.equal(new Set(first!.map(({ node }) => node)).size, 3);
    const { mode, quorumHead, writable, reason, notice } = gateways[1]!.log.status();
    const expected = { mode: 'voter', quorumHead: 150n, writable: true, reason: '', notice: '' };
    assert.deepEqual({ mode, quorumHead, writable, reason, notice }, expected);
  });

  it('let exactly one of several appends with the same expected version succeed', async () => {
    const gateways = [await cluster.join(), await cluster.join(), await cluster.join()];
    for (let round = 0; round < 20; round++) {
      const stream = `once/${round}`;
      const results = await Promise.allSettled(
        gateways.map(({ log }) => log.append([draft(stream)], { expect: { stream, version: 0 } })),
      );
      assert.equal(results.filter(({ status }) => status === 'fulfilled').length, 1);
      for (const result of results) {
        if (result.status === 'rejected') assert.equal(result.reason.code, 'version-conflict');
      }
    }
  });

  it('can take turns appending to a stream without a version conflict', async () => {
    const gatewayA = await cluster.join();
    const gatewayB = await cluster.join();
    for (let version = 0; version < 30; version++) {
      const { log } = version % 2 === 0 ? gatewayA : gatewayB;
      await log.append([draft('turns')], { expect: { stream: 'turns', version } });
    }
  });

  it('record the same IDs once when they are appended on two gateways', async () => {
    const gatewayA = await cluster.join();
    const gatewayB = await cluster.join();
    const batch = [draft('a'), draft('b')];
    const [first, second] = await Promise.all([
      gatewayA.log.append(batch, { expect: 'any' }),
      gatewayB.log.append(batch, { expect: 'any' }),
    ]);
    assert.equal(first.first, second.first);
    assert.notEqual(first.repeated, second.repeated);
  });

  it('continue the log of a standalone gateway at the same positions', async () => {
    const gateway = await cluster.join();
    await gateway.log.close();
    const { folder } = gateway;
    const standalone = await openLog(`${folder}-single`, { signer: gateway.signer, keys: cluster.keys });
    await standalone.append([draft('old/1'), draft('old/1')], { expect: 'any' });
    await standalone.vault.put('data-key/old', Buffer.from('wrapped'));
    const head = await standalone.head();
    const oldEvents = await collect(standalone.read(1n));
    await standalone.close();
    const quorum = new FakeQuorum();
    await initialiseLog(quorum.client(), { clusterId: CLUSTER, generation: 1 }, head);
    const client = { quorum: quorum.client(), peers: cluster.peersOf(folder) };
    gateway.log = await cluster.open({ folder: `${folder}-single`, signer: gateway.signer }, client);
    assert.deepEqual(await gateway.log.head('quorum'), head);
    const { first } = await gateway.log.append([draft('old/1')], { expect: { stream: 'old/1', version: 2 } });
    assert.equal(first, 3n);
    assert.deepEqual(await collect(gateway.log.read(1n, 2n)), oldEvents);
    // A joining gateway has neither events nor a vault yet.
    const joiner = await cluster.join({ quorum: quorum.client() });
    await waitForHead(joiner, 3n);
    assert.deepEqual(await joiner.log.vault.get('data-key/old'), Buffer.from('wrapped'));
  });

  it('without a quorum, serve reads, reject appends with the reason, and resume when it is back', async () => {
    const gateway = await cluster.join(SHORT_TIMEOUTS);
    const { log } = gateway;
    await log.append([draft('a')], { expect: 'any' });
    cluster.quorum.reachable = false;
    await assert.rejects(log.append([draft('a')], { expect: 'any' }), { code: 'no-quorum' });
    await eventually('the log is read-only', () => !log.status().writable);
    assert.match(log.status().reason, /no quorum/);
    assert.equal((await collect(log.read(1n))).length, 1);
    await assert.rejects(log.head('quorum'), { code: 'no-quorum' });
    await cluster.reopen(gateway, SHORT_TIMEOUTS);
    assert.match(gateway.log.status().reason, /no quorum/);
    assert.equal((await collect(gateway.log.readStream('a'))).length, 1);
    cluster.quorum.reachable = true;
    await eventually('the log is writable again', () => gateway.log.status().writable);
    const { first } = await gateway.log.append([draft('a')], { expect: { stream: 'a', version: 1 } });
    assert.equal(first, 2n);
  });

  it('catch up after being down', async () => {
    const gatewayA = await cluster.join();
    const gatewayB = await cluster.join();
    await gatewayB.log.close();
    for (let i = 0; i < 250; i += 5) {
      await gatewayA.log.append(
        [1, 2, 3, 4, 5].map(() => draft('a')),
        { expect: 'any' },
      );
    }
    gatewayB.log = await cluster.open(gatewayB);
    await waitForHead(gatewayB, 250n);
    assert.deepEqual(await collect(gatewayB.log.read(1n)), await collect(gatewayA.log.read(1n)));
  });

  it('reject a quorum from an older generation or another cluster, or one without a log', async () => {
    const gateway = await cluster.join(SHORT_TIMEOUTS);
    const assertRefused = async (
      quorum: FakeQuorum,
      code: string,
      reason: RegExp,
      generation = 1,
    ): Promise<void> => {
      const log = await cluster.reopen(gateway, { ...SHORT_TIMEOUTS, quorum: quorum.client(), generation });
      assert.match(log.status().reason, reason);
      await assert.rejects(log.append([draft('a')], { expect: 'any' }), { code });
    };
    await assertRefused(cluster.quorum, 'fenced', /at generation 1, this gateway has seen 2/, 2);
    const other = new FakeQuorum();
    await assertRefused(other, 'no-quorum', /holds no log/);
    const head = { position: 0n, hash: new Uint8Array(32), generation: 1 };
    await initialiseLog(other.client(), { clusterId: 'another', generation: 1 }, head);
    await assertRefused(other, 'fenced', /another cluster/);
    await assert.rejects(initialiseLog(other.client(), { clusterId: CLUSTER, generation: 1 }, head), {
      code: 'fenced',
    });
  });

  it('stop when a new generation starts underneath them', async () => {
    const { log } = await cluster.join();
    await log.append([draft('a')], { expect: 'any' });
    const value = encodeMeta({ clusterId: CLUSTER, generation: 2 });
    await cluster.client().txn({ compare: [], success: [{ type: 'put', key: META, value }] });
    await assert.rejects(log.append([draft('a')], { expect: 'any' }), { code: 'fenced' });
    assert.equal(log.status().writable, false);
    assert.equal((await collect(log.read(1n))).length, 1);
  });

  it("continue from one gateway's log in a new generation, and then reject the old quorum", async () => {
    const gatewayA = await cluster.join();
    const gatewayB = await cluster.join();
    await gatewayA.log.append([draft('a'), draft('b')], { expect: 'any' });
    await waitForHead(gatewayB, 2n);
    const head = await gatewayB.log.head('local');
    const quorum = new FakeQuorum();
    await initialiseLog(quorum.client(), { clusterId: CLUSTER, generation: 2 }, head);
    const next = await cluster.reopen(gatewayB, { quorum: quorum.client() });
    const { first } = await next.append([draft('a')], { expect: { stream: 'a', version: 1 } });
    const [event] = await collect(next.read(first));
    assert.equal(event!.position, 3n);
    assert.equal(event!.generation, 2);
    assert.equal(next.status().generation, 2);
    // The old members are still running, but a gateway that has seen the new generation must not use them.
    await cluster.reopen(gatewayB, SHORT_TIMEOUTS);
    assert.match(gatewayB.log.status().reason, /at generation 1, this gateway has seen 2/);
  });

  it('report a quorum that is behind their own logs or has a different history', async () => {
    const gateway = await cluster.join(SHORT_TIMEOUTS);
    await gateway.log.append([draft('a'), draft('a')], { expect: 'any' });
    for (const { position, hashByte, reason } of [
      { position: 1n, hashByte: 0, reason: /the quorum ends at 1, this gateway has 2/ },
      { position: 2n, hashByte: 7, reason: /event 2 differs from the one in the quorum/ },
    ] as const) {
      const quorum = new FakeQuorum();
      const head = { position, hash: Buffer.alloc(32, hashByte), generation: 1 };
      await initialiseLog(quorum.client(), { clusterId: CLUSTER, generation: 1 }, head);
      const log = await cluster.reopen(gateway, { ...SHORT_TIMEOUTS, quorum: quorum.client() });
      assert.match(log.status().reason, reason);
      assert.equal(log.status().writable, false);
      assert.equal((await collect(log.read(1n))).length, 2);
    }
  });

  it("accept a gateway's events only between its admission and its removal", async () => {
    const admitted = new Set(['gateway-1']);
    const storedKinds: string[] = [];
    const keys: KeyRing = (node) => (admitted.has(node) ? cluster.keys(node) : null);
    const fold = (events: readonly StoredEvent[]): void => {
      for (const { kind, payload } of events) {
        storedKinds.push(kind);
        const node = Buffer.from(payload).toString();
        if (kind === 'Admitted') admitted.add(node);
        if (kind === 'Removed') admitted.delete(node);
      }
    };
    const changesKeys = ({ stream }: Pick<StoredEvent, 'stream'>): boolean => stream === 'cluster';
    const gatewayA = await cluster.join();
    const gatewayB = await cluster.join();
    const membershipEvent = (kind: string): ReturnType<typeof draft> =>
      draft('cluster', { kind, payload: Buffer.from('gateway-2') });
    await gatewayA.log.append([membershipEvent('Admitted')], { expect: 'any' });
    await gatewayB.log.append([draft('b')], { expect: 'any' });
    await gatewayA.log.append([membershipEvent('Removed')], { expect: 'any' });
    const joiner = await cluster.join({ keys, onStored: fold, changesKeys });
    await waitForHead(joiner, 3n);
    assert.equal(joiner.log.status().reason, '');
    await gatewayB.log.append([draft('b')], { expect: 'any' });
    await eventually('the event of a removed gateway is refused', () => joiner.log.status().damagedAt === 4n);
    assert.match(joiner.log.status().reason, /not signed by a gateway of this cluster/);
    assert.deepEqual(storedKinds, ['Admitted', 'SomethingHappened', 'Removed']);
    assert.equal(joiner.log.status().localHead, 3n);
  });

  it('write nothing after the event that removes them, even if both were queued together', async () => {
    // Each gateway has its own view of the membership, and one is ahead of the other.
    const ownView = () => {
      const removed = new Set<string>();
      return {
        keys: (node: string) => (removed.has(node) ? null : cluster.keys(node)),
        onStored: (events: readonly StoredEvent[]) => {
          for (const { kind, payload } of events)
            if (kind === 'Removed') removed.add(Buffer.from(payload).toString());
        },
        changesKeys: ({ stream }: Pick<StoredEvent, 'stream'>) => stream === 'cluster',
      };
    };
    const gatewayA = await cluster.join(ownView());
    const gatewayB = await cluster.join(ownView());
    const removal = draft('cluster', { kind: 'Removed', payload: Buffer.from('gateway-1') });
    const [earlier, removing, later] = await Promise.allSettled(
      [draft('a'), removal, draft('b')].map((event) => gatewayA.log.append([event], { expect: 'any' })),
    );
    assert.equal(earlier?.status, 'fulfilled');
    assert.equal(removing?.status, 'fulfilled');
    assert.equal(later?.status, 'rejected');
    await gatewayB.log.append([draft('c')], { expect: 'any' });
    assert.equal(gatewayB.log.status().localHead, 3n);
  });
});
