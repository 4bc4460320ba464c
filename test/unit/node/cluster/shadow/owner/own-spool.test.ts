/** A gateway whose spool was taken over, and is taken over again while it returns. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import pino from 'pino';
import type { HolderNotifier } from '#node/cluster/shadow/owner/holder-notifier.ts';
import { MessageRegistry } from '#node/cluster/shadow/owner/message-registry.ts';
import { OwnSpool, type OwnSpoolPorts } from '#node/cluster/shadow/owner/own-spool.ts';
import type { OwnState } from '#node/cluster/shadow/owner/own-state.ts';
import { CopyReconciler, type CopyReconcilerPorts } from '#node/cluster/shadow/owner/reconcile.ts';
import { FOREVER_NS } from '#node/cluster/shadow/protocol/timing.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';

const MAIL = 'a.1.01';

/** The view of `a`, whose spool belongs to `owner` under `epoch`. */
function buildView(epoch: number, owner: string): ClusterView {
  const members = [{ node: 'a', spoolEpoch: epoch, spoolOwner: owner }];
  const leaseUntilNs = process.hrtime.bigint() + 60_000_000_000n;
  return { self: 'a', quorum: true, spoolEpoch: epoch, leaseUntilNs, members } as unknown as ClusterView;
}

function ownSpool(ports: Partial<OwnSpoolPorts>): { spool: OwnSpool; state: () => OwnState } {
  let state: OwnState = { v: 1, epoch: 1, returning: null, dropped: [] };
  const nowNs = (): bigint => process.hrtime.bigint();
  const spool = new OwnSpool({
    cluster: { renewSpool: async (epoch) => ({ renewed: true, epoch: epoch + 1, owner: 'a' }) },
    registry: new MessageRegistry(nowNs),
    mayHaveUnknownCopy: () => false,
    isRegistryComplete: () => true,
    pendingHolders: () => [],
    nowNs,
    standbyCheck: { openUntilNs: FOREVER_NS, blocks: () => false, isSettled: true },
    isAlone: () => false,
    isUnclaimed: () => false,
    nowMs: Date.now,
    leaseTtlMs: 15_000,
    marginMs: 3000,
    graceMs: 60_000,
    load: () => state,
    save: (now) => {
      state = now;
    },
    publishFence: () => {},
    requestPromise: async () => null,
    queryAdopted: async () => ({ ids: [], claimants: [] }),
    queryTakenOver: async () => null,
    listMessagesOnDisk: async () => [MAIL],
    dropMessages: async () => {},
    takeOver: async () => false,
    retainMessages: async () => {},
    onPossibleDuplicates: () => {},
    onReturned: () => {},
    isCopyingDisabled: () => false,
    onEpochChanged: () => {},
    log: pino({ level: 'silent' }),
    ...ports,
  });
  return { spool, state: () => state };
}

describe('a gateway without a lease', () => {
  it('delivers a message that has no copy, unless an unreachable holder may still have one', () => {
    const registry = new MessageRegistry(() => 0n);
    registry.register(MAIL, 'b');
    const notifier = { hasPending: () => false } as unknown as HolderNotifier;
    const log = pino({ level: 'silent' });
    const reconcile = new CopyReconciler({ registry, notifier, log } as unknown as CopyReconcilerPorts);
    const { spool } = ownSpool({ registry, mayHaveUnknownCopy: (id) => reconcile.mayHaveUnknownCopy(id) });
    spool.onView({ ...buildView(1, 'a'), leaseUntilNs: 0n });
    assert.equal(spool.verdict(MAIL), 'wait');
    reconcile.onHolderLost('b'); // The holder may return and claim the message.
    assert.equal(registry.get(MAIL)?.holder, null);
    assert.equal(spool.verdict(MAIL), 'wait');
    reconcile.reset();
    assert.equal(spool.verdict(MAIL), 'proceed');
  });
});

describe("the gateway's own notifications", () => {
  it('are sent without a lease, and alerts are sent even by a removed gateway', () => {
    const { spool } = ownSpool({ isRegistryComplete: () => false });
    const verdicts = () => [MAIL, 'a.0.pdf-code.0.1f', 'a.0.endings.0.1f'].map((id) => spool.verdict(id));
    spool.onView({ ...buildView(1, 'a'), leaseUntilNs: 0n });
    assert.deepEqual(verdicts(), ['wait', 'proceed', 'proceed']);
    spool.onView({ ...buildView(1, 'a'), leaseUntilNs: 0n, superseded: true });
    assert.deepEqual(verdicts(), ['wait', 'wait', 'proceed']);
  });
});

describe('possible duplicates', () => {
  it('are the messages delivered without a lease that another gateway can have, each counted once', () => {
    const registry = new MessageRegistry(() => 0n);
    registry.register(MAIL, 'b');
    registry.registerWithoutCopy('a.1.02');
    let count = 0;
    const { spool } = ownSpool({
      registry,
      isRegistryComplete: () => false,
      onPossibleDuplicates: (ids) => (count += ids.length),
    });
    spool.onView(buildView(1, 'a'));
    spool.onDelivered(MAIL);
    assert.equal(count, 0);
    spool.onView({ ...buildView(1, 'a'), leaseUntilNs: 0n });
    assert.equal(spool.verdict(MAIL), 'wait');
    assert.equal(spool.verdict('a.1.02'), 'proceed');
    for (const id of [MAIL, MAIL, 'a.1.02']) spool.onDelivered(id);
    assert.equal(count, 1);
  });
});

describe('a returning gateway', () => {
  it('does not reclaim its spool from an owner it does not know of, because it must ask who adopted what', async () => {
    const etcd = { epoch: 3, owner: 'c' };
    const requests: string[] = [];
    const { spool, state } = ownSpool({
      cluster: {
        async renewSpool(epoch) {
          const renewed = etcd.epoch === epoch;
          if (renewed) Object.assign(etcd, { epoch: epoch + 1, owner: 'a' });
          return { renewed, ...etcd };
        },
      },
      queryAdopted: async (node) => {
        requests.push(node);
        return { ids: [], claimants: [] };
      },
    });
    spool.onView(buildView(2, 'b')); // `c` has already taken over from `b`.
    await spool.tick();
    assert.equal(etcd.owner, 'c');
    assert.equal(spool.verdict(MAIL), 'wait');
    spool.onView(buildView(3, 'c'));
    await spool.tick();
    assert.deepEqual([requests, state().epoch, state().returning], [['b', 'c'], 4, null]);
  });

  it('remembers that it was taken over again before it had returned', async () => {
    let claimed = false;
    const { spool, state } = ownSpool({
      async listMessagesOnDisk() {
        if (state().returning?.renewed && !claimed) {
          claimed = true;
          spool.onView(buildView(4, 'c'));
        }
        return [MAIL];
      },
    });
    spool.onView(buildView(2, 'b'));
    await spool.tick();
    assert.ok(claimed);
    assert.equal(spool.verdict(MAIL), 'wait');
    assert.deepEqual(state().returning?.claimants, ['b', 'c']);
    await spool.tick();
    assert.equal(spool.verdict(MAIL), 'proceed');
    assert.equal(state().epoch, 5);
  });
});
