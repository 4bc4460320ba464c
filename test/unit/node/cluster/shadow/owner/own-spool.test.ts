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

const SPOOL_ID = 'a.1.01';

/** The view of `a`, whose spool belongs to `owner` under `epoch`. */
function buildView(epoch: number, owner: string): ClusterView {
  const members = [{ node: 'a', spoolEpoch: epoch, spoolOwner: owner }];
  const leaseUntilNs = process.hrtime.bigint() + 60_000_000_000n;
  return { self: 'a', quorum: true, spoolEpoch: epoch, leaseUntilNs, members } as unknown as ClusterView;
}

function createOwnSpool(ports: Partial<OwnSpoolPorts>): { spool: OwnSpool; state: () => OwnState } {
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
    save: (saved) => {
      state = saved;
    },
    publishFence: () => {},
    requestPromise: async () => null,
    queryAdopted: async () => ({ ids: [], claimants: [] }),
    queryTakenOver: async () => null,
    listMessagesOnDisk: async () => [SPOOL_ID],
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
    registry.register(SPOOL_ID, 'b');
    const notifier = { hasPending: () => false } as unknown as HolderNotifier;
    const log = pino({ level: 'silent' });
    const reconciler = new CopyReconciler({ registry, notifier, log } as unknown as CopyReconcilerPorts);
    const { spool } = createOwnSpool({
      registry,
      mayHaveUnknownCopy: (id) => reconciler.mayHaveUnknownCopy(id),
    });
    spool.onView({ ...buildView(1, 'a'), leaseUntilNs: 0n });
    assert.equal(spool.verdict(SPOOL_ID), 'wait');
    reconciler.onHolderLost('b'); // The holder may return and claim the message.
    assert.equal(registry.get(SPOOL_ID)?.holder, null);
    assert.equal(spool.verdict(SPOOL_ID), 'wait');
    reconciler.reset();
    assert.equal(spool.verdict(SPOOL_ID), 'proceed');
  });
});

describe("the gateway's own notifications", () => {
  it('are sent without a lease, and alerts are sent even by a removed gateway', () => {
    const { spool } = createOwnSpool({ isRegistryComplete: () => false });
    const verdicts = () => ({
      message: spool.verdict(SPOOL_ID),
      notification: spool.verdict('a.0.pdf-code.0.1f'),
      alert: spool.verdict('a.0.endings.0.1f'),
    });
    spool.onView({ ...buildView(1, 'a'), leaseUntilNs: 0n });
    assert.deepEqual(verdicts(), { message: 'wait', notification: 'proceed', alert: 'proceed' });
    spool.onView({ ...buildView(1, 'a'), leaseUntilNs: 0n, superseded: true });
    assert.deepEqual(verdicts(), { message: 'wait', notification: 'wait', alert: 'proceed' });
  });
});

describe('possible duplicates', () => {
  it('are the messages delivered without a lease that another gateway can have, each counted once', () => {
    const registry = new MessageRegistry(() => 0n);
    registry.register(SPOOL_ID, 'b');
    registry.registerWithoutCopy('a.1.02');
    let duplicateCount = 0;
    const { spool } = createOwnSpool({
      registry,
      isRegistryComplete: () => false,
      onPossibleDuplicates: (ids) => (duplicateCount += ids.length),
    });
    spool.onView(buildView(1, 'a'));
    spool.onDelivered(SPOOL_ID);
    assert.equal(duplicateCount, 0);
    spool.onView({ ...buildView(1, 'a'), leaseUntilNs: 0n });
    assert.equal(spool.verdict(SPOOL_ID), 'wait');
    assert.equal(spool.verdict('a.1.02'), 'proceed');
    for (const id of [SPOOL_ID, SPOOL_ID, 'a.1.02']) spool.onDelivered(id);
    assert.equal(duplicateCount, 1);
  });
});

describe('a returning gateway', () => {
  it('reclaims its spool only after asking every gateway that took it over which messages it adopted', async () => {
    const etcd = { epoch: 3, owner: 'c' };
    const requests: string[] = [];
    const { spool, state } = createOwnSpool({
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
    assert.equal(spool.verdict(SPOOL_ID), 'wait');
    spool.onView(buildView(3, 'c'));
    await spool.tick();
    assert.deepEqual(requests, ['b', 'c']);
    assert.equal(state().epoch, 4);
    assert.equal(state().returning, null);
  });

  it('keeps waiting if its spool is taken over again during the return, and then reclaims it', async () => {
    let claimed = false;
    const { spool, state } = createOwnSpool({
      async listMessagesOnDisk() {
        if (state().returning?.renewed && !claimed) {
          claimed = true;
          spool.onView(buildView(4, 'c'));
        }
        return [SPOOL_ID];
      },
    });
    spool.onView(buildView(2, 'b'));
    await spool.tick();
    assert.ok(claimed);
    assert.equal(spool.verdict(SPOOL_ID), 'wait');
    assert.deepEqual(state().returning?.claimants, ['b', 'c']);
    await spool.tick();
    assert.equal(spool.verdict(SPOOL_ID), 'proceed');
    assert.equal(state().epoch, 5);
  });
});
