/** Two gateways compare their deliveries. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { PeerRequest } from '#node/cluster/peer/link/peer-route.ts';
import { DeliveryList } from '#node/cluster/shadow/duplicates/delivery-list.ts';
import { DuplicateFinder } from '#node/cluster/shadow/duplicates/duplicate-finder.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';

const TO = ['bob@partner.example'];

function createPair(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-duplicates-'));
  const state = { nowMs: 1_800_000_000_000, isPartitioned: false };
  const lists = { a: new DeliveryList(join(folder, 'a')), b: new DeliveryList(join(folder, 'b')) };
  t.after(async () => {
    await Promise.all([lists.a.close(), lists.b.close()]);
    rmSync(folder, { recursive: true });
  });
  const createFinder = (self: 'a' | 'b', other: 'a' | 'b') =>
    new DuplicateFinder({
      list: lists[self],
      otherGateways: () => [other],
      isOutOfContact: () => state.isPartitioned,
      nowMs: () => state.nowMs,
      client: {
        async request(_, { path }) {
          if (state.isPartitioned) throw new Error('unreachable');
          const query = new URLSearchParams(path.split('?')[1]);
          return (await lists[other].route.handle({ query } as PeerRequest)) as never;
        },
      },
    });
  const a = createFinder('a', 'b');
  const b = createFinder('b', 'a');
  /** Lets time pass and both gateways compare, and returns each one's count of possible duplicates. */
  async function advance(ms = 30_000): Promise<{ a: number; b: number }> {
    state.nowMs += ms;
    for (const gateway of [a, b]) await gateway.save();
    for (const gateway of [a, b]) await gateway.compareWhenDue();
    return { a: a.counts().possibleDoubles, b: b.counts().possibleDoubles };
  }
  return { a, b, state, advance, file: join(folder, 'a'), newId: () => newSpoolId('a', 1, state.nowMs) };
}

it('stores nothing while the holder is in contact', async (t) => {
  const { a, state, advance, file, newId } = createPair(t);
  a.onDelivered({ id: newId(), to: TO, holder: 'b' });
  await advance();
  state.isPartitioned = true;
  await advance();
  assert.equal(existsSync(file), false);
});

it('counts thousands of duplicates for a day, stores no address, and deletes its file after a week', async (t) => {
  const { a, b, advance, file, newId } = createPair(t);
  for (const id of Array.from({ length: 4500 }, newId))
    for (const gateway of [a, b]) gateway.onDelivered({ id, to: TO, holder: null });
  assert.deepEqual(await advance(), { a: 4500, b: 4500 });
  assert.deepEqual(a.counts(), b.counts());
  assert.doesNotMatch(readFileSync(file, 'utf8'), /bob/);
  assert.deepEqual(await advance(DAY_MS), { a: 0, b: 0 });
  await advance(6 * DAY_MS);
  assert.equal(existsSync(file), false);
  const id = newId();
  for (const gateway of [a, b]) gateway.onDelivered({ id, to: TO, holder: null });
  assert.deepEqual(await advance(), { a: 1, b: 1 });
});

it('counts a possible duplicate until the other gateway has responded, or for a day if that one was removed', async (t) => {
  const { a, state, advance, newId } = createPair(t);
  state.isPartitioned = true;
  a.addSuspects([newId()]);
  a.addSuspects([newId()], 'removed');
  assert.deepEqual(await advance(), { a: 2, b: 0 });
  state.isPartitioned = false;
  assert.deepEqual(await advance(), { a: 1, b: 0 });
  assert.equal(a.counts().duplicates.confirmed, 0);
  assert.deepEqual(await advance(DAY_MS), { a: 0, b: 0 });
});

it('still counts a possible duplicate that the other gateway delivered, if a crash may have lost the local record', async (t) => {
  const { a, b, state, advance, newId } = createPair(t);
  const crashed = newSpoolId('a', 1, state.nowMs - 1);
  const deletedOnBoth = newSpoolId('a', 1, state.nowMs - 1);
  const deletedHere = newId();
  for (const id of [crashed, deletedHere]) b.onDelivered({ id, to: TO, holder: null });
  a.addSuspects([crashed, deletedOnBoth, deletedHere]);
  await advance();
  assert.deepEqual(a.counts(), { possibleDoubles: 1, duplicates: { confirmed: 0, ids: [crashed] } });
  assert.deepEqual(await advance(DAY_MS), { a: 0, b: 0 });
});

it('finds a duplicate that is delivered after the gateways are back in contact', async (t) => {
  const { a, b, advance, newId } = createPair(t);
  const id = newId();
  b.onDelivered({ id, to: TO, holder: null });
  await advance();
  a.onDelivered({ id, to: TO, holder: 'b' });
  assert.deepEqual(await advance(), { a: 1, b: 1 });
});

it('removes expired deliveries from the disk, however many newer ones there are', async (t) => {
  const { a, advance, file, newId } = createPair(t);
  const oldId = newId();
  a.onDelivered({ id: oldId, to: TO, holder: null });
  await advance(6 * DAY_MS);
  for (let n = 0; n < 5; n++) a.onDelivered({ id: newId(), to: TO, holder: null });
  await advance();
  assert.ok(readFileSync(file, 'utf8').includes(oldId));
  await advance(DAY_MS);
  assert.ok(!readFileSync(file, 'utf8').includes(oldId));
});
