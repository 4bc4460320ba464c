/** Large messages leave connections and processing time to small ones, and still get their turn. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { openQueueKey } from '#node/mail/send/queue/queue-key.ts';
import { openQueuedMessage } from '#node/mail/send/queue/queued-message.ts';
import { queueFileName } from '#node/storage/queue/queue-header.ts';
import { nextHop } from '#test/support/node/mail/send/next-hop.ts';
import {
  MAIL,
  routeTo,
  runningSend,
  sendFolder,
  waitUntil,
} from '#test/support/node/mail/send/running-send.ts';

const LARGE_MESSAGE = MAIL + 'A line of a large message.\r\n'.repeat(12_000);

/** The server withholds its reply to the content of messages for `held…` until `release` is called. */
async function setUp(t: TestContext, perDestinationMax: number) {
  const arrived: string[] = [];
  const { promise: released, resolve: release } = Promise.withResolvers<undefined>();
  const hop = await nextHop({
    body({ to: [address = ''] }) {
      arrived.push(address);
      return address.includes('held') ? released : undefined;
    },
  });
  const send = await runningSend([routeTo(hop.port, 'outside.example')], { perDestinationMax });
  t.after(async () => {
    release(undefined);
    await send.stop();
    send.remove();
    await hop.close();
  });
  const queue = (name: string, raw: string) => send.queue({ recipients: [`${name}@outside.example`], raw });
  return {
    arrived,
    queue,
    release: () => release(undefined),
    isQueueEmpty: () => send.queued().length === 0,
  };
}

it('delivers small messages while large ones are stuck on their connections and more are waiting', async (t) => {
  const { arrived, queue, release, isQueueEmpty } = await setUp(t, 5);
  for (let n = 0; n < 7; n++) await queue(`held-${n}`, LARGE_MESSAGE);
  await waitUntil(() => arrived.length >= 4, 'large messages occupy their connections');
  for (let n = 0; n < 3; n++) await queue(`small-${n}`, MAIL);
  await waitUntil(() => arrived.filter((to) => to.includes('small')).length === 3, 'the small ones arrive');
  assert.equal(arrived.length, 7);
  release();
  await waitUntil(isQueueEmpty, 'the other large ones follow');
  assert.equal(arrived.length, 10);
});

it('keeps the order on a single connection, so that large messages do not starve', async (t) => {
  const { arrived, queue, release, isQueueEmpty } = await setUp(t, 1);
  await queue('held', LARGE_MESSAGE);
  await waitUntil(() => arrived.length === 1, 'the connection is occupied');
  await queue('large', LARGE_MESSAGE);
  await queue('small', MAIL);
  release();
  await waitUntil(isQueueEmpty, 'all are delivered');
  assert.deepEqual(
    arrived.map((to) => /\w+(?=@)/.exec(to)?.[0]),
    ['held', 'large', 'small'],
  );
});

it('searches a large message for 8-bit bytes without blocking other work, and finds one at any chunk boundary', async (t) => {
  const folder = sendFolder();
  t.after(() => folder.writer.close().then(folder.remove));
  const MB = 1024 * 1024;
  for (const offset of [null, MB - 1, MB, 2 * MB, 3 * MB - 1]) {
    const raw = Buffer.alloc(3 * MB, LARGE_MESSAGE);
    if (offset !== null) raw[offset] = 0xe4;
    const path = `${folder.layout.queueReady}/${queueFileName(await folder.queue({ raw }))}`;
    const message = await openQueuedMessage(path, openQueueKey(folder.layout));
    const otherWork = nextTurn('other work');
    const scan = message.scan();
    assert.equal(await Promise.race([otherWork, scan]), 'other work');
    await scan;
    assert.equal(message.contentInfo.hasEightBit(), offset !== null, `at ${offset}`);
    message.close();
  }
});

it('finds the whole header of a large message, however long it is', async (t) => {
  const folder = sendFolder();
  t.after(() => folder.writer.close().then(folder.remove));
  for (const headerBytes of [100, 32 * 1024 - 1, 32 * 1024, 200_000]) {
    const header = `${'Subject: '.padEnd(headerBytes - 2, 'x')}\r\n`;
    const raw = `${header}\r\n${LARGE_MESSAGE}`;
    const path = `${folder.layout.queueReady}/${queueFileName(await folder.queue({ raw }))}`;
    const message = await openQueuedMessage(path, openQueueKey(folder.layout));
    const found = message.headerBytes();
    message.close({ freeChunks: true });
    assert.ok(Buffer.from(header).equals(found), `${headerBytes} bytes`);
  }
});
