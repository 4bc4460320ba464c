/** Next hops that are down, silent or slow do not affect healthy ones, and the queue drains afterwards. */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import {
  type RunningSend,
  routeTo,
  runningSend,
  waitUntil,
} from '#test/support/node/mail/send/running-send.ts';

const MESSAGES_PER_HOP = 60;
let send: RunningSend;
let hops: Record<'good' | 'down' | 'silent' | 'trickle' | 'deferring', NextHop>;

before(async () => {
  hops = {
    good: await nextHop(),
    down: await nextHop(),
    silent: await nextHop({ greeting: () => 'silent' }),
    trickle: await nextHop({ trickleMs: 1000 }),
    deferring: await nextHop({
      on: (line) => (line.startsWith('MAIL') ? '450 4.7.1 too many mails' : undefined),
    }),
  };
  await hops.down.close();
  const rows = Object.entries(hops).map(([name, { port }]) => routeTo(port, `${name}.example`));
  send = await runningSend(rows, { retryAfterMs: [60_000], idleTimeoutMs: 4000 });
});
after(async () => {
  await send.stop();
  send.remove();
  await Promise.all(Object.values(hops).map((hop) => hop.close()));
});

it('failing next hops delay nobody else, and get their messages once they recover', async () => {
  for (let n = 0; n < MESSAGES_PER_HOP; n++)
    for (const name of ['down', 'silent', 'trickle', 'deferring', 'good'])
      await send.queue({ recipients: [`${n}@${name}.example`] });
  await waitUntil(
    () => hops.good.mails.length === MESSAGES_PER_HOP,
    'the working server has received its messages',
  );
  assert.equal(hops.trickle.mails.length + hops.silent.mails.length + hops.deferring.mails.length, 0);
  await waitUntil(() => listQueue(send.layout).deferred.length > 0, 'some are deferred');

  const { port } = hops.down;
  hops.down = await nextHop({}, port);
  for (const name of ['silent', 'trickle', 'deferring'] as const) hops[name].script = {};
  await waitUntil(() => {
    send.clock.nowMs += 60_000;
    return send.queued().length === 0;
  }, 'the queue is empty');
  for (const [name, hop] of Object.entries(hops))
    assert.equal(new Set(hop.mails.map(({ to }) => to[0])).size, MESSAGES_PER_HOP, name);
});
