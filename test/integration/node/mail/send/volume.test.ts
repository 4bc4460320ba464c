/** `send` with large messages and long queues. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, it } from 'node:test';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { journalPath, type QueuedState } from '#node/storage/queue/queue-state.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { smtpSink } from '#test/support/node/mail/send/real-servers.ts';
import {
  newCopy,
  routeTo,
  runningSend,
  type SendFolder,
  sendFolder,
  waitUntil,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';
import { type SendChild, sendChild, writeSettings } from '#test/support/node/mail/send/send-child.ts';

const MB = 1024 * 1024;
let hop: NextHop | null = null;
let folder: SendFolder;
let child: SendChild | null = null;

afterEach(async () => {
  await child?.kill('SIGKILL');
  child = null;
  await folder.writer.close();
  folder.remove();
  await hop?.close();
  hop = null;
});

describe('messages of 50 MB', () => {
  it('are sent with constant memory', async () => {
    const sink = await smtpSink();
    folder = sendFolder();
    const line = `${'x'.repeat(76)}\r\n`;
    const block = Buffer.from(line.repeat(Math.floor(MB / line.length)));
    async function sendFourMessages(megabytes: number): Promise<void> {
      for (let i = 0; i < 4; i++) {
        const { header, chunks } = newCopy({}, Date.now());
        await folder.writer.write([{ header, chunks: [...chunks, ...Array<Buffer>(megabytes).fill(block)] }]);
      }
      await waitUntilEmpty(folder);
    }
    child = await sendChild(folder, writeSettings(folder, [routeTo(sink.port)]));
    await sendFourMessages(1);
    const before = child.peakBytes();
    await sendFourMessages(50);
    const growthBytes = child.peakBytes() - before;
    await sink.stop();
    // 200 MB of mail at once. Uncollected garbage counts, so about 65 MB is typical (the requirement is 150).
    assert.ok(growthBytes < 100 * MB, `grew by ${Math.round(growthBytes / MB)} MB`);
  });
});

describe('10,000 deferred messages', () => {
  it('stay queued across a restart, and do not block a new message', async () => {
    const server = await nextHop();
    hop = server;
    const send = await runningSend([routeTo(server.port)]);
    folder = send;
    await send.stop();
    const lines: string[] = [];
    for (let i = 0; i < 10_000; i++) {
      const queueId = `gateway-1.1.x${i}.0.abcdef`;
      writeFileSync(join(send.layout.queueReady, `${queueId}.sgf`), '');
      const state: QueuedState = {
        queueId,
        spoolId: `gateway-1.1.x${i}`,
        traceId: `t${i}`,
        kind: 'mail',
        sender: 'ann@inside.example',
        queuedAtMs: send.clock.nowMs,
        expiresAtMs: send.clock.nowMs + 86_400_000,
        attempts: 3,
        nextAtMs: send.clock.nowMs + 3_600_000,
        held: false,
        delayTold: false,
        unreachable: null,
        recipients: [{ address: `bob${i}@outside.example`, state: 'waiting', answer: '451 4.3.0 later' }],
        lastAnswer: '451 4.3.0 later',
      };
      lines.push(JSON.stringify(state));
    }
    mkdirSync(send.layout.queueState, { recursive: true });
    writeFileSync(journalPath(send.layout), `${lines.join('\n')}\n`);
    await send.start();
    await send.queue();
    await waitUntil(() => server.mails.length === 1, 'the new message has arrived');
    assert.equal(listQueue(send.layout).deferred.length, 10_000);
    await send.stop();
  });
});

describe('the journal of a busy sender', () => {
  it('is compacted when it is stale, and keeps every waiting message', async () => {
    hop = await nextHop({
      on: (line) => (line.startsWith('RCPT TO:<later@') ? '451 4.7.1 later' : undefined),
    });
    const send = await runningSend([routeTo(hop.port)]);
    folder = send;
    const waitingId = await send.queue({ recipients: ['later@o.example'] });
    await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
    await send.stop();
    const removalLines = Array.from({ length: 120_000 }, (_, i) =>
      JSON.stringify({ gone: `gateway-1.1.y${i}.0.abcdef` }),
    );
    const path = journalPath(send.layout);
    writeFileSync(path, `${readFileSync(path, 'utf8')}${removalLines.join('\n')}\n`);
    await send.start();
    await send.queue();
    await waitUntil(() => readFileSync(path).length < 4 * MB, 'the file is compacted');
    await send.stop();
    const listing = listQueue(send.layout);
    assert.deepEqual(
      listing.deferred.map((state) => state.queueId),
      [waitingId],
    );
    assert.ok(readFileSync(path, 'utf8').includes('"gone":"gateway-1.1.y119999.'));
  });
});
