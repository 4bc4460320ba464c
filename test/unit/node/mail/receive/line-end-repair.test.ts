/** Bare CR and LF become CRLF, however the input is chunked. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { BodyReader } from '#node/mail/receive/body-reader.ts';
import { LineEndRepair, type RepairScope } from '#node/mail/receive/line-end-repair.ts';
import {
  createChunkConsumer,
  createDataConsumer,
  endChunks,
  type MessageSink,
} from '#node/mail/receive/message-readers.ts';

/** Returns null if the message is rejected. */
function repair(
  text: string,
  scope: RepairScope,
  size: number,
  command: 'BDAT' | 'DATA' = 'BDAT',
): string | null {
  const pieces: Uint8Array[] = [];
  let isRejected = false;
  const sink: MessageSink = {
    push: (piece) => void pieces.push(piece),
    reject: () => {
      isRejected = true;
      return undefined;
    },
    finish: () => assert.fail(),
    abort: () => assert.fail(),
  };
  const lines = { reader: new BodyReader(command === 'DATA'), repair: new LineEndRepair(scope) };
  const onEnd = async (): Promise<void> => {};
  const consumer =
    command === 'DATA'
      ? createDataConsumer(sink, lines, onEnd)
      : createChunkConsumer(sink, lines, text.length, onEnd);
  for (let offset = 0; offset < text.length; offset += size)
    void consumer.consume(Buffer.from(text.slice(offset, offset + size)));
  if (command === 'BDAT') endChunks(sink, lines);
  return isRejected ? null : Buffer.concat(pieces).toString();
}

const HEADER = 'Subject: x\r\n\r\n';
const bodies = fc.string({ unit: fc.constantFrom('\r', '\n', '\r\n', '.', 'a'), maxLength: 30 });
const sizes = fc.integer({ min: 1, max: 50 });

describe('the repair of line endings', () => {
  it('changes nothing but line endings (property)', async () => {
    await fc.assert(
      fc.property(bodies, sizes, (body, size) => {
        const expected = body.replace(/\r*\n|\r+$|\r/g, '\r\n');
        assert.equal(repair(HEADER + body, 'body', size), HEADER + expected);
      }),
      { seed: 1, numRuns: 2000 },
    );
  });

  it('gives the same DATA message for any chunking (property)', async () => {
    await fc.assert(
      fc.property(bodies, sizes, (body, size) => {
        const whole = `${HEADER}${body}\r\n.\r\n`;
        const text = whole.slice(0, whole.indexOf('\r\n.\r\n') + 5);
        const result = repair(text, 'unambiguous', size, 'DATA');
        assert.equal(result, repair(text, 'unambiguous', text.length, 'DATA'));
        assert.doesNotMatch(result ?? '\n', /\r(?!\n)|(?<!\r)\n/);
      }),
      { seed: 1, numRuns: 2000 },
    );
  });

  it('undoes dot-stuffing after a bare LF', () => {
    assert.equal(
      repair('A: b\n\n..c\n.\nd\r\n.\r\n', 'unambiguous', 1, 'DATA'),
      'A: b\r\n\r\n.c\r\n.\r\nd\r\n',
    );
  });

  it('rejects ambiguous line endings unless the scope allows their repair', () => {
    const acceptingScopes: Record<string, readonly RepairScope[]> = {
      'Subject: a\nTo: b\r\r\n\nc\r\n': ['all', 'unambiguous'],
      'Subject: a\r\n\nTo: b\r\n\r\n': ['all', 'unambiguous'],
      'Subject: a\r{secure}\r\n\r\n': ['all'],
      'Content-Transfer-Encoding: Binary\r\n\r\nPNG\n\r\n': ['all'],
      'Content-Transfer-Encoding: binary\r\n\r\ntext\r\n': ['all', 'unambiguous', 'body'],
      [`${HEADER}${'\r'.repeat(2000)}a`]: [],
    };
    for (const [text, scopes] of Object.entries(acceptingScopes)) {
      for (const size of [1, 7, 5000]) {
        const allScopes = ['all', 'unambiguous', 'body'] as const;
        assert.deepEqual(
          allScopes.filter((scope) => repair(text, scope, size) !== null),
          scopes,
          JSON.stringify(text),
        );
      }
    }
  });
});
