/** Draining a gateway: each message ends up on exactly one other gateway, even if a response is lost. */
import assert from 'node:assert/strict';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, describe, it } from 'node:test';
import type { DrainState } from '#node/cluster/shadow/protocol/drain-protocol.ts';
import { watchSpoolPolicy } from '#node/cluster/shadow/protocol/spool-policy.ts';
import { createSystemMailWriter } from '#node/mail/notices/system-mail.ts';
import { openSystemQueue } from '#node/mail/protect/spool/system-queue.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { buildQueueId } from '#node/storage/queue/queue-header.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { journalPath } from '#node/storage/queue/queue-state.ts';
import { newBoxKey } from '#node/storage/spool/sealed-box.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { until } from '#test/support/gateway/until.ts';
import { FakeCluster, type FakeGateway } from './fake-cluster.ts';
import { fakePipeline } from './fake-pipeline.ts';

const TIMEOUT_MS = 20_000;
let cluster: FakeCluster;
afterEach(() => cluster?.remove());

const newMessageId = (node: string): string => newSpoolId(node, 1, Date.now());
const fileName = (id: string): string => `${id}.sgf`;

/** The pipeline has quarantined the whole message, and keeps the original. */
async function quarantine(gateway: FakeGateway, id: string): Promise<void> {
  const { spoolReady, spoolRetained, spoolQuarantine } = gateway.layout;
  writeFileSync(join(spoolQuarantine, `${id}.0123456789ab.sgf`), 'held');
  renameSync(join(spoolReady, fileName(id)), join(spoolRetained, fileName(id)));
  await gateway.notify({
    type: 'decided',
    spoolId: id,
    recipients: [{ recipient: 'x@example.com', copies: [], isIncomplete: true }],
    queued: [],
    hasQuarantinedPart: true,
  });
}

const queueIdFor = (id: string): string => buildQueueId(id, 0, ['x@example.com']);

/** Writes the queue state that `send` leaves after one delivery attempt. */
function writeQueueState({ layout }: FakeGateway, id: string, isOnHold: boolean): void {
  mkdirSync(layout.queueState, { recursive: true });
  const state = {
    queueId: queueIdFor(id),
    spoolId: id,
    recipients: [],
    queuedAtMs: 1,
    held: isOnHold,
    lastAnswer: '',
  };
  appendFileSync(journalPath(layout), `${JSON.stringify(state)}\n`);
}

const readDrainState = (node: string): Promise<DrainState> =>
  cluster.request('b', node, 'GET', '/drain') as Promise<DrainState>;

async function waitForDrainState(node: string, condition: (state: DrainState) => boolean): Promise<void> {
  let lastState: DrainState | null = null;
  const isConditionMet = async (): Promise<boolean> => {
    lastState = await readDrainState(node);
    return condition(lastState);
  };
  await until(isConditionMet, TIMEOUT_MS, () => JSON.stringify(lastState));
}

const isAccepting = ({ layout }: FakeGateway): boolean | undefined =>
  watchSpoolPolicy(layout.spoolPolicy, assert.fail).current()?.accepting;

describe('a draining gateway', () => {
  it('waits for a queue file that is being written, but not for one that a crash has left', async () => {
    cluster = await FakeCluster.of(['a', 'b']);
    const { queueIncoming } = cluster.at('a').layout;
    const file = join(queueIncoming, `${queueIdFor(newMessageId('a'))}.0123abcd-0.tmp`);
    mkdirSync(queueIncoming, { recursive: true });
    writeFileSync(file, 'partial');
    cluster.depart('a');
    await waitForDrainState('a', ({ queued }) => queued === 1);
    const minuteAgo = new Date(Date.now() - 60_000);
    utimesSync(file, minuteAgo, minuteAgo);
    await waitForDrainState('a', ({ left }) => left === 0);
  });

  it('accepts no mail, hands over its messages, and resumes normal operation if the drain is cancelled', async () => {
    cluster = await FakeCluster.of(['a', 'b']);
    const a = cluster.at('a');
    const b = cluster.at('b');
    const id = newMessageId('a');
    assert.ok(await a.accept(id, Buffer.from('sealed')));
    await quarantine(a, id);
    assert.equal(isAccepting(a), true);
    cluster.depart('a');
    assert.equal(isAccepting(a), false);
    await waitForDrainState('a', ({ left, handedOver }) => left === 0 && handedOver === 1);
    assert.deepEqual(b.names(b.layout.spoolReady), [fileName(id)]);
    assert.equal(readFileSync(join(b.layout.spoolReady, fileName(id)), 'utf8'), 'sealed');
    assert.deepEqual([...a.names(a.layout.spoolQuarantine), ...a.names(a.layout.spoolRetained)], []);
    assert.deepEqual(await a.verdicts(id), ['drop']);
    cluster.depart(null);
    assert.equal(isAccepting(a), true);
  });

  it('does not hand over a message that was just delivered, and is not empty while another gateway considers it pending', async () => {
    cluster = await FakeCluster.of(['a', 'b']);
    const a = cluster.at('a');
    const b = cluster.at('b');
    const delivered = newMessageId('a');
    const waiting = newMessageId('a');
    for (const id of [delivered, waiting]) await a.accept(id, Buffer.from('sealed'));
    await quarantine(a, waiting);
    // `send` has recorded the delivery, but the file still exists and `peer` has not been notified.
    const { spoolReady, spoolRetained, queueReady, queueState } = a.layout;
    const file = join(queueReady, fileName(queueIdFor(delivered)));
    for (const folder of [queueReady, queueState]) mkdirSync(folder, { recursive: true });
    writeFileSync(file, 'queued');
    renameSync(join(spoolReady, fileName(delivered)), join(spoolRetained, fileName(delivered)));
    appendFileSync(journalPath(a.layout), `${JSON.stringify({ gone: queueIdFor(delivered) })}\n`);
    cluster.depart('a');
    await waitForDrainState('a', ({ handedOver }) => handedOver > 0);
    assert.deepEqual(b.names(b.layout.spoolReady), [fileName(waiting)]);
    rmSync(file);
    await waitForDrainState('a', ({ left }) => left === 0);
    assert.deepEqual(a.names(spoolRetained), []);
    await until(
      () => b.names(join(b.layout.shadow, 'a', '1')).length === 0,
      TIMEOUT_MS,
      () => 'the copy is still there',
    );
    assert.deepEqual(b.names(b.layout.spoolReady), [fileName(waiting)]);
  });

  it('keeps and reports an invitation that has no copy because of an earlier release', async () => {
    cluster = await FakeCluster.of(['a', 'b']);
    const a = cluster.at('a');
    const { layout } = a;
    const spoolId = newMessageId('a');
    await a.accept(spoolId, Buffer.from('sealed'));
    await quarantine(a, spoolId);
    for (const path of [layout.spoolPublicKey, layout.queuePublicKey]) {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, newBoxKey().publicKey);
    }
    const context = { layout, settings: settingsSchema.parse({}) } as ProcessContext;
    const systemQueue = await openSystemQueue(context, () => [{ maxLogFormat: 4 }]);
    const write = createSystemMailWriter({ layout, systemQueue, hostname: 'a.example', nowMs: Date.now });
    const to = 'later@example.com';
    await write({
      id: 'invitation',
      spoolId,
      kind: 'mail',
      sender: null,
      to,
      zone: 'outside',
      buildChunks: () => [Buffer.from('Welcome')],
    });
    await systemQueue.close();
    const [queueId] = listQueue(layout).fresh;
    const recipients = [{ address: to, state: 'waiting' }];
    const deferred = { queueId, spoolId, kind: 'mail', recipients, attempts: 1, held: false, lastAnswer: '' };
    mkdirSync(layout.queueState, { recursive: true });
    appendFileSync(journalPath(layout), `${JSON.stringify(deferred)}\n`);

    const stop = fakePipeline(a, []);
    try {
      cluster.depart('a');
      await waitForDrainState(
        'a',
        ({ left, handedOver, waitsFor }) =>
          left === 1 && handedOver === 1 && waitsFor.includes('cannot be copied'),
      );
      await until(
        () => listQueue(layout).deferred[0]?.held === false,
        TIMEOUT_MS,
        () => 'the queued message is still on hold',
      );
    } finally {
      await stop();
    }
  });

  it('continues draining after a restart', async () => {
    cluster = await FakeCluster.of(['a', 'b']);
    const id = newMessageId('a');
    await cluster.at('a').accept(id, Buffer.from('sealed'));
    cluster.depart('a');
    await cluster.end('a', { keepsLease: true });
    const restarted = await cluster.start('a');
    assert.equal(isAccepting(restarted), false);
    await quarantine(restarted, id);
    await waitForDrainState('a', ({ draining, left }) => draining && left === 0);
    assert.deepEqual(cluster.at('b').names(cluster.at('b').layout.spoolReady), [fileName(id)]);
  });

  it('neither delivers nor drops a message whose handover got no response, and repeats the request', async () => {
    cluster = await FakeCluster.of(['a', 'b']);
    const a = cluster.at('a');
    const b = cluster.at('b');
    const id = newMessageId('a');
    await a.accept(id, Buffer.from('sealed'));
    await quarantine(a, id);
    cluster.dropResponses('/shadow/take');
    cluster.depart('a');
    await until(
      () => b.names(b.layout.spoolReady).length === 1,
      TIMEOUT_MS,
      () => 'no other gateway has taken over the message',
    );
    await waitForDrainState(
      'a',
      ({ waitsFor }) => waitsFor === 'b holds message copies and is not responding',
    );
    assert.ok(existsSync(join(a.layout.shadow, 'handing.json')), 'a restart must ask again, too');
    assert.deepEqual(await a.verdicts(id), ['wait']);
    assert.equal((await readDrainState('a')).left, 1);
    cluster.dropResponses(null);
    await waitForDrainState('a', ({ left, handedOver }) => left === 0 && handedOver === 1);
    assert.deepEqual(await a.verdicts(id), ['drop']);
    assert.deepEqual(b.names(b.layout.spoolReady), [fileName(id)]);
  });

  it('resumes queued messages if the drain is cancelled, except those that an operator put on hold or another gateway may have', async () => {
    cluster = await FakeCluster.of(['a', 'b']);
    const a = cluster.at('a');
    const ids = [newMessageId('a'), newMessageId('a'), newMessageId('a')] as const;
    const [waiting, onHold, requested] = ids;
    const names = ['waiting', 'onHold', 'requested'];
    const { spoolReady, spoolRetained, queueReady, queueCommands, shadow } = a.layout;
    // A drain puts a message on hold only if it can be handed over, which requires its original.
    for (const id of [waiting, requested]) {
      await a.accept(id, Buffer.from('sealed'));
      renameSync(join(spoolReady, fileName(id)), join(spoolRetained, fileName(id)));
    }
    mkdirSync(queueReady, { recursive: true });
    for (const id of ids) {
      writeFileSync(join(queueReady, `${queueIdFor(id)}.sgf`), 'queued');
      writeQueueState(a, id, id === onHold);
    }
    cluster.dropResponses('/shadow/take');
    cluster.depart('a');
    const listCommands = (): string =>
      a
        .names(queueCommands)
        .map((name) => JSON.parse(readFileSync(join(queueCommands, name), 'utf8')))
        .map(({ command, queueId }) => `${command} ${names[ids.findIndex((id) => queueId.startsWith(id))]}`)
        .sort()
        .join();
    await until(() => listCommands() === 'hold requested,hold waiting', TIMEOUT_MS, listCommands);
    writeQueueState(a, requested, true);
    const isHandoverRequested = (): boolean => existsSync(join(shadow, 'handing.json'));
    await until(isHandoverRequested, TIMEOUT_MS, () => 'no handover was requested');
    writeQueueState(a, waiting, true);
    cluster.depart(null);
    await until(
      () => listCommands() === 'hold requested,hold waiting,release waiting',
      TIMEOUT_MS,
      listCommands,
    );
  });

  it('stops waiting for a gateway that is no longer a member', async () => {
    cluster = await FakeCluster.of(['a', 'b', 'c']);
    const a = cluster.at('a');
    const id = newMessageId('a');
    await a.accept(id, Buffer.from('sealed'));
    await quarantine(a, id);
    cluster.dropResponses('/shadow/take');
    cluster.depart('a');
    const listReceivingNodes = (): string[] =>
      ['b', 'c'].filter((node) => cluster.at(node).names(cluster.at(node).layout.spoolReady).length > 0);
    await until(
      () => listReceivingNodes().length > 0,
      TIMEOUT_MS,
      () => 'no other gateway has taken over the message',
    );
    await cluster.loseAndRemove(listReceivingNodes()[0]!);
    cluster.dropResponses(null);
    await waitForDrainState('a', ({ left, handedOver }) => left === 0 && handedOver === 1);
    assert.equal(
      [...cluster.gateways.values()].filter(({ layout, names }) => names(layout.spoolReady).length > 0)
        .length,
      1,
    );
  });

  it('reports that no gateway accepts its messages', async () => {
    cluster = await FakeCluster.of(['a', 'b']);
    const a = cluster.at('a');
    cluster.cutLink('a', 'b');
    const id = newMessageId('a');
    await a.accept(id, Buffer.from('sealed'));
    await quarantine(a, id);
    cluster.depart('a');
    let lastState: DrainState | null = null;
    const reportsWaiting = async (): Promise<boolean> => {
      lastState = (await cluster.request('a', 'a', 'GET', '/drain')) as DrainState;
      return lastState.waitsFor !== '';
    };
    await until(reportsWaiting, TIMEOUT_MS, () => JSON.stringify(lastState));
    assert.match(
      lastState!.waitsFor as string,
      /no other gateway can accept 1 messages|have to be copied to another gateway first/,
    );
    assert.equal(lastState!.left as number, 1);
  });
});
