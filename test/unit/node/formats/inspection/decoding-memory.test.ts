/** How many large messages a thread decodes at once, and that recordings are not decoded at all. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { withDecodingMemory } from '#node/formats/inspection/decoding-memory.ts';
import { detectFiles } from '#node/formats/inspection/detect-files.ts';
import { inspectMessage } from '#node/formats/inspection/inspect-message.ts';
import { WAIT_MS_MAX } from '#node/formats/inspection/limits.ts';
import { parseEntity } from '#test/support/domain/formats/mime/fixture.ts';
import { file, findings, withFiles } from '#test/support/node/formats/inspection/messages.ts';

const MB = 1024 * 1024;

function startDecoding(sizeBytes: number) {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const job = {
    hasStarted: false,
    finish: resolve,
    fail: reject,
    result: Promise.resolve(),
  };
  job.result = withDecodingMemory(sizeBytes, () => {
    job.hasStarted = true;
    return promise;
  });
  return job;
}

test('large messages wait in order for memory, two always run, and small ones never wait', async () => {
  const jobs = [40, 40, 40, 2, 0.5].map((mb) => startDecoding(mb * MB));
  const listStarted = (): Promise<boolean[]> => nextTurn().then(() => jobs.map((job) => job.hasStarted));
  assert.deepEqual(await listStarted(), [true, true, false, false, true]);
  jobs[0]!.fail(new Error('damaged'));
  await assert.rejects(jobs[0]!.result, /damaged/);
  assert.deepEqual(await listStarted(), [true, true, true, false, true]);
  for (const job of jobs) job.finish();
  await Promise.all(jobs.slice(1).map((job) => job.result));
});

test('a message that waits too long is deferred without being decoded, and holds no memory', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const [first, second, late] = [40, 40, 40].map((mb) => startDecoding(mb * MB));
  t.mock.timers.tick(WAIT_MS_MAX);
  await assert.rejects(late!.result, { code: 'unavailable' });
  for (const job of [first!, second!]) job.finish();
  await Promise.all([first!.result, second!.result]);
  assert.equal(late!.hasStarted, false);
  const next = [2, 2, 2, 2].map((mb) => startDecoding(mb * MB));
  await Promise.resolve();
  assert.ok(next.every((job) => job.hasStarted));
  for (const job of next) job.finish();
  await Promise.all(next.map((job) => job.result));
});

const noReader = () => assert.fail('a document reader was called');
const VIDEO = Buffer.concat([Buffer.from('\0\0\0\x18ftypmp42', 'latin1'), Buffer.alloc(2 * MB, 7)]);

test('a recording is unreadable by its first bytes, and its name is still searched', async () => {
  const message = withFiles(file('PAT-0000001.mp4', VIDEO), file('note.txt', 'PAT-0000002'));
  assert.deepEqual(await findings(message, noReader), ['attachments 2', 'attachments no-text']);
});

test('only the start of a recording is read', async () => {
  const whole = toOctets(Buffer.from(withFiles(file('visit.mp4', VIDEO))));
  let readBytes = 0;
  const octets = {
    ...whole,
    *chunks(start = 0, end = whole.sizeBytes) {
      for (let offset = start; offset < end; offset += 65_536) {
        const chunk = whole.slice(offset, Math.min(end, offset + 65_536));
        readBytes += chunk.length;
        yield chunk;
      }
    },
  };
  const query = { words: [], patterns: ['/PAT-\\d{7}/'], detectors: [] };
  await inspectMessage(octets, parseEntity(whole), [{ query, in: ['attachments'] }], { documents: noReader });
  assert.ok(readBytes > 0 && readBytes < whole.sizeBytes / 10, `${readBytes} bytes were read`);
  const [detected] = await detectFiles(whole, parseEntity(whole), noReader);
  assert.equal(detected!.detectedType, 'video/mp4');
});
