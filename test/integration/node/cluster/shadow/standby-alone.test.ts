/**
 * A pair without a witness: `a` is the voter (the only etcd member with a vote) and `b` the standby. What the standby
 * reports while the voter is unreachable, and which holds survive the voter's return.
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { onHoldMarker } from '#node/cluster/shadow/protocol/progress.ts';
import type { UncopiedMessages } from '#node/cluster/shadow/protocol/uncopied.ts';
import { submitQueueCommand } from '#node/storage/queue/queue-command.ts';
import { buildQueueId } from '#node/storage/queue/queue-header.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { WaitingWorld } from './waiting-world.ts';

const TAKEOVER_AFTER_MS = 4000;
const DEFERRED = 'later@a.example';

async function createPair(t: TestContext, takeoverAfterMs: number | 'never'): Promise<WaitingWorld> {
  const world = await WaitingWorld.pair(takeoverAfterMs);
  t.after(() => world.remove());
  return world;
}

/** Undefined if the gateway has not queued the message. */
const isOnHold = (world: WaitingWorld, node: string, id: string): boolean | undefined =>
  listQueue(world.cluster.at(node).layout).deferred.find(({ queueId }) => queueId.startsWith(id))?.held;

async function setHold(
  world: WaitingWorld,
  node: string,
  id: string,
  isOn: boolean,
  address = DEFERRED,
): Promise<void> {
  const command = {
    command: isOn ? 'hold' : 'release',
    queueId: buildQueueId(id, 0, [address]),
    by: 'test',
  } as const;
  submitQueueCommand(world.cluster.at(node).layout, command, Date.now());
  await world.until(() => isOnHold(world, node, id) === isOn, 'hold not changed');
}

describe('the standby without its voter', { concurrency: true }, () => {
  it('does not count the copies on the voter until it responds again', async (t) => {
    const world = await createPair(t, 'never');
    const id = await world.accept('b', DEFERRED);
    world.cluster.expireLeaseLocally('b');
    const readReportedCounts = async () => {
      const { mirrored, unmirrored } = world.cluster.at('b').shadow.counts();
      const { ids } = (await world.cluster.request('b', 'b', 'GET', '/uncopied')) as UncopiedMessages;
      return { mirrored, unmirrored, uncopiedIds: ids };
    };
    assert.deepEqual(await readReportedCounts(), { mirrored: 1, unmirrored: 0, uncopiedIds: [] });
    world.cluster.cutLink('a', 'b');
    assert.deepEqual(await readReportedCounts(), { mirrored: 0, unmirrored: 1, uncopiedIds: [id] });
    world.cluster.restoreLink('a', 'b');
    assert.deepEqual(await readReportedCounts(), { mirrored: 1, unmirrored: 0, uncopiedIds: [] });
  });

  it('keeps a message on hold after reconnecting if the voter has put its archive copy on hold', async (t) => {
    const world = await createPair(t, TAKEOVER_AFTER_MS);
    const { cluster } = world;
    const archive = 'later-copy@a.example';
    const id = await world.accept('a', archive);
    cluster.cutLink('a', 'b');
    cluster.expireLeaseLocally('b');
    cluster.cutOff('b');
    await world.until(() => isOnHold(world, 'b', id) === false, 'not taken over');
    await setHold(world, 'a', id, true, archive);
    cluster.restoreLink('a', 'b');
    cluster.rejoin('b');
    await world.check('heal');
    assert.equal(isOnHold(world, world.ownerOf(id).node, id), true);
  });

  it('keeps each hold and release, whichever gateway it was made on, also across a restart', async (t) => {
    const world = await createPair(t, TAKEOVER_AFTER_MS);
    const { cluster } = world;
    const changes: { id: string; node: string; isOn: boolean }[] = [];
    for (const node of ['a', 'b'])
      for (const isOn of [true, false]) changes.push({ id: await world.accept('a', DEFERRED), node, isOn });
    for (const { id, isOn } of changes) if (!isOn) await setHold(world, 'a', id, true);
    const progress = join(cluster.at('b').layout.shadow, 'a', 'progress.jsonl');
    const isReported = (id: string): boolean =>
      existsSync(progress) &&
      readFileSync(progress, 'utf8')
        .split('\n')
        .some((line) => line.includes(id) && line.includes(onHoldMarker([DEFERRED])));
    await world.until(() => changes.every(({ id, isOn }) => isOn || isReported(id)), 'holds not reported');
    cluster.cutLink('a', 'b');
    cluster.expireLeaseLocally('b');
    cluster.cutOff('b');
    await world.until(
      () => changes.every(({ id, isOn }) => isOnHold(world, 'b', id) === !isOn),
      'not taken over',
    );
    for (const { id, node, isOn } of changes) await setHold(world, node, id, isOn);
    await world.stop('b');
    await world.start('b');
    cluster.restoreLink('a', 'b');
    cluster.rejoin('b');
    await world.check('heal');
    assert.deepEqual(
      changes.map(({ id }) => isOnHold(world, world.ownerOf(id).node, id)),
      changes.map(({ isOn }) => isOn),
    );
  });
});
