/** Reading messages from an mbox file. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { isMbox, type MboxQuoting, readMboxMessages } from '#domain/formats/mime/mbox.ts';

const SEPARATOR = 'From bob@partner.example Mon Nov 23 10:00:00 2026';

function readMessages(
  file: string,
  { quoting = 'mboxrd' as MboxQuoting, chunkBytes = 7, bytesMax = Infinity } = {},
) {
  const bytes = Buffer.from(file, 'latin1');
  const chunks = Array.from({ length: Math.ceil(bytes.length / chunkBytes) }, (_, i) =>
    bytes.subarray(i * chunkBytes, (i + 1) * chunkBytes),
  );
  return [...readMboxMessages(chunks, quoting, bytesMax)].map(
    (message) => message?.toString('latin1') ?? null,
  );
}

describe('an mbox file', () => {
  it('keeps every line of a long message', () => {
    for (const count of [997, 998, 999, 2500]) {
      const message = `Subject: x\n\n${'a\n'.repeat(count)}`;
      assert.deepEqual(readMessages(`${SEPARATOR}\n${message}\n`.repeat(2), { chunkBytes: 999 }), [
        message,
        message,
      ]);
    }
  });

  it('is read without allocating an object for each line', () => {
    const chunk = Buffer.from('\n'.repeat(100_000));
    const before = process.memoryUsage().heapUsed;
    let grownBytes = 0;
    function* chunks(): Generator<Buffer> {
      yield Buffer.from(`${SEPARATOR}\nSubject: x\n`);
      for (let i = 0; i < 30; i++) yield chunk;
      grownBytes = process.memoryUsage().heapUsed - before;
    }
    assert.equal(
      [...readMboxMessages(chunks(), 'mboxrd', Infinity)][0]?.length,
      'Subject: x'.length + 30 * chunk.length,
    );
    assert.ok(grownBytes < 150_000_000, `${grownBytes} bytes`);
  });

  it('round-trips as mboxrd, whatever the line endings and chunks', async () => {
    const line = fc.oneof(
      fc.constantFrom('', SEPARATOR, `>${SEPARATOR}`, '>>From x', 'From', 'To: x', '\xff\0'),
      fc.string(),
    );
    const bodies = fc.array(fc.array(line), { minLength: 1 });
    await fc.assert(
      fc.property(
        bodies,
        fc.constantFrom('\n', '\r\n'),
        fc.integer({ min: 1, max: 200 }),
        (all, eol, chunkBytes) => {
          const messages = all.map((lines) => ['Subject: x', '', ...lines, ''].join(eol));
          const file = messages
            .map((text) => SEPARATOR + eol + text.replace(/^>*From /gm, '>$&') + eol)
            .join('');
          assert.deepEqual(readMessages(file, { chunkBytes }), messages);
        },
      ),
      { seed: 4155 },
    );
  });

  it('unquotes only one level for mboxo', () => {
    assert.deepEqual(readMessages(`${SEPARATOR}\nA: b\n\n>From a\n>>From b\n`, { quoting: 'mboxo' }), [
      'A: b\n\nFrom a\n>>From b\n',
    ]);
  });

  it('is split at separators that lack the empty line, the date or a header, but not at a sentence that starts with "From"', () => {
    const file = `\xef\xbb\xbf\n${SEPARATOR}\nA: 1\n\nFrom now on\nwe meet\n${SEPARATOR}\nA: 2\n\nFrom - \nA: 3\n\n${SEPARATOR}\n\n${SEPARATOR}\nA: 5`;
    assert.ok(isMbox(Buffer.from(file, 'latin1')));
    assert.deepEqual(readMessages(file), ['A: 1\n\nFrom now on\nwe meet\n', 'A: 2\n', 'A: 3\n', '', 'A: 5']);
  });

  it('keeps very long lines, and yields null for an oversized message before reading the next', () => {
    const long = `A: 1\n\n${'x'.repeat(70_000)}From here\n`;
    const file = `${SEPARATOR}\n${long}\n${SEPARATOR}\nA: 2\n`;
    assert.deepEqual(readMessages(file, { chunkBytes: 1000 }), [long, 'A: 2\n']);
    assert.deepEqual(readMessages(file, { chunkBytes: 1000, bytesMax: 100 }), [null, 'A: 2\n']);
  });

  it('may begin in the middle of a message', () => {
    const file = `the end\n\n${SEPARATOR}\nA: 2\n`;
    assert.ok(isMbox(Buffer.from(file)));
    assert.deepEqual(readMessages(file), ['the end\n', 'A: 2\n']);
    assert.equal(isMbox(Buffer.from(`Subject: a patch\n\n${file}`)), false);
  });

  it('is not confused with a message that begins with its From field', () => {
    for (const start of ['From: bob', 'From : bob', '']) assert.equal(isMbox(Buffer.from(start)), false);
  });
});
