/** What `send` learns of a next hop's size limit, and the bounce of a message that exceeds it. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, it } from 'node:test';
import { submitAndWait } from '#node/storage/queue/send-request.ts';
import { SIZE_LIMIT_REQUEST } from '#node/storage/queue/size-limits.ts';
import { decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import {
  type RunningSend,
  routeTo,
  runningSend,
  waitUntil,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';

const BOB = 'bob@outside.example';
const RAW = `Subject: x\r\n\r\n${`${'x'.repeat(98)}\r\n`.repeat(2000)}`;

let inside: NextHop;
let smartHost: NextHop;
let send: RunningSend;

beforeEach(async () => {
  [inside, smartHost] = await Promise.all([nextHop({}), nextHop({ ehlo: ['SIZE 180000'] })]);
  send = await runningSend([
    routeTo(inside.port, 'inside.example'),
    routeTo(smartHost.port, 'outside.example'),
  ]);
});
afterEach(async () => {
  await send.stop();
  send.remove();
  await Promise.all([inside.close(), smartHost.close()]);
});

async function askLimit(sizeBytes = 1_000_000) {
  const query = { address: BOB, sizeBytes };
  return (await submitAndWait(SIZE_LIMIT_REQUEST, send.layout.queueCommands, query, Date.now()))?.bytesMax;
}

async function bounceOf(header: object): Promise<string> {
  const count = inside.mails.length;
  await send.queue({ sender: 'alice@inside.example', recipients: [BOB], raw: RAW, header });
  await waitUntil(() => inside.mails.length > count, 'the bounce');
  await waitUntilEmpty(send);
  assert.equal(inside.mails.length, count + 1);
  return decodeQuotedPrintable(inside.mails[count]!.raw.toString());
}

it('knows the limit before the first message, confirms it for a larger one, and keeps it while the server is down', async () => {
  assert.equal(await askLimit(), 180_000);
  for (const bytes of [900_000, 70_000]) {
    smartHost.script = { ehlo: [`SIZE ${bytes}`] };
    assert.equal(await askLimit(), bytes);
  }
  smartHost.script = { on: () => '421 4.3.2 Not now' };
  assert.equal(await askLimit(), 70_000);
});

for (const announced of ['SIZE', 'SIZE 0'])
  it(`takes "${announced}" for no limit`, async () => {
    smartHost.script = { ehlo: [announced] };
    assert.equal(await askLimit(), null);
  });

it('does not connect for a message that fits the limit which a delivery has shown', async () => {
  await send.queue({ recipients: [BOB] });
  await waitUntilEmpty(send);
  smartHost.script = { ehlo: ['SIZE 900000'] };
  assert.equal(await askLimit(100_000), 180_000);
});

it('says that encryption has enlarged the message, with both sizes and the limit', async () => {
  assert.match(
    await bounceOf({ unencryptedBytes: 146_000 }),
    /Encryption enlarged the message from 146 kB to 200 kB.*The limit is 180 kB/,
  );
  const unenlarged = await bounceOf({});
  assert.match(unenlarged, /At 200 kB, the message is too large/);
  assert.doesNotMatch(unenlarged, /enlarged/);
});

it('gives both sizes for a rejection at MAIL or after the content, but not for another 552', async () => {
  for (const [command, reply, isSize] of [
    ['MAIL', '552 5.3.4 Message size exceeds fixed limit', true],
    ['MAIL', '552 Message size exceeds maximum permitted', true],
    ['content', '552 5.2.3 Message too large', true],
    ['content', '552 5.7.0 Attachment blocked', false],
  ] as const) {
    smartHost.script = {
      ehlo: ['SIZE 900000'],
      on: (line) => (line.startsWith(command) ? reply : undefined),
      body: () => reply,
    };
    const bounce = await bounceOf({ unencryptedBytes: 146_000 });
    assert.equal(bounce.includes('from 146 kB to 200 kB'), isSize, reply);
    assert.ok(bounce.includes(reply) && !bounce.includes('900 kB'), bounce);
  }
});

it('tells an author in a browser to divide the attachments, and how much fits', async () => {
  const bounce = await bounceOf({ browserAuthor: { language: 'en', timeZone: 'UTC', sentAtMs: 0 } });
  assert.match(bounce, /too large\. .*several secure messages\. You can attach up to \d+ kB to each/);
});

it('does not bounce for the limit of a connection that was opened before the limit was raised', async () => {
  await send.queue({ recipients: [BOB] });
  await waitUntil(() => smartHost.mails.length === 1, 'the small message');
  smartHost.script = { ehlo: ['SIZE 900000'] };
  await send.queue({ recipients: [BOB], raw: RAW });
  await waitUntilEmpty(send);
  assert.equal(smartHost.mails.length, 2);
});
