/** A copy whose holder timed out is void. It must not appear after its discard, or be mistaken for a new copy. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { describe, it } from 'node:test';
import pino from 'pino';
import { PeerError } from '#node/cluster/peer/link/peer-client.ts';
import { CopyStore } from '#node/cluster/shadow/holder/copy-store.ts';
import { Copier } from '#node/cluster/shadow/owner/copier.ts';
import type { HolderNotifier } from '#node/cluster/shadow/owner/holder-notifier.ts';
import { MessageRegistry } from '#node/cluster/shadow/owner/message-registry.ts';
import { CopyReconciler, type CopyReconcilerPorts } from '#node/cluster/shadow/owner/reconcile.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';

const ID = newSpoolId('a', 1, Date.now());
const VIEW = {
  self: 'a',
  members: ['a', 'b'].map((node) => ({ node, alive: true, site: '' })),
} as unknown as ClusterView;

describe('a copy that is discarded while it arrives', () => {
  it('is not kept, and the same message may be sent again', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'sealgate-copies-'));
    const store = new CopyStore(folder, 0);
    t.after(async () => {
      await store.close();
      rmSync(folder, { recursive: true });
    });
    // Small copies are buffered, large ones streamed.
    for (const size of [4, 3_000_000]) {
      const body = new PassThrough();
      const put = store.put('a', 1, ID, body, size);
      await store.discard('a', [ID]);
      body.end(Buffer.alloc(size));
      await assert.rejects(put, { name: 'CopyError' });
      assert.equal(store.count, 0);
    }
    await store.put('a', 1, ID, Readable.from([Buffer.from('mail')]), 4);
    assert.equal(store.count, 1);
  });
});

describe('a copy that is to be discarded', () => {
  it('is not counted by the comparison, although its holder still lists it', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'sealgate-copies-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const layout = dataLayout(folder);
    mkdirSync(layout.spoolReady, { recursive: true });
    writeFileSync(join(layout.spoolReady, `${ID}.sgf`), 'mail');
    const nowNs = (): bigint => process.hrtime.bigint();
    const registry = new MessageRegistry(nowNs);
    let discarding = true;
    const reconciler = new CopyReconciler({
      layout,
      registry,
      notifier: { isDiscarding: () => discarding, discard: assert.fail } as unknown as HolderNotifier,
      originals: { release: () => assert.fail('not done') },
      copier: {} as Copier,
      ownSpool: () => ({
        isDropped: () => false,
        isInDoubt: () => false,
        removeDroppedRemnants: async () => {},
      }),
      drain: () => ({ isHandingOver: () => false, isHolding: () => false }),
      view: () => VIEW,
      isUnclaimed: () => false,
      async listRemoteCopies() {
        discarding = false; // The discard is acknowledged while the listing request is in flight.
        return [ID];
      },
      nowNs,
      log: pino({ level: 'silent' }),
    });
    await reconciler.compare();
    assert.equal(registry.get(ID)?.holder, null);
    await reconciler.compare();
    assert.equal(registry.get(ID)?.holder, 'b');
  });
});

describe('a message that finishes during the comparison', () => {
  it('is not registered again as one without a copy', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'sealgate-copies-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const layout = dataLayout(folder);
    const path = join(layout.spoolReady, `${ID}.sgf`);
    mkdirSync(layout.spoolReady, { recursive: true });
    writeFileSync(path, 'mail');
    const nowNs = (): bigint => process.hrtime.bigint();
    const registry = new MessageRegistry(nowNs);
    registry.register(ID, 'b');
    /** Runs just after the first scan. */
    async function removeDroppedRemnants(): Promise<void> {
      rmSync(path);
      reconciler.onMessageDone(ID);
    }
    const reconciler: CopyReconciler = new CopyReconciler({
      layout,
      registry,
      notifier: { isDiscarding: () => false, discard() {} } as unknown as HolderNotifier,
      originals: { release() {} },
      copier: {} as Copier,
      ownSpool: () => ({ isDropped: () => false, isInDoubt: () => false, removeDroppedRemnants }),
      drain: () => ({ isHandingOver: () => false, isHolding: () => false }),
      view: () => VIEW,
      isUnclaimed: () => false,
      listRemoteCopies: async () => [],
      nowNs,
      log: pino({ level: 'silent' }),
    });
    await reconciler.compare();
    assert.deepEqual(registry.counts(), { mirrored: 0, unmirrored: 0 });
  });
});

describe('a holder that failed partway', () => {
  it('is told to discard what it may have kept', async () => {
    const discarded: string[] = [];
    const copier = new Copier({
      client: { request: async () => ({ status: 500, headers: {}, body: Buffer.alloc(0) }) },
      view: () => VIEW,
      epoch: () => 1,
      nowNs: () => process.hrtime.bigint(),
      canHold: () => true,
      discard: (node, id) => discarded.push(`${node} ${id}`),
      isDiscarding: () => false,
      hasPendingDiscards: () => false,
      onDeposed: assert.fail,
    });
    assert.deepEqual(await copier.copy(ID, 4, () => Buffer.from('mail'), 'prefer'), {
      holder: null,
      mayExist: true,
    });
    assert.deepEqual(discarded, [`b ${ID}`]);
  });
});

describe('a holder that timed out', () => {
  for (const purpose of ['require', 'prefer'] as const)
    it(`gets the message again only after it has discarded the first copy (policy: ${purpose})`, async () => {
      let discarding = false;
      let requestCount = 0;
      const copier = new Copier({
        client: {
          async request() {
            assert.ok(!discarding);
            requestCount += 1;
            if (requestCount === 1) throw new PeerError('timeout', 'no answer');
            return { status: 204, headers: {}, body: Buffer.alloc(0) };
          },
        },
        view: () => VIEW,
        epoch: () => 1,
        nowNs: () => process.hrtime.bigint(),
        canHold: () => true,
        discard() {
          discarding = true;
          setTimeout(() => {
            discarding = false;
          }, 300); // Enough for a few polls.
        },
        isDiscarding: () => discarding,
        hasPendingDiscards: () => discarding,
        onDeposed: assert.fail,
      });
      assert.deepEqual(await copier.copy(ID, 4, () => Buffer.from('mail'), purpose), { holder: 'b' });
      assert.equal(requestCount, 2);
    });

  for (const { prefersSpeed, result, waitMs } of [
    { prefersSpeed: false, result: { holder: null, mayExist: true }, waitMs: 10_000 },
    { prefersSpeed: true, result: { holder: null }, waitMs: 4000 },
  ] as const)
    it(`delays one message by ${waitMs} ms if a copy is only preferred, and gets copies again once it responds`, async () => {
      let nowMs = 0;
      let isSilent = true;
      const copier = new Copier({
        client: {
          async request(_node, { timeoutMs }) {
            if (!isSilent) return { status: 204, headers: {}, body: Buffer.alloc(0) };
            nowMs += timeoutMs;
            throw new PeerError('timeout', 'no answer');
          },
        },
        view: () => VIEW,
        epoch: () => 1,
        nowNs: () => BigInt(nowMs) * 1_000_000n,
        canHold: () => true,
        discard: () => {},
        isDiscarding: () => false,
        hasPendingDiscards: () => isSilent,
        prefersSpeed: () => prefersSpeed,
        onDeposed: assert.fail,
      });
      const copy = (): Promise<unknown> => copier.copy(ID, 0, () => Buffer.alloc(0), 'prefer');
      assert.deepEqual(await copy(), result);
      assert.equal(nowMs, waitMs);
      assert.deepEqual(await copy(), { holder: null });
      assert.equal(nowMs, waitMs);
      assert.equal(copier.canCopy(), false);
      isSilent = false;
      assert.equal(copier.canCopy(), true);
      assert.deepEqual(await copy(), { holder: 'b' });
    });
});

describe('a message whose holder is gone', () => {
  it('stays on the list of messages without a copy when that holder is given up', () => {
    const nowNs = (): bigint => 0n;
    const registry = new MessageRegistry(nowNs);
    const ports = { registry, nowNs, view: () => null, log: pino({ level: 'silent' }) };
    const reconciler = new CopyReconciler(ports as unknown as CopyReconcilerPorts);
    registry.register(ID, 'b');
    assert.deepEqual(reconciler.uncopied(), [ID]);
    reconciler.onHolderLost('b');
    assert.deepEqual(reconciler.uncopied(), [ID]);
  });
});

describe('a kept original that the registry does not know', () => {
  for (const { isStopped, expectedRemoved } of [
    { isStopped: false, expectedRemoved: [ID] },
    { isStopped: true, expectedRemoved: [] },
  ] as const) {
    it(
      isStopped ? 'stays if the gateway is stopped during the scan' : 'is removed by the scan',
      async (t) => {
        const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-copies-')));
        t.after(() => rmSync(layout.root, { recursive: true }));
        mkdirSync(layout.spoolRetained, { recursive: true });
        writeFileSync(join(layout.spoolRetained, `${ID}.sgf`), 'mail');
        const nowNs = (): bigint => process.hrtime.bigint();
        const removed: string[] = [];
        const reconciler = new CopyReconciler({
          layout,
          registry: new MessageRegistry(nowNs),
          originals: { release: (id: string) => removed.push(id) },
          ownSpool: () => ({ removeDroppedRemnants: async () => {} }),
          view: () => null,
          nowNs,
        } as unknown as CopyReconcilerPorts);
        const comparison = reconciler.compare();
        if (isStopped) reconciler.stop();
        await comparison;
        assert.deepEqual(removed, expectedRemoved);
      },
    );
  }
});
