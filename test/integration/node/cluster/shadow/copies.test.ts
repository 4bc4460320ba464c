/**
 * Copies of accepted messages on another gateway: made before the 250 reply, dropped on completion, and adopted when
 * the owner is lost.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, it } from 'node:test';
import { readPriorProgress } from '#node/cluster/shadow/protocol/prior-progress.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { until } from '#test/support/gateway/until.ts';
import { FakeCluster, type FakeGateway } from './fake-cluster.ts';

const TIMEOUT_MS = 20_000;
const TAKEOVER_TIMEOUT_MS = 60_000; // A gateway that was briefly busy has asked the others not to take over for half of this time.

let cluster: FakeCluster;
afterEach(() => cluster?.remove());

const fileName = (id: string): string => `${id}.sgf`;
const newMessageId = (node: string): string => newSpoolId(node, 1, Date.now());
const listCopies = (gateway: FakeGateway): string[] =>
  gateway.names(gateway.layout.shadow).filter((name) => name.endsWith('.sgf'));
const failWith = (reason: string) => () => reason;

/** The pipeline has queued one copy of the message, and the original is kept. */
async function queueCopy(gateway: FakeGateway, id: string, ...recipients: string[]): Promise<string> {
  const queueId = `${id}.0.0123456789ab`;
  const { layout } = gateway;
  writeFileSync(join(layout.queueReady, fileName(queueId)), 'queued');
  writeFileSync(
    join(layout.spoolRetained, fileName(id)),
    readFileSync(join(layout.spoolReady, fileName(id))),
  );
  rmSync(join(layout.spoolReady, fileName(id)));
  await gateway.notify({
    type: 'decided',
    spoolId: id,
    recipients: recipients.map((recipient) => ({
      recipient,
      copies: [{ queueId, deliverTo: recipient }],
      isIncomplete: false,
    })),
    queued: [queueId],
    hasQuarantinedPart: false,
  });
  return queueId;
}

describe('a message with a copy', () => {
  it('is stored byte for byte on another gateway before it is accepted, small or large', async () => {
    cluster = await FakeCluster.of(['a', 'b', 'c']);
    const a = cluster.at('a');
    for (const size of [10, 3_000_000]) {
      const id = newMessageId('a');
      const bytes = randomBytes(size);
      assert.equal(await a.accept(id, bytes), true);
      const holders = [cluster.at('b'), cluster.at('c')].filter((gateway) =>
        listCopies(gateway).includes(fileName(id)),
      );
      assert.equal(holders.length, 1);
      assert.deepEqual(readFileSync(join(holders[0]!.layout.shadow, 'a', '1', fileName(id))), bytes);
    }
    assert.equal(a.shadow.counts().mirrored, 2);
    assert.equal(a.shadow.counts().unmirrored, 0);
  });

  it('is also copied if it is large and comes from the portal or webmail', async () => {
    cluster = await FakeCluster.of(['a', 'b']);
    const { layout, accept } = cluster.at('a');
    for (const incoming of [layout.portalBackendIncoming, layout.webmailIncoming])
      assert.equal(await accept(newMessageId('a'), randomBytes(3_000_000), incoming), true, incoming);
  });

  it('loses the copy when everything derived from it has been delivered', async () => {
    cluster = await FakeCluster.of(['a', 'b']);
    const a = cluster.at('a');
    const b = cluster.at('b');
    const id = newMessageId('a');
    await a.accept(id, Buffer.from('mail'));
    const queueId = await queueCopy(a, id, 'x@example.com');
    await a.notify({ type: 'reported', spoolId: id, queueId: `${queueId}.f1.0` });
    await a.notify({ type: 'dequeued', spoolId: id, queueId });
    assert.deepEqual(listCopies(b), [fileName(id)]);
    rmSync(join(a.layout.queueReady, fileName(queueId)));
    await a.notify({ type: 'dequeued', spoolId: id, queueId: `${queueId}.f1.0` });
    await until(() => listCopies(b).length === 0, TIMEOUT_MS, failWith('copy still there'));
    assert.deepEqual(a.names(a.layout.spoolRetained), []);
  });

  it('is adopted by its holder when the owner is lost, without the recipients who already have it', async () => {
    cluster = await FakeCluster.of(['a', 'b']);
    const a = cluster.at('a');
    const b = cluster.at('b');
    const undelivered = newMessageId('a');
    const partlyDelivered = newMessageId('a');
    await a.accept(undelivered, Buffer.from('whole'));
    await a.accept(partlyDelivered, Buffer.from('partly'));
    const queueId = await queueCopy(a, partlyDelivered, 'x@example.com', 'y@example.com');
    await a.notify({ type: 'delivered', spoolId: partlyDelivered, queueId, to: ['x@example.com'] });
    await until(
      () => readFileSync(join(b.layout.shadow, 'a', 'progress.jsonl'), { flag: 'a+' }).length > 0,
      TIMEOUT_MS,
      failWith('no progress'),
    );
    await cluster.end('a');
    await until(() => b.shadow.counts().adopted === 2, TIMEOUT_MS, failWith('not adopted'));
    assert.deepEqual(b.names(b.layout.spoolReady), [fileName(undelivered), fileName(partlyDelivered)].sort());
    assert.deepEqual(cluster.spoolOf('a'), { epoch: 2, owner: 'b' });
    assert.deepEqual(
      [...(readPriorProgress(b.layout, partlyDelivered)?.recipients ?? [])],
      ['x@example.com'],
    );
    assert.equal(readPriorProgress(b.layout, undelivered)?.recipients.size, 0);
  });

  it('is copied to a third gateway after adoption', async () => {
    cluster = await FakeCluster.of(['a', 'b', 'c']);
    const id = newMessageId('a');
    await cluster.at('a').accept(id, Buffer.from('mail'));
    const [holder, third] = listCopies(cluster.at('b')).length === 1 ? ['b', 'c'] : ['c', 'b'];
    await cluster.end('a');
    await until(
      () => listCopies(cluster.at(third)).includes(fileName(id)),
      TIMEOUT_MS,
      failWith('no third copy'),
    );
    assert.ok(cluster.at(holder).names(cluster.at(holder).layout.spoolReady).includes(fileName(id)));
    assert.equal(
      readFileSync(join(cluster.at(third).layout.shadow, holder, '1', fileName(id)), 'utf8'),
      'mail',
    );
  });
});

describe('a message that was taken over', () => {
  it('can be copied back to a gateway that owned it before', async () => {
    cluster = await FakeCluster.of(['a', 'b', 'c']);
    const a = cluster.at('a');
    const id = newMessageId('a');
    await a.accept(id, Buffer.from('mail'));
    const [second, third] = listCopies(cluster.at('b')).length === 1 ? ['b', 'c'] : ['c', 'b'];
    /** Cuts the running `node` off until another gateway has taken its message over, then lets it rejoin. */
    const takeOverFrom = async (node: string, adopter: string): Promise<void> => {
      const { layout } = cluster.at(node);
      for (const other of ['a', 'b', 'c']) if (other !== node) cluster.cutLink(node, other);
      cluster.cutOff(node);
      const isTakenOver = (): boolean =>
        cluster.at(adopter).names(cluster.at(adopter).layout.spoolReady).includes(fileName(id));
      await until(isTakenOver, TAKEOVER_TIMEOUT_MS, failWith('not taken over'));
      for (const other of ['a', 'b', 'c']) if (other !== node) cluster.restoreLink(node, other);
      cluster.rejoin(node);
      await until(
        () => cluster.at(node).names(layout.spoolReady).length === 0,
        TIMEOUT_MS,
        failWith('the former owner still has the message'),
      );
    };
    await takeOverFrom('a', second);
    await until(() => cluster.at(second).shadow.counts().mirrored === 1, TIMEOUT_MS, failWith('no new copy'));
    const adopter = listCopies(a).includes(fileName(id)) ? 'a' : third;
    await takeOverFrom(second, adopter);
    await until(() => cluster.at(adopter).shadow.counts().mirrored === 1, TIMEOUT_MS, failWith('no copy'));
    await cluster.end(adopter === 'a' ? third : 'a');
    await until(
      () => listCopies(cluster.at(second)).includes(fileName(id)),
      TAKEOVER_TIMEOUT_MS,
      failWith('no copy there'),
    );
  });
});

describe('a message without a copy', () => {
  it('is reported as not copied only after a wait if two of three gateways are down', async () => {
    cluster = await FakeCluster.of(['a', 'b', 'c']);
    await cluster.end('b');
    await cluster.end('c');
    const startedMs = performance.now();
    assert.equal(await cluster.at('a').accept(newMessageId('a'), Buffer.from('mail')), false);
    assert.ok(performance.now() - startedMs > 5000, 'the gateway gave up too early');
  });

  it('stays on one gateway of a pair while the other is down, and is copied when it is back', async () => {
    cluster = await FakeCluster.of(['a', 'b']);
    await cluster.end('b');
    const a = cluster.at('a');
    const id = newMessageId('a');
    assert.equal(await a.accept(id, Buffer.from('mail')), false);
    assert.equal(a.shadow.counts().unmirrored, 1);
    const b = await cluster.start('b');
    await until(() => listCopies(b).includes(fileName(id)), TIMEOUT_MS, failWith('not copied'));
    await until(() => a.shadow.counts().mirrored === 1, TIMEOUT_MS, failWith('not counted'));
  });

  it('is copied again from its kept original when its holder is lost', async () => {
    cluster = await FakeCluster.of(['a', 'b', 'c']);
    const a = cluster.at('a');
    const id = newMessageId('a');
    await a.accept(id, Buffer.from('mail'));
    await queueCopy(a, id, 'x@example.com');
    const [holder, third] = listCopies(cluster.at('b')).length === 1 ? ['b', 'c'] : ['c', 'b'];
    await cluster.end(holder);
    await until(
      () => listCopies(cluster.at(third)).includes(fileName(id)),
      60_000,
      failWith('not copied again'),
    );
  });
});

describe('a holder that was offline', () => {
  it('drops its copy of a message that was delivered meanwhile, soon after it is back', async () => {
    cluster = await FakeCluster.of(['a', 'b', 'c']);
    const a = cluster.at('a');
    const id = newMessageId('a');
    await a.accept(id, Buffer.from('mail'));
    const queueId = await queueCopy(a, id, 'x@example.com');
    const [holder, third] = listCopies(cluster.at('b')).length === 1 ? ['b', 'c'] : ['c', 'b'];
    await cluster.end(holder);
    await until(
      () => listCopies(cluster.at(third)).includes(fileName(id)),
      60_000,
      failWith('not copied again'),
    );
    rmSync(join(a.layout.queueReady, fileName(queueId)));
    await a.notify({ type: 'dequeued', spoolId: id, queueId });
    const restarted = await cluster.start(holder);
    assert.deepEqual(listCopies(restarted), [fileName(id)]);
    // If the owner died now, the message would be delivered twice.
    await until(() => listCopies(restarted).length === 0, TIMEOUT_MS, failWith('copy still there'));
  });
});

describe('a gateway that comes back', () => {
  it('drops the messages that another has adopted, and continues with the rest under a new epoch', async () => {
    cluster = await FakeCluster.of(['a', 'b']);
    const a = cluster.at('a');
    const b = cluster.at('b');
    const adopted = newMessageId('a');
    const queued = newMessageId('a');
    const uncopied = newMessageId('a');
    await a.accept(adopted, Buffer.from('adopted'));
    await a.accept(queued, Buffer.from('queued'));
    const queueId = await queueCopy(a, queued, 'x@example.com');
    cluster.cutLink('a', 'b');
    assert.equal(await a.accept(uncopied, Buffer.from('alone')), false);
    await cluster.end('a');
    await until(() => b.names(b.layout.spoolReady).length === 2, TIMEOUT_MS, failWith('not adopted'));

    const restarted = await cluster.start('a');
    assert.deepEqual(await restarted.verdicts(adopted, queued, uncopied), ['wait', 'wait', 'wait']);
    await until(() => cluster.spoolOf('a').owner === 'a', TIMEOUT_MS, failWith('not renewed'));
    assert.equal(cluster.spoolOf('a').epoch, 3);
    assert.deepEqual(await restarted.verdicts(uncopied), ['wait'], 'the claimant has not reported yet');
    cluster.restoreLink('a', 'b');
    await until(() => !restarted.shadow.counts().returning, TIMEOUT_MS, failWith('still returning'));
    assert.deepEqual(await restarted.verdicts(adopted, queued, uncopied), ['drop', 'drop', 'proceed']);
    assert.deepEqual(restarted.names(restarted.layout.spoolReady), [fileName(uncopied)]);
    assert.deepEqual(restarted.names(restarted.layout.spoolRetained), []);
    const commands = restarted.names(restarted.layout.queueCommands);
    assert.match(
      readFileSync(join(restarted.layout.queueCommands, commands[0]!), 'utf8'),
      new RegExp(queueId),
    );
    await until(() => listCopies(b).includes(fileName(uncopied)), TIMEOUT_MS, failWith('not copied'));
  });

  it('cannot store copies under its old epoch', async () => {
    cluster = await FakeCluster.of(['a', 'b']);
    const a = cluster.at('a');
    const b = cluster.at('b');
    const adopted = newMessageId('a');
    await a.accept(adopted, Buffer.from('mail'));
    cluster.cutOff('a');
    await until(() => b.names(b.layout.spoolReady).length === 1, TIMEOUT_MS, failWith('not adopted'));
    const late = newMessageId('a');
    assert.equal(await a.accept(late, Buffer.from('late')), false);
    assert.equal(listCopies(b).length, 0);
    assert.equal(a.shadow.counts().returning, true, 'it has learnt from the holder that it is returning');
    assert.deepEqual(await a.verdicts(adopted), ['wait']);
    cluster.rejoin('a');
    await until(() => !a.shadow.counts().returning, TIMEOUT_MS, failWith('still returning'));
    assert.deepEqual(await a.verdicts(adopted, late), ['drop', 'proceed']);
  });
});

describe('a gateway that is cut off from etcd', () => {
  it('continues while the holder of its copies promises not to adopt them, and is not taken over', async () => {
    cluster = await FakeCluster.of(['a', 'b']);
    const a = cluster.at('a');
    const b = cluster.at('b');
    const id = newMessageId('a');
    await a.accept(id, Buffer.from('mail'));
    cluster.expireLeaseLocally('a');
    await until(
      async () => (await a.verdicts(id))[0] === 'proceed',
      TIMEOUT_MS,
      failWith('the message may not proceed'),
    );
    cluster.cutOff('a');
    for (let pollCount = 0; pollCount < 20; pollCount++) {
      cluster.publishView();
      await new Promise((resolve) => setImmediate(resolve));
    }
    assert.deepEqual(b.names(b.layout.spoolReady), []);
    assert.deepEqual(cluster.spoolOf('a'), { epoch: 1, owner: 'a' });
  });
});
