/** Several gateways hold copies from a lost gateway: each message continues in exactly one place, whichever response is lost. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterEach, describe, it, type TestContext } from 'node:test';
import { copyRoutes } from '#node/cluster/shadow/holder/copy-routes.ts';
import { CopyStore } from '#node/cluster/shadow/holder/copy-store.ts';
import { OwnerJournal } from '#node/cluster/shadow/holder/owner-journal.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { until } from '#test/support/gateway/until.ts';
import { FakeCluster } from './fake-cluster.ts';

const TIMEOUT_MS = 20_000;
let cluster: FakeCluster;
afterEach(() => cluster?.remove());

/** The gateways that own the message. */
const listOwners = (id: string): string[] =>
  [...cluster.gateways.values()]
    .filter(({ layout, names }) => names(layout.spoolReady).includes(`${id}.sgf`))
    .map(({ node }) => node);

/** The copy routes of gateway `c`, which has owned the spool of `a` since epoch 2. */
function createClaimant(t: TestContext): {
  readonly store: CopyStore;
  readonly journal: OwnerJournal;
  call(from: string, path: string, request: object): Promise<unknown>;
} {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-grants-'));
  const store = new CopyStore(folder, 0);
  const journal = new OwnerJournal(store.ownerFolder('a'));
  t.after(async () => {
    await Promise.all([journal.close(), store.close()]);
    rmSync(folder, { recursive: true });
  });
  const routes = copyRoutes({
    self: () => 'c',
    store,
    getOwnerJournal: () => journal,
    standby: { recordContact: () => {} },
    takeover: { getSpoolState: () => ({ epoch: 2, owner: 'c' }), findNewerClaim: () => null },
  } as unknown as Parameters<typeof copyRoutes>[0]);
  const post = routes.find(({ method }) => method === 'POST')!;
  return {
    store,
    journal,
    async call(from, path, request) {
      const body = Readable.from([Buffer.from(JSON.stringify(request))]);
      const response = await post.handle({
        from,
        path: path.split('/'),
        query: new URLSearchParams(),
        headers: {},
        body,
      });
      return response.body
        ? JSON.parse(Buffer.from(response.body as Uint8Array).toString('utf8'))
        : response.status;
    },
  };
}

describe('a gateway that has taken over another one', () => {
  it('keeps a copy that it has recorded as adopted, although the owner asked to discard it', async (t) => {
    const { store, journal, call } = createClaimant(t);
    const id = newSpoolId('a', 1, Date.now());
    const other = newSpoolId('a', 1, Date.now());
    for (const spoolId of [id, other])
      await store.put('a', 1, spoolId, Readable.from([Buffer.from('mail')]), 4);
    await journal.recordAdopted([id], 2, 'c');
    assert.equal(await call('a', 'discard', { epoch: 3, ids: [id, other] }), 204);
    assert.deepEqual([...store.listEpochs('a')[0]!.ids], [id]);
  });

  it('grants a message to a holder if it was adopted in an earlier epoch and has since returned to its owner', async (t) => {
    const { journal, call } = createClaimant(t);
    const ids = [newSpoolId('a', 1, Date.now())];
    await journal.recordAdopted(ids, 1, 'c');
    assert.deepEqual(await call('b', 'grant/1', { of: 'a', epoch: 2, ids }), { granted: ids, taken: [] });
    assert.deepEqual(await call('d', 'grant/1', { of: 'a', epoch: 2, ids }), { granted: [], taken: ids });
  });

  it('grants a message to only one of two holders, and reports the grant to the returning owner', async (t) => {
    const { call } = createClaimant(t);
    const ids = [newSpoolId('a', 1, Date.now())];
    const [toB, toD, toA] = await Promise.all([
      call('b', 'grant', { of: 'a', epoch: 2, ids }),
      call('d', 'grant', { of: 'a', epoch: 2, ids }),
      call('a', 'adopted', { since: 1, epoch: 3, ids }),
    ]);
    assert.deepEqual(toB, { granted: ids, taken: [] });
    assert.deepEqual(toD, { granted: [], taken: ids });
    assert.deepEqual(toA, { ids, claimants: [], granted: [{ node: 'b', ids }] });
  });
});

describe('a message that was granted to its holder', () => {
  it('is not lost if the owner returns before the holder learns of the grant', async () => {
    cluster = await FakeCluster.of(['a', 'b', 'c']);
    const a = cluster.at('a');
    const ids: string[] = [];
    // One message is copied to `b`, and the other to `c`.
    for (const [holder, other] of [
      ['b', 'c'],
      ['c', 'b'],
    ] as const) {
      const id = newSpoolId('a', 1, Date.now());
      cluster.cutLink('a', other);
      assert.ok(await a.accept(id, Buffer.from(holder)));
      cluster.restoreLink('a', other);
      ids.push(id);
    }
    cluster.dropResponses('/shadow/grant');
    cluster.cutOff('a');
    await until(
      () => ids.some((id) => listOwners(id).length === 2),
      TIMEOUT_MS,
      () => 'not taken over',
    );
    cluster.rejoin('a');
    await until(
      () => !a.shadow.counts().returning,
      TIMEOUT_MS,
      () => 'still returning',
    );
    cluster.dropResponses(null);
    const countOwners = (): number[] => ids.map((id) => listOwners(id).length);
    await until(
      () => countOwners().every((count) => count === 1),
      TIMEOUT_MS,
      () => JSON.stringify(countOwners()),
    );
  });
});
