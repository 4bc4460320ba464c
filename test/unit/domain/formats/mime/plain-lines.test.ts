/** The fast path that skips lines of equal length in a message body. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { endOfPlainLines, toDataView } from '#domain/formats/mime/plain-lines.ts';

/** The text does not start at the beginning of its buffer. */
const countSkipped = (text: Buffer): number =>
  endOfPlainLines(toDataView(Buffer.concat([Buffer.from('\0\n'), text]).subarray(2)), 0, text.length);

describe('skipping lines of equal length', () => {
  const buildLines = (width: number, count: number) => Buffer.from(`${'A'.repeat(width)}\r\n`.repeat(count));

  it('skips all of them, but not an incomplete last line', () => {
    for (const width of [0, 1, 64, 76, 998]) {
      const text = buildLines(width, 1000);
      assert.equal(countSkipped(text), text.length);
      assert.equal(countSkipped(text.subarray(0, -1)), text.length - width - 2);
    }
  });

  it('stops at the first line with a leading dot or "From ", a special byte, trailing white space or another length', () => {
    const changes: [column: number, text: string][] = [
      [0, '.'],
      [0, 'From '],
      [0, '\n'],
      [30, '\0'],
      [30, '\r'],
      [30, '\n'],
      [30, '\xe4'],
      [30, ' \r\n'],
      [75, ' '],
      [75, '\t'],
      [75, '\r'],
      [76, 'A'],
      [77, 'A'],
    ];
    for (const [column, change] of changes) {
      for (let line = 0; line < 520; line += 1) {
        const text = buildLines(76, 520);
        text.write(change, line * 78 + column, 'latin1');
        assert.equal(countSkipped(text), line * 78, `${JSON.stringify(change)} in line ${line}`);
      }
    }
  });

  it('finds a line that begins with a dot after a shorter one', () => {
    const text = buildLines(76, 300);
    text.write('\r\n.', 200 * 78 + 30);
    assert.equal(countSkipped(text), 200 * 78 + 32);
  });
});
