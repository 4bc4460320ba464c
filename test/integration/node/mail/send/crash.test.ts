/** `send` loses no message when it is killed or stopped. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, it } from 'node:test';
import { sendPermissions } from '#node/mail/send/permissions.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { journalPath } from '#node/storage/queue/queue-state.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import {
  newCopy,
  type RunningSend,
  routeTo,
  runningSend,
  type SendFolder,
  sendFolder,
  waitUntil,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';
import { type SendChild, sendChild, writeSettings } from '#test/support/node/mail/send/send-child.ts';

let hop: NextHop;
let folder: SendFolder;
let child: SendChild | null = null;
let running: RunningSend | null = null;

afterEach(async () => {
  await child?.kill('SIGKILL');
  child = null;
  await running?.stop();
  running = null;
  await folder.writer.close();
  folder.remove();
  await hop.close();
});

const MESSAGE_COUNT = 1500;
const KILL_COUNT = 8;
/**
 * Between the next hop's 250 and our record of it lies one fdatasync, which can be slow on a busy machine. This
 * process, also busy, may notice an arrival this long after the kill.
 */
const UNRECORDED_WINDOW_MS = 3000;

/** A small seeded generator, so that a run can be repeated; a failure shows the seed. */
function seededRandom(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state * 1664525 + 1013904223) % 2 ** 32;
    return state / 2 ** 32;
  };
}

describe('the send process', () => {
  it('loses no message when it is killed under load, and repeats only deliveries that were not yet recorded', async () => {
    const seed = Number(process.env.SEALGATE_FAULT_SEED ?? 1);
    const random = seededRandom(seed);
    const arrivals = new Map<string, number[]>();
    const killedAt: number[] = [];
    hop = await nextHop({
      body(message) {
        const id = /X-Id: (\d+)/.exec(message.raw.toString())?.[1] ?? '';
        arrivals.set(id, [...(arrivals.get(id) ?? []), performance.now()]);
        return '250 2.0.0 Ok';
      },
    });
    folder = sendFolder();
    const settings = writeSettings(folder, [routeTo(hop.port)]);
    const queueing = (async () => {
      for (let i = 0; i < MESSAGE_COUNT; i += 10) {
        const copies = Array.from({ length: 10 }, (_, k) =>
          newCopy({ raw: `Subject: x\r\nX-Id: ${i + k}\r\n\r\n${'line\r\n'.repeat(500)}` }, Date.now()),
        );
        await folder.writer.write(copies);
      }
    })();
    for (let n = 0; n < KILL_COUNT; n++) {
      child = await sendChild(folder, settings);
      await new Promise((resolve) => setTimeout(resolve, 20 + random() * 250));
      killedAt.push(performance.now());
      await child.kill('SIGKILL');
    }
    await queueing;
    child = await sendChild(folder, settings);
    await waitUntilEmpty(folder);
    assert.equal(arrivals.size, MESSAGE_COUNT, `lost messages, seed ${seed}`);
    for (const [id, times] of arrivals) {
      if (times.length === 1) continue;
      const first = times[0] as number;
      const last = times.at(-1) as number;
      const isExplainedByKill = killedAt.some(
        (killMs) =>
          first >= killMs - UNRECORDED_WINDOW_MS && first <= killMs + UNRECORDED_WINDOW_MS && last > killMs,
      );
      assert.ok(isExplainedByKill, `message ${id} arrived twice without a kill in between, seed ${seed}`);
    }
  });

  it('exits with status 0 on SIGTERM', async () => {
    hop = await nextHop();
    folder = sendFolder();
    await folder.queue();
    child = await sendChild(folder, writeSettings(folder, [routeTo(hop.port)]));
    await waitUntilEmpty(folder);
    assert.equal(await child.kill('SIGTERM'), '0');
    assert.equal(hop.mails.length, 1);
  });
});

describe('a message that the pipeline queues again after a crash', () => {
  it('is not sent again if it was already delivered', async () => {
    hop = await nextHop();
    const send = await runningSend([routeTo(hop.port)]);
    folder = send;
    running = send;
    const copy = newCopy({}, send.clock.nowMs);
    await send.writer.write([copy]);
    await waitUntilEmpty(send);
    await send.writer.write([copy]);
    await send.stop();
    await send.start();
    await waitUntilEmpty(send);
    await send.stop();
    assert.equal(hop.mails.length, 1);
  });
});

describe('a damaged message in the queue', () => {
  it('is put on hold, large or small, and the others continue', async () => {
    hop = await nextHop();
    const send = await runningSend([routeTo(hop.port)]);
    folder = send;
    running = send;
    await send.stop();
    const damaged: string[] = [];
    for (const raw of ['Subject: x\r\n\r\nsmall\r\n', `Subject: x\r\n\r\n${'large\r\n'.repeat(200_000)}`]) {
      const queueId = await send.queue({ raw });
      const path = join(send.layout.queueReady, `${queueId}.sgf`);
      const bytes = readFileSync(path);
      const middle = bytes.length >> 1;
      bytes[middle] = (bytes[middle] ?? 0) ^ 1;
      writeFileSync(path, bytes);
      damaged.push(queueId);
    }
    writeFileSync(join(send.layout.queueReady, 'garbage.sgf'), 'SGF0');
    damaged.push('garbage');
    await send.queue();
    await send.start();
    await waitUntil(
      () => listQueue(send.layout).deferred.length === 3 && hop.mails.length === 1,
      'three are on hold and one is sent',
    );
    for (const state of listQueue(send.layout).deferred) assert.ok(state.held);
    await waitUntil(() => send.queued().length === 3, 'the intact message has been sent');
    assert.deepEqual(send.queued().sort(), damaged.sort());
    await send.stop();
  });
});

describe('the journal', () => {
  it('continues after a line that a power cut truncated', async () => {
    hop = await nextHop({ on: (line) => (line.startsWith('RCPT') ? '451 4.7.1 later' : undefined) });
    const send = await runningSend([routeTo(hop.port)]);
    folder = send;
    running = send;
    await send.queue();
    await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
    await send.stop();
    const path = journalPath(send.layout);
    const journal = readFileSync(path);
    writeFileSync(path, Buffer.concat([journal, journal.subarray(0, journal.length >> 1)]));
    await send.start();
    await send.queue();
    await waitUntil(() => listQueue(send.layout).deferred.length === 2, 'both deferred');
    await send.stop();
    for (const line of readFileSync(path, 'utf8').trimEnd().split('\n'))
      assert.doesNotThrow(() => JSON.parse(line), line);
  });
});

describe('the sending process under the permission model', () => {
  it('keeps a rejected message while its bounce cannot be synced', async () => {
    let attempts = 0;
    hop = await nextHop({
      on(line) {
        if (!line.startsWith('RCPT')) return undefined;
        attempts += 1;
        return '550 5.1.1 unknown user';
      },
    });
    folder = sendFolder();
    child = await sendChild(folder, writeSettings(folder, [routeTo(hop.port)]));
    await child.stopSyncService();
    const copy = newCopy({}, Date.now());
    await folder.writer.write([copy]);
    await waitUntil(
      () => listQueue(folder.layout).deferred.some(({ queueId }) => queueId === copy.header.queueId),
      'deferred',
    );
    assert.equal(await child.kill('SIGTERM'), '0');
    assert.equal(readdirSync(folder.layout.queueReady).length, 1, 'no bounce is queued');
    assert.equal(attempts, 1, 'no bounce was sent');
  });

  it('cannot access keys, sockets, the event log or the spool', async () => {
    hop = await nextHop();
    folder = sendFolder();
    const { layout } = folder;
    const settings = loadSettings(writeSettings(folder, []), undefined);
    const secrets = [layout.keys, join(layout.root, 'run'), layout.ledger, layout.spoolReady].map(
      (directory) => {
        mkdirSync(directory, { recursive: true });
        writeFileSync(join(directory, 'secret'), 'x');
        return join(directory, 'secret');
      },
    );
    const script = `
      import { readFileSync, writeFileSync, readdirSync } from 'node:fs';
      import { dirname } from 'node:path';
      const code = (run) => { try { run(); return 'allowed'; } catch (error) { return error.code; } };
      const tries = [];
      for (const path of ${JSON.stringify(secrets)}) {
        tries.push(() => readFileSync(path), () => writeFileSync(path, 'y'), () => readdirSync(dirname(path)));
      }
      const { spawnSync } = await import('node:child_process');
      const { Worker } = await import('node:worker_threads');
      tries.push(() => spawnSync('true'), () => new Worker('1', { eval: true }));
      console.log(JSON.stringify(tries.map(code)));`;
    const args = [...sendPermissions(settings, layout), '--input-type=module', '-e', script];
    const codes = JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' })) as string[];
    assert.deepEqual(new Set(codes), new Set(['ERR_ACCESS_DENIED']));
  });
});
