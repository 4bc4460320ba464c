/** Routes and trusted CAs that change while `send` runs. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { it, type TestContext } from 'node:test';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { type HopScript, type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import {
  type RunningSend,
  routeTo,
  runningSend,
  waitUntil,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';
import { testCa } from '#test/support/node/mail/send/test-ca.ts';

async function startHop(t: TestContext, script?: HopScript): Promise<NextHop> {
  const hop = await nextHop(script);
  t.after(() => hop.close());
  return hop;
}

async function startSend(t: TestContext, ...options: Parameters<typeof runningSend>): Promise<RunningSend> {
  const send = await runningSend(...options);
  t.after(async () => {
    await send.stop();
    send.remove();
  });
  return send;
}

async function waitForDeferralReason(send: RunningSend): Promise<string> {
  await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
  return listQueue(send.layout).deferred[0]?.lastAnswer ?? '';
}

const recipientsAt = (hop: NextHop): string[] => hop.mails.flatMap(({ to }) => to).sort();

/** A server that takes the first message, but replies only when the test says so. */
function withDelayedReply(): { script: HopScript; hasArrived: Promise<void>; reply(text: string): void } {
  const arrival = Promise.withResolvers<void>();
  const reply = Promise.withResolvers<string>();
  const body = (): Promise<string> => {
    arrival.resolve();
    return reply.promise;
  };
  return { script: { body }, hasArrived: arrival.promise, reply: reply.resolve };
}

it('an unencrypted connection is not reused once its route requires TLS', async (t) => {
  const hop = await startHop(t);
  const send = await startSend(t, [routeTo(hop.port, '*', 'opportunistic')]);
  await send.queue();
  await waitUntilEmpty(send);
  await send.changeRoutes([routeTo(hop.port, '*', 'mandatory')]);
  await send.queue();
  assert.match(await waitForDeferralReason(send), /offers no TLS/);
  assert.equal(hop.mails.length, 1);
});

it('the message in transfer completes, and those that wait behind it take the new routes at once', async (t) => {
  const delayed = withDelayedReply();
  const [previous, first, second] = await Promise.all([
    startHop(t, delayed.script),
    startHop(t),
    startHop(t),
  ]);
  const send = await startSend(t, [{ ...routeTo(previous.port), connectionsMax: 1 }]);
  await send.queue({ recipients: ['early@a.example'] });
  await delayed.hasArrived;
  const waitingId = await send.queue({ recipients: ['ann@a.example', 'bob@b.example'] });
  await waitUntil(
    () => listQueue(send.layout).journaled.some(({ queueId }) => queueId === waitingId),
    'waiting',
  );

  await send.changeRoutes([routeTo(first.port, 'a.example'), routeTo(second.port)]);
  await waitUntil(() => send.queued().length === 1, 'only the message in transfer is left');
  delayed.reply('250 2.0.0 Ok');
  await waitUntilEmpty(send);
  assert.deepEqual([previous, first, second].map(recipientsAt), [
    ['early@a.example'],
    ['ann@a.example'],
    ['bob@b.example'],
  ]);
  await waitUntil(() => previous.lines.at(-1) === 'QUIT', 'the previous connection is closed');
});

it('a message whose connection breaks after the change is not repeated on the previous route', async (t) => {
  const mailCommand = Promise.withResolvers<void>();
  const interruption = Promise.withResolvers<string>();
  const [previous, next] = await Promise.all([startHop(t), startHop(t)]);
  const send = await startSend(t, [routeTo(previous.port)]);
  await send.queue({ recipients: ['early@a.example'] });
  await waitUntilEmpty(send);
  previous.script = {
    on(line, session) {
      if (session > 1 || !line.startsWith('MAIL')) return undefined;
      mailCommand.resolve();
      return interruption.promise;
    },
  };
  await send.queue({ recipients: ['late@a.example'] });
  await mailCommand.promise;
  await send.changeRoutes([routeTo(next.port)]);
  interruption.resolve('drop');
  await waitUntilEmpty(send);
  assert.deepEqual([previous, next].map(recipientsAt), [['early@a.example'], ['late@a.example']]);
});

it('a deferred message takes the new route at its next attempt, although the previous server is still suspended', async (t) => {
  const [previous, next] = await Promise.all([
    startHop(t, { greeting: () => '421 4.3.2 closed' }),
    startHop(t),
  ]);
  const send = await startSend(t, [routeTo(previous.port)]);
  await send.queue();
  assert.match(await waitForDeferralReason(send), /closed/);
  await send.changeRoutes([routeTo(next.port)]);
  send.clock.nowMs += HOUR_MS;
  await waitUntilEmpty(send);
  assert.equal(next.mails.length, 1);
});

it('a verified connection is reused until its CA is no longer trusted', async (t) => {
  const ca = testCa();
  const otherCa = testCa();
  t.after(() => [ca, otherCa].map(({ remove }) => remove()));
  const hop = await startHop(t, { tls: ca.server('IP:127.0.0.1') });
  const send = await startSend(t, [routeTo(hop.port, '*', 'verified')], { tlsCaFile: ca.caFile });
  const tryDelivery = async (): Promise<boolean> => {
    await send.queue();
    await waitUntil(() => send.queued().length === listQueue(send.layout).deferred.length, 'tried');
    return send.queued().length === 0;
  };
  assert.equal(await tryDelivery(), true);
  assert.equal(await tryDelivery(), true);
  assert.equal(hop.sessions, 1);
  writeFileSync(ca.caFile, otherCa.pem);
  // The file is checked at intervals, and these messages keep the connection from becoming idle.
  await waitUntil(async () => !(await tryDelivery()), 'a message is deferred');
  assert.match(await waitForDeferralReason(send), /certificate/);
});
