/**
 * A pair without a witness: `a` is the voter (the only etcd member with a vote) and `b` the standby. The standby takes
 * over the messages of an unresponsive voter, and the two reconcile when they reconnect.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { prepareHandBack } from '#node/cluster/shadow/hand-back.ts';
import { submitQueueCommand } from '#node/storage/queue/queue-command.ts';
import { buildQueueId } from '#node/storage/queue/queue-header.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import {
  buildQuarantineId,
  deleteQuarantineEntry,
  listQuarantineEntries,
} from '#node/storage/spool/quarantine-folder.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { findOwners } from '#test/support/cluster/two-copies.ts';
import { WaitingWorld } from './waiting-world.ts';

const TAKEOVER_AFTER_MS = 4000;
const QUARANTINED = 'held@a.example';
const DEFERRED = 'later@a.example';
const DEFERRED_TOO = 'later@b.example';

async function createPair(
  t: TestContext,
  ...options: Parameters<typeof WaitingWorld.pair>
): Promise<WaitingWorld> {
  const world = await WaitingWorld.pair(...options);
  t.after(() => world.remove());
  return world;
}

const getStandbyCounts = (world: WaitingWorld) => world.cluster.at('b').shadow.counts();

async function stopVoter(world: WaitingWorld): Promise<void> {
  world.cluster.expireLeaseLocally('b');
  await world.stop('a');
}

async function restartVoter(world: WaitingWorld): Promise<void> {
  await world.start('a');
  world.cluster.rejoin('b');
}

function cutLink({ cluster }: WaitingWorld): void {
  cluster.cutLink('a', 'b');
  cluster.expireLeaseLocally('b');
  cluster.cutOff('b');
}

function healLink({ cluster }: WaitingWorld): void {
  cluster.restoreLink('a', 'b');
  cluster.rejoin('b');
}

const waitUntilOwnedBy = (world: WaitingWorld, node: string, ids: readonly string[]): Promise<void> =>
  world.until(
    () => ids.every((id) => findOwners([world.cluster.at(node)], id).length === 1),
    `not on ${node}`,
  );

/** Dequeues a deferred recipient, as a delivery or an operator's deletion does. */
async function finishRecipient(
  world: WaitingWorld,
  node: string,
  id: string,
  index: number,
  address: string,
): Promise<void> {
  const { layout } = world.cluster.at(node);
  const queueId = buildQueueId(id, index, [address]);
  submitQueueCommand(layout, { command: 'delete', queueId, by: 'test' }, Date.now());
  await world.until(
    () => !listQueue(layout).deferred.some((entry) => entry.queueId === queueId),
    'still queued',
  );
}

describe('the standby of a pair', { concurrency: true }, () => {
  it('takes over after the stated time, also across its own restart, and the returning voter delivers nothing until it knows what was taken', async (t) => {
    const world = await createPair(t, TAKEOVER_AFTER_MS);
    const quarantined = await world.accept('a', QUARANTINED);
    const deferred = await world.accept('a', DEFERRED);
    const sent = await world.accept('a', DEFERRED);
    const diedMs = Date.now();
    await stopVoter(world);
    await world.until(
      () => getStandbyCounts(world).takeover?.outlook === 'due',
      'the takeover outlook has not changed as expected',
    );
    assert.deepEqual(getStandbyCounts(world).heldFor, [{ node: 'a', messages: 3 }]);
    assert.ok(getStandbyCounts(world).takeover!.atMs! > diedMs + TAKEOVER_AFTER_MS - 2500);
    await waitUntilOwnedBy(world, 'b', [quarantined, deferred, sent]);
    await finishRecipient(world, 'b', sent, 0, DEFERRED);
    world.waiting.delete(sent);
    await world.stop('b');
    await world.start('b');
    await world.until(
      async () => (await world.cluster.at('b').verdicts(deferred))[0] === 'proceed',
      'the message is still fenced',
    );
    assert.equal(getStandbyCounts(world).takenOver, 3);
    assert.deepEqual(getStandbyCounts(world).heldFor, []);
    world.cluster.cutLink('a', 'b');
    await world.start('a');
    assert.deepEqual(await world.cluster.at('a').verdicts(deferred, sent), ['wait', 'wait']);
    healLink(world);
    await world.check('the voter returns');
    assert.equal(world.ownerOf(quarantined).node, 'b');
    assert.equal(world.ownerOf(deferred).node, 'b');
    assert.deepEqual(await world.cluster.at('a').verdicts(deferred, sent), ['drop', 'drop']);
    assert.equal(getStandbyCounts(world).takenOver, 0);
    assert.equal(getStandbyCounts(world).takeover, null);
  });

  it('takes nothing during a short restart of the voter', async (t) => {
    const world = await createPair(t, 60_000);
    const id = await world.accept('a', DEFERRED);
    await stopVoter(world);
    await world.until(
      () => getStandbyCounts(world).takeover?.outlook === 'due',
      'the takeover outlook has not changed as expected',
    );
    await restartVoter(world);
    await world.until(
      async () => (await world.cluster.at('a').verdicts(id))[0] === 'proceed',
      'the message is still fenced',
    );
    await world.check('restart');
    assert.equal(world.ownerOf(id).node, 'a');
    assert.equal(getStandbyCounts(world).adopted, 0);
  });

  for (const outlook of ['never', 'older-release'] as const) {
    it(`takes nothing over, and reports why, if ${outlook === 'never' ? 'takeover is turned off' : 'the voter runs an older release'}`, async (t) => {
      const world = await createPair(t, outlook === 'never' ? 'never' : 1000, ({ earlierReleases }) => {
        if (outlook === 'older-release') earlierReleases.add('a');
      });
      await world.accept('a', DEFERRED);
      await stopVoter(world);
      await world.until(
        () => getStandbyCounts(world).takeover !== null,
        'the takeover outlook has not changed as expected',
      );
      const { takeover, heldFor, adopted } = getStandbyCounts(world);
      assert.deepEqual(takeover, { node: 'a', outlook, atMs: null });
      assert.deepEqual(heldFor, [{ node: 'a', messages: 1 }]);
      assert.equal(adopted, 0);
    });
  }

  it('reconciles with the voter after a partition in which each took over the other, and keeps the changes of both', async (t) => {
    const world = await createPair(t, TAKEOVER_AFTER_MS);
    const untouched = await world.accept('a', DEFERRED);
    const deleted = await world.accept('a', QUARANTINED);
    const partlyDelivered = await world.accept('a', DEFERRED, DEFERRED_TOO);
    const onHold = await world.accept('a', DEFERRED);
    const deletedOnBoth = await world.accept('a', DEFERRED);
    const acceptedByStandby = await world.accept('b', QUARANTINED, DEFERRED);
    cutLink(world);
    await waitUntilOwnedBy(world, 'b', [untouched, deleted, partlyDelivered, onHold, deletedOnBoth]);
    await waitUntilOwnedBy(world, 'a', [acceptedByStandby]);
    const { layout } = world.cluster.at('a');
    deleteQuarantineEntry(layout, buildQuarantineId(deleted, [QUARANTINED]));
    submitQueueCommand(
      layout,
      { command: 'hold', queueId: buildQueueId(onHold, 0, [DEFERRED]), by: 'test' },
      Date.now(),
    );
    await finishRecipient(world, 'a', partlyDelivered, 0, DEFERRED);
    for (const node of ['a', 'b']) await finishRecipient(world, node, deletedOnBoth, 0, DEFERRED);
    for (const id of [deleted, deletedOnBoth]) world.waiting.delete(id);
    await world.stop('a');
    await world.start('a');
    await world.until(
      async () => (await world.cluster.at('a').verdicts(untouched))[0] === 'proceed',
      'the message is still fenced',
    );
    healLink(world);
    await world.check('heal');
    assert.equal(world.ownerOf(untouched).node, 'b');
    for (const id of [partlyDelivered, onHold, acceptedByStandby]) assert.equal(world.ownerOf(id).node, 'a');
    assert.deepEqual(listQuarantineEntries(world.cluster.at('b').layout), []);
    await world.until(
      () => world.cluster.at('a').shadow.counts().possibleDoubles === 0,
      'deleted on both sides',
    );
    await world.drain('b');
    await world.drain('a');
  });

  it('reports the same duplicates as the voter, whoever accepted them and however long after the partition', async (t) => {
    const world = await createPair(t, TAKEOVER_AFTER_MS);
    const early = await world.accept('a', DEFERRED);
    const split = await world.accept('a', DEFERRED, DEFERRED_TOO);
    const acceptedByStandby = await world.accept('b', DEFERRED);
    const late = await world.accept('b', DEFERRED);
    const deliver = (node: string, spoolId: string, to = DEFERRED): Promise<void> =>
      world.cluster.at(node).notify({ type: 'delivered', spoolId, queueId: `${spoolId}.0`, to: [to] });
    const waitUntilBothList = (...ids: string[]): Promise<void> =>
      world.until(
        () =>
          world.running.every(({ shadow }) => {
            const { possibleDoubles, duplicates } = shadow.counts();
            return isDeepStrictEqual(
              [possibleDoubles, duplicates.confirmed, duplicates.ids.toSorted()],
              [ids.length, ids.length, ids.toSorted()],
            );
          }),
        'other duplicates',
      );
    await deliver('a', early); // The cut is not noticed yet.
    cutLink(world);
    await waitUntilOwnedBy(world, 'b', [early, split]);
    await waitUntilOwnedBy(world, 'a', [acceptedByStandby, late]);
    for (const id of [early, split, acceptedByStandby, late]) await deliver('b', id);
    await deliver('a', acceptedByStandby);
    await deliver('a', split, DEFERRED_TOO);
    assert.deepEqual(getStandbyCounts(world).duplicates, { confirmed: 0, ids: [acceptedByStandby, late] });
    await world.stop('b');
    await world.start('b');
    healLink(world);
    await waitUntilBothList(early, acceptedByStandby);
    await deliver('a', late);
    await waitUntilBothList(early, acceptedByStandby, late);
  });

  it('takes over during a partition only what was waiting when it began', async (t) => {
    const world = await createPair(t, TAKEOVER_AFTER_MS);
    const { cluster } = world;
    const waiting = await world.accept('a', DEFERRED);
    const sent = await world.accept('a', DEFERRED);
    await finishRecipient(world, 'a', sent, 0, DEFERRED);
    world.waiting.delete(sent);
    await world.until(() => getStandbyCounts(world).held === 1, 'not discarded');
    cutLink(world);
    const duringCut = newSpoolId('a', 1, Date.now());
    assert.equal(await cluster.at('a').accept(duringCut, Buffer.from(DEFERRED)), false);
    world.waiting.add(duringCut);
    await waitUntilOwnedBy(world, 'b', [waiting]);
    healLink(world);
    await world.check('heal');
    assert.equal(world.ownerOf(duringCut).node, 'a');
    assert.equal(getStandbyCounts(world).adopted, 1);
  });

  it('keeps the messages that it accepted during a partition, although their copies arrive before its new lease', async (t) => {
    const world = await createPair(t, TAKEOVER_AFTER_MS);
    const { cluster } = world;
    cutLink(world);
    const id = newSpoolId('b', 1, Date.now());
    assert.equal(await cluster.at('b').accept(id, Buffer.from(DEFERRED)), false);
    world.waiting.add(id);
    await world.until(
      () => getStandbyCounts(world).takeover?.outlook === 'done',
      'the takeover is not complete',
    );
    assert.deepEqual(await cluster.at('b').verdicts(id), ['proceed']); // Its delivery may have begun.
    cluster.restoreLink('a', 'b');
    await world.until(() => getStandbyCounts(world).mirrored === 1, 'not copied');
    cluster.publishView();
    assert.deepEqual(cluster.spoolOf('b'), { epoch: 1, owner: 'b' });
    healLink(world);
    await world.check('heal');
    assert.equal(world.ownerOf(id).node, 'b');
    assert.equal(cluster.at('a').shadow.counts().adopted, 0);
  });

  it('keeps what it took over when the voter is removed, and nothing is delivered again when that machine rejoins', async (t) => {
    const world = await createPair(t, TAKEOVER_AFTER_MS);
    const kept = await world.accept('a', QUARANTINED);
    const sent = await world.accept('a', DEFERRED);
    const { layout } = world.cluster.at('a');
    await stopVoter(world);
    await waitUntilOwnedBy(world, 'b', [kept, sent]);
    await finishRecipient(world, 'b', sent, 0, DEFERRED);
    world.waiting.delete(sent);
    await world.cluster.loseAndRemove('a');
    world.cluster.voter = 'b';
    world.cluster.rejoin('b');
    await prepareHandBack(layout, 'a');
    world.cluster.admit('c', 'a');
    await world.start('c');
    await world.check('rejoin');
    assert.equal(world.ownerOf(kept).node, 'b');
    await world.until(() => findOwners(world.running, sent).length === 0, 'delivered again');
  });
});
