/** Audio and video attachments, which are recognised without being decoded. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { detectFiles } from '#node/formats/inspection/detect-files.ts';
import { inspectMessage } from '#node/formats/inspection/inspect-message.ts';
import { parseEntity } from '#test/support/domain/formats/mime/fixture.ts';
import { file, findings, withFiles } from '#test/support/node/formats/inspection/messages.ts';

const MB = 1024 * 1024;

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
