/** Dot-stuffing a message for SMTP DATA. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { createDotStuffer } from '#node/mail/smtp-client/dot-stuffing.ts';

function onTheWire(pieces: readonly string[]): string {
  const stuffing = createDotStuffer();
  const bytes = pieces.map((piece) => stuffing.encode(Buffer.from(piece, 'latin1')));
  return Buffer.concat([...bytes, stuffing.end()]).toString('latin1');
}

describe('a message on the wire', () => {
  const cases: [description: string, mail: string, wire: string][] = [
    ['a complete line', 'a\r\n', 'a\r\n.\r\n'],
    ['an unterminated line', 'a', 'a\r\n.\r\n'],
    ['leading dots', '.\r\n..b\r\na.b\r\n', '..\r\n...b\r\na.b\r\n.\r\n'],
    ['bare LFs', 'a\n.\nb\n', 'a\r\n..\r\nb\r\n.\r\n'],
    ['bare CRs', 'a\r.\rb\r', 'a\r\n..\r\nb\r\n.\r\n'],
    ['mixed line endings', 'a\r\n.\r\r\n\n', 'a\r\n..\r\n\r\n\r\n.\r\n'],
    ['8-bit and NUL bytes', '\xe4\xff\0\r\n', '\xe4\xff\0\r\n.\r\n'],
  ];
  for (const [description, mail, wire] of cases) {
    it(`is dot-stuffed and terminated in any chunking if it has ${description}`, () => {
      assert.equal(onTheWire([mail]), wire);
      assert.equal(onTheWire([...mail]), wire);
      for (let offset = 0; offset <= mail.length; offset++)
        assert.equal(onTheWire([mail.slice(0, offset), mail.slice(offset)]), wire);
    });
  }

  it('agrees with a reference for any text and chunking (property)', async () => {
    const unit = fc.constantFrom(
      '\r\n',
      '\r\n',
      '\r',
      '\n',
      '.',
      ' ',
      'From ',
      '\xe4',
      'a',
      'some more text',
    );
    await fc.assert(
      fc.property(fc.array(fc.string({ unit, maxLength: 30 }), { maxLength: 4 }), (pieces) => {
        const lines = pieces.join('').replace(/\r\n?|\n/g, '\r\n');
        const ended = lines === '' || lines.endsWith('\r\n') ? lines : `${lines}\r\n`;
        assert.equal(onTheWire(pieces), `${ended.replace(/^\./gm, '..')}.\r\n`);
      }),
      { numRuns: 2000, seed: 20261230 },
    );
  });
});
