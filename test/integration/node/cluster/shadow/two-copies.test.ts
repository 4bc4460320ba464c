/**
 * Waiting messages stay on two gateways through drains, takeovers, restarts and replacements, and nobody gets one twice.
 * `SEALGATE_SEED=n` runs one simulation again, `SEALGATE_STEPS=n` makes it longer.
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { queuedMessageWarnings } from '#node/admin/features/system/cluster/uncopied-messages.ts';
import type { DrainState } from '#node/cluster/shadow/protocol/drain-protocol.ts';
import { readPriorProgress } from '#node/cluster/shadow/protocol/prior-progress.ts';
import { onHoldMarker } from '#node/cluster/shadow/protocol/progress.ts';
import { watchSpoolPolicy } from '#node/cluster/shadow/protocol/spool-policy.ts';
import type { UncopiedMessages } from '#node/cluster/shadow/protocol/uncopied.ts';
import { submitQueueCommand } from '#node/storage/queue/queue-command.ts';
import { buildQueueId } from '#node/storage/queue/queue-header.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import {
  buildQuarantineId,
  deleteQuarantineEntry,
  listQuarantineEntries,
} from '#node/storage/spool/quarantine-folder.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { findCopies } from '#test/support/cluster/two-copies.ts';
import { until } from '#test/support/gateway/until.ts';
import { FakeCluster } from './fake-cluster.ts';
import { seededRandom } from './virtual-time.ts';
import { WaitingWorld } from './waiting-world.ts';

const { SEALGATE_SEED, SEALGATE_STEPS = '10' } = process.env;
const SEEDS = SEALGATE_SEED ? [Number(SEALGATE_SEED)] : [1, 2, 3, 4];
const QUARANTINED = 'held@a.example';
const QUARANTINED_TOO = 'held@b.example';
const DEFERRED = 'later@a.example';
const DELIVERED = 'now@a.example';

async function createWorld(t: TestContext, ...names: string[]): Promise<WaitingWorld> {
  const world = await WaitingWorld.of(names);
  t.after(() => world.remove());
  return world;
}

const quarantinedRecipients = (world: WaitingWorld, id: string): string[] =>
  listQuarantineEntries(world.ownerOf(id).layout).flatMap(({ spoolId, metadata }) =>
    spoolId === id ? (metadata?.recipients ?? []) : [],
  );

describe('waiting messages', { concurrency: true }, () => {
  for (const seed of SEEDS) {
    it(`have a second copy after each step of a simulation, seed ${seed}`, async (t) => {
      const world = await createWorld(t, ...['a', 'b', 'c'].slice(0, 2 + (seed % 2)));
      const random = seededRandom(seed);
      const ids = [
        await world.accept('a', QUARANTINED),
        await world.accept('a', DEFERRED),
        await world.accept('b', DELIVERED, QUARANTINED, DEFERRED),
      ];
      const steps = [
        (node: string) => world.drain(node),
        (node: string) => world.drain(node),
        (node: string) => world.fail(node),
        (node: string) => world.restart(node),
        (node: string) => world.replace(node, 'new'),
        (node: string) => world.replace(node, 'same'),
      ];
      // A failure within a round trip of a delivery or a new copy may repeat the delivery.
      const isReported = (): boolean =>
        world.cluster.isReported(world.ownerOf(ids[2]!).node, ids[2]!, DELIVERED);
      for (let n = 0; n < Number(SEALGATE_STEPS); n++) {
        await world.until(isReported, 'the delivery is not reported');
        await steps[random.next(steps.length)]!(world.ownerOf(ids[random.next(ids.length)]!).node);
      }
      assert.deepEqual(world.delivered, [`${ids[2]} ${DELIVERED}`], world.steps.join(', '));
      assert.deepEqual(quarantinedRecipients(world, ids[2]!), [QUARANTINED]);
    });
  }

  it('survive two drains and a failure', async (t) => {
    const world = await createWorld(t, 'a', 'b', 'c');
    const ids = [await world.accept('a', QUARANTINED), await world.accept('a', DEFERRED)];
    for (const _ of [1, 2]) await world.drain(world.ownerOf(ids[0]!).node);
    await world.fail(world.ownerOf(ids[0]!).node);
    assert.deepEqual(quarantinedRecipients(world, ids[0]!), [QUARANTINED]);
  });

  it('are copied from the quarantined file if they predate the cluster, or else are reported', async (t) => {
    const world = await createWorld(t, 'a', 'b');
    await world.stop('b');
    const quarantined = await world.accept('a', QUARANTINED);
    const deferred = await world.accept('a', DEFERRED);
    for (const id of [quarantined, deferred])
      rmSync(join(world.cluster.at('a').layout.spoolRetained, `${id}.sgf`));
    await world.restart('a');
    await world.start('b');
    const listUncopied = async (): Promise<UncopiedMessages> =>
      (await world.cluster.request('b', 'a', 'GET', '/uncopied')) as UncopiedMessages;
    const expected = JSON.stringify({ count: 1, ids: [deferred], withoutOriginal: 1 });
    await world.until(
      async () => JSON.stringify(await listUncopied()) === expected,
      'the messages without a copy are not listed',
    );
    await world.until(() => findCopies(world.cluster.at('b'), quarantined).length === 1, 'not copied');
    world.cluster.depart('a');
    await world.until(async () => {
      const { left, handedOver, waitsFor } = (await world.cluster.request(
        'a',
        'a',
        'GET',
        '/drain',
      )) as DrainState;
      return left === 1 && handedOver === 1 && waitsFor.startsWith('1 message cannot be copied');
    }, 'the drain does not say why it waits');
    const { layout } = world.cluster.at('a');
    assert.match(queuedMessageWarnings(layout).join(), /deferred now \(1\) get no second copy/);
    await world.until(
      () => listQueue(layout).deferred[0]?.held === false,
      'the queued message is still on hold',
    );
  });

  it('stay on hold in a takeover when an operator has put them on hold, but not when a drain has', async (t) => {
    const world = await createWorld(t, 'a', 'b');
    const onHold = await world.accept('a', DEFERRED);
    const other = await world.accept('a', DEFERRED);
    const queueId = buildQueueId(onHold, 0, [DEFERRED]);
    submitQueueCommand(world.cluster.at('a').layout, { command: 'hold', queueId, by: 'cli' }, Date.now());
    const progressFile = join(world.cluster.at('b').layout.shadow, 'a', 'progress.jsonl');
    await world.until(
      () => existsSync(progressFile) && readFileSync(progressFile, 'utf8').includes(onHoldMarker([DEFERRED])),
      'not reported',
    );
    const isOnHold = (id: string): boolean | undefined =>
      listQueue(world.ownerOf(id).layout).deferred.find(({ spoolId }) => spoolId === id)?.held;
    for (const step of [() => world.fail('a'), () => world.drain('b')]) {
      await step();
      await world.until(() => [onHold, other].every((id) => isOnHold(id) !== undefined), 'not queued');
      assert.equal(isOnHold(onHold), true);
      assert.equal(isOnHold(other), false);
    }
  });
});

describe('a message that an operator has deleted', { concurrency: true }, () => {
  it('loses its copy', async (t) => {
    const world = await createWorld(t, 'a', 'b');
    const id = await world.accept('a', QUARANTINED);
    assert.ok(deleteQuarantineEntry(world.cluster.at('a').layout, buildQuarantineId(id, [QUARANTINED])));
    await world.until(() => findCopies(world.cluster.at('b'), id).length === 0, 'the copy is still there');
  });

  it('does not come back with the rest of the message in a drain', async (t) => {
    const world = await createWorld(t, 'a', 'b');
    const id = await world.accept('a', QUARANTINED, QUARANTINED_TOO);
    assert.ok(deleteQuarantineEntry(world.cluster.at('a').layout, buildQuarantineId(id, [QUARANTINED])));
    await world.drain('a');
    assert.deepEqual(quarantinedRecipients(world, id), [QUARANTINED_TOO]);
  });

  it('is known as deleted or bounced from the event log if the holder of the copy was not notified', async (t) => {
    const cluster = await FakeCluster.of(['a', 'b']);
    t.after(() => cluster.remove());
    const id = newSpoolId('a', 1, Date.now());
    await cluster.at('a').accept(id, Buffer.from('sealed'));
    const notice = buildQueueId(id, 2, [DELIVERED, 'password']);
    const actions = [
      ['HeldMailDropped', buildQuarantineId(id, [QUARANTINED]), QUARANTINED],
      ['HeldMailReturned', buildQuarantineId(id, [QUARANTINED_TOO]), QUARANTINED_TOO],
      ['QueuedMailDeleted', buildQueueId(id, 0, [DEFERRED]), DEFERRED],
      ['QueuedMailDeleted', notice, DELIVERED],
    ] as const;
    for (const [type, part, address] of actions)
      cluster.record(id, { type, part, sender: 's@b.example', recipients: [address], at: 1 });
    await cluster.end('a');
    const { layout } = cluster.at('b');
    await until(
      () => readPriorProgress(layout, id) !== null,
      60_000,
      () => 'not adopted',
    );
    const { recipients, bounced, sentIds } = readPriorProgress(layout, id)!;
    assert.deepEqual([...recipients], [QUARANTINED, DEFERRED]);
    assert.deepEqual([...bounced], [QUARANTINED_TOO]);
    assert.equal(sentIds.has(notice), true);
  });
});

describe('a gateway that is restored from a backup', { concurrency: true }, () => {
  it('loses no message that it accepted after the backup, and repeats no delivery of one', async (t) => {
    const world = await createWorld(t, 'a', 'b');
    const beforeBackup = await world.accept('a', QUARANTINED, DEFERRED);
    const restore = await world.backUp('a');
    const afterBackup = await world.accept('a', DELIVERED, QUARANTINED, DEFERRED);
    const progressFile = join(world.cluster.at('b').layout.shadow, 'a', 'progress.jsonl');
    await world.until(
      () => existsSync(progressFile) && readFileSync(progressFile, 'utf8').includes(`["${DELIVERED}"]`),
      'not reported',
    );
    await restore();
    assert.equal(world.ownerOf(beforeBackup).node, 'a');
    assert.equal(world.ownerOf(afterBackup).node, 'b');
    assert.deepEqual(quarantinedRecipients(world, afterBackup), [QUARANTINED]);
    assert.deepEqual(world.delivered, [`${afterBackup} ${DELIVERED}`]);
    await world.accept('a', DEFERRED);
  });

  it('loses no message if its epoch has advanced since the backup', async (t) => {
    const world = await createWorld(t, 'a', 'b');
    const restore = await world.backUp('a');
    const id = await world.accept('a', QUARANTINED);
    await world.fail('a');
    await world.drain('b');
    await restore();
    assert.deepEqual(quarantinedRecipients(world, id), [QUARANTINED]);
  });
});

describe('a removed gateway', () => {
  it('accepts and delivers nothing, and hands back what only it has when it joins again', async (t) => {
    const world = await createWorld(t, 'a', 'b');
    const copied = await world.accept('a', QUARANTINED, DEFERRED);
    await world.stop('b');
    const uncopied = await world.accept('a', QUARANTINED, DEFERRED);
    await world.stop('a');
    await world.cluster.loseAndRemove('a');
    await world.start('b');
    await world.start('a');
    const removed = world.cluster.at('a');
    assert.equal(watchSpoolPolicy(removed.layout.spoolPolicy, assert.fail).current()?.accepting, false);
    assert.deepEqual(await removed.verdicts(copied, uncopied), ['wait', 'wait']);
    assert.equal(removed.shadow.counts().refusing, true);
    const joined = await world.replace('a', 'same');
    assert.equal(world.ownerOf(copied).node, 'b');
    assert.equal(world.ownerOf(uncopied).node, joined);
  });
});
