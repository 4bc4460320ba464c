/** Queue commands for messages that have not had a first attempt, or are in the middle of one. */
import assert from 'node:assert/strict';
import { afterEach, describe, it } from 'node:test';
import { listPartsOnHold } from '#node/cluster/shadow/owner/waiting-messages.ts';
import { type QueueCommand, runQueueCommand, submitQueueCommand } from '#node/storage/queue/queue-command.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { type HopScript, type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import {
  type RunningSend,
  routeTo,
  runningSend,
  waitUntil,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';

const BY_OPERATOR = { by: 'cli', reason: 'test' };
let send: RunningSend;
/** Serves slow.example and also.example. */
let slow: NextHop;
let other: NextHop;

afterEach(async () => {
  await slow.close();
  await send.stop();
  send.remove();
  await other.close();
});

async function startHopsAndSend(script: HopScript): Promise<void> {
  slow = await nextHop(script);
  other = await nextHop({});
  send = await runningSend(
    [routeTo(slow.port, 'slow.example'), routeTo(slow.port, 'also.example'), routeTo(other.port)],
    {
      connectTimeoutMs: 60_000,
    },
  );
}

/** A server that does not greet until the returned function is called. */
async function startSilent(): Promise<() => void> {
  const gate = Promise.withResolvers<string>();
  await startHopsAndSend({ greeting: () => gate.promise });
  return () => gate.resolve('220 slow.example\r\n');
}

const queueMessages = (count: number): Promise<string[]> =>
  Promise.all(Array.from({ length: count }, (_, n) => send.queue({ recipients: [`r${n}@slow.example`] })));

const waitForListed = (count: number): Promise<void> =>
  waitUntil(() => listQueue(send.layout).journaled.length === count, `${count} messages are listed`);

const runCommand = (command: QueueCommand) => runQueueCommand(send.layout, command, send.clock.nowMs);
const runForDomain = (act: 'hold' | 'release' | 'delete' | 'return') =>
  runCommand({ command: 'each', act, domain: 'slow.example', ...BY_OPERATOR });
const tracedEvents = (): string[] => send.trace().map(({ event }) => event);

describe('messages that wait at a silent server', () => {
  it('are listed with their envelope, and do not count as deferred', async () => {
    await startSilent();
    const ids = await queueMessages(3);
    await waitForListed(3);
    const { journaled, deferred, fresh } = listQueue(send.layout);
    assert.deepEqual(journaled.map(({ recipients }) => recipients[0]?.address).sort(), [
      'r0@slow.example',
      'r1@slow.example',
      'r2@slow.example',
    ]);
    assert.deepEqual(deferred, []);
    assert.deepEqual(fresh.toSorted(), ids.toSorted());
  });

  it('stay deleted after a restart', async () => {
    const greet = await startSilent();
    await queueMessages(7);
    await waitForListed(7);
    assert.deepEqual(await runForDomain('delete'), { done: 7 });
    assert.deepEqual(listQueue(send.layout).journaled, []);
    await send.stop();
    greet();
    await send.start();
    await send.queue({ recipients: ['later@slow.example'] });
    await waitUntilEmpty(send);
    assert.deepEqual(
      slow.mails.map(({ to }) => to),
      [['later@slow.example']],
    );
  });

  it('are bounced at once, except a report, which has no sender', async () => {
    await startSilent();
    await queueMessages(1);
    await send.queue({ recipients: ['de@slow.example'], header: { language: 'de' } });
    await send.queue({ sender: null, recipients: ['x@slow.example'] });
    await waitForListed(3);
    assert.deepEqual(await runForDomain('return'), { done: 2, 'no-sender': 1 });
    await waitUntil(() => other.mails.length === 2, 'two bounces');
    const bounceFor = (to: string): string => String(other.mails.find(({ raw }) => raw.includes(to))?.raw);
    assert.match(bounceFor('r0@slow.example'), /An administrator cancelled the delivery/);
    assert.match(bounceFor('de@slow.example'), /Ein Administrator hat die Zustellung/);
  });

  it('are bounced without a report if the sender wants none, and the trace says so', async () => {
    await startSilent();
    await send.queue({
      recipients: ['notified@slow.example', { address: 'quiet@slow.example', notify: ['NEVER'] }],
    });
    await waitForListed(1);
    assert.deepEqual(await runForDomain('return'), { done: 1 });
    await waitUntilEmpty(send);
    await send.stop();
    const bounced = send.trace().filter(({ event }) => event === 'bounced');
    assert.deepEqual(
      bounced.map(({ recipients, reply }) => ({
        recipients,
        isReportSuppressed: reply.startsWith('no report sent'),
      })),
      [
        { recipients: ['notified@slow.example'], isReportSuppressed: false },
        { recipients: ['quiet@slow.example'], isReportSuppressed: true },
      ],
    );
  });

  it('are delivered after hold and release', async () => {
    const greet = await startSilent();
    await queueMessages(7);
    await waitForListed(7);
    assert.deepEqual(await runForDomain('hold'), { done: 7 });
    assert.equal(listQueue(send.layout).deferred.filter(({ held }) => held).length, 7);
    assert.deepEqual(await runForDomain('release'), { done: 7 });
    greet();
    await waitUntilEmpty(send);
    assert.equal(slow.mails.length, 7);
  });

  it('stay on hold after a drain ends if an operator put them on hold during the drain', async () => {
    await startSilent();
    const spoolId = newSpoolId('a', 1, send.clock.nowMs);
    const queueId = await send.queue({
      header: { queueId: `${spoolId}.0.a` },
      recipients: ['a@slow.example'],
    });
    await waitForListed(1);
    const partsOnHold = () => listPartsOnHold(send.layout, () => true).get(spoolId);
    await runCommand({ command: 'hold', queueId, by: 'cluster' });
    assert.deepEqual(partsOnHold(), []);
    await runCommand({ command: 'hold', queueId, ...BY_OPERATOR });
    await runCommand({ command: 'release', queueId, by: 'cluster' });
    assert.deepEqual(partsOnHold(), ['a@slow.example', queueId]);
    await runCommand({ command: 'release', queueId, ...BY_OPERATOR });
    assert.equal(listQueue(send.layout).journaled[0]?.held, false);
  });

  it("stay on hold after a drain ends if an operator's hold interrupted their attempt", async () => {
    await startSilent();
    const queueId = await send.queue({ recipients: ['a@slow.example'] });
    await waitForListed(1);
    await runCommand({ command: 'hold', queueId, ...BY_OPERATOR });
    await runCommand({ command: 'release', queueId, by: 'cluster' });
    assert.equal(listQueue(send.layout).journaled[0]?.held, true);
  });

  it('stay on hold for the other recipients when one domain is deleted', async () => {
    await startSilent();
    const queueId = await send.queue({ recipients: ['a@slow.example', 'b@also.example'] });
    await waitForListed(1);
    assert.deepEqual(await runCommand({ command: 'hold', queueId, ...BY_OPERATOR }), { done: 1 });
    assert.deepEqual(await runForDomain('delete'), { done: 1 });
    const [state] = listQueue(send.layout).journaled;
    assert.equal(state?.held, true);
    assert.deepEqual(
      state?.recipients.map((recipient) => recipient.state),
      ['failed', 'waiting'],
    );
  });
});

describe('a command during an SMTP transaction', () => {
  async function startTransaction(): Promise<{ queueId: string; reply: (text: string) => void }> {
    const reached = Promise.withResolvers<void>();
    const reply = Promise.withResolvers<string>();
    await startHopsAndSend({
      body() {
        reached.resolve();
        return reply.promise;
      },
    });
    const queueId = await send.queue({ recipients: ['a@slow.example'] });
    await reached.promise;
    return { queueId, reply: reply.resolve };
  }

  it('is reported as in progress, and applies when the attempt fails', async () => {
    const { queueId, reply } = await startTransaction();
    assert.deepEqual(await runCommand({ command: 'delete', queueId, ...BY_OPERATOR }), { 'in-progress': 1 });
    assert.equal(listQueue(send.layout).journaled[0]?.cancellations?.[0]?.act, 'delete');
    reply('451 4.3.0 later\r\n');
    await waitUntilEmpty(send);
    await send.stop();
    assert.deepEqual(tracedEvents(), ['removed']);
  });

  it('does not trace a deletion when the attempt succeeds', async () => {
    const { queueId, reply } = await startTransaction();
    assert.deepEqual(await runCommand({ command: 'delete', queueId, ...BY_OPERATOR }), { 'in-progress': 1 });
    reply('250 2.0.0 ok\r\n');
    await waitUntilEmpty(send);
    assert.deepEqual(await runCommand({ command: 'delete', queueId, ...BY_OPERATOR }), { 'too-late': 1 });
    await send.stop();
    assert.deepEqual(tracedEvents(), ['delivered']);
  });

  it('is cancelled if it is a hold and a release follows', async () => {
    const { reply } = await startTransaction();
    assert.deepEqual(await runForDomain('hold'), { 'in-progress': 1 });
    assert.deepEqual(await runForDomain('release'), { done: 1 });
    reply('451 4.3.0 later\r\n');
    await waitUntil(() => listQueue(send.layout).deferred[0]?.attempts === 1, 'deferred');
    assert.equal(listQueue(send.layout).deferred[0]?.held, false);
  });
});

describe('commands that were given while the process was down', () => {
  it('run in order before the first delivery, and spare newer messages', async () => {
    await startHopsAndSend({});
    await send.stop();
    await queueMessages(20);
    const resumed = await send.queue({ recipients: ['resumed@other.example'] });
    const submitCommand = (command: QueueCommand): void =>
      submitQueueCommand(send.layout, command, send.clock.nowMs++);
    submitCommand({ command: 'hold', queueId: resumed, ...BY_OPERATOR });
    submitCommand({ command: 'release', queueId: resumed, ...BY_OPERATOR });
    submitCommand({ command: 'each', act: 'delete', domain: 'slow.example', ...BY_OPERATOR });
    await send.queue({ recipients: ['newer@slow.example'] });
    await send.start();
    await waitUntilEmpty(send);
    assert.deepEqual(
      [...slow.mails, ...other.mails].map(({ to }) => to),
      [['newer@slow.example'], ['resumed@other.example']],
    );
  });
});
