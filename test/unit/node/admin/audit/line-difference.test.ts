/** Lines that differ between two texts. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { type ChangedLine, diffTextLines } from '#node/admin/audit/line-difference.ts';

const formatLines = (lines: readonly ChangedLine[]): string[] =>
  lines.map(({ kind, text }) => `${kind === 'added' ? '+' : '-'}${text}`);

const listRemoved = (lines: readonly ChangedLine[]): string[] =>
  lines.filter((l) => l.kind === 'removed').map((l) => l.text);
const listAdded = (lines: readonly ChangedLine[]): string[] =>
  lines.filter((l) => l.kind === 'added').map((l) => l.text);

describe('the diff of two texts', () => {
  it('is empty for equal texts', () => assert.deepEqual(diffTextLines('a\nb\n', 'a\nb\n'), []));
  it('shows a changed line among equal ones', () => {
    assert.deepEqual(formatLines(diffTextLines('a\nb\nc\n', 'a\nB\nc\n')), ['-b', '+B']);
  });
  it('is the whole text if the other is empty', () => {
    assert.deepEqual(formatLines(diffTextLines('', 'a\nb\n')), ['+a', '+b']);
    assert.deepEqual(formatLines(diffTextLines('a\n', '')), ['-a']);
  });
  it('is minimal for a moved line', () => {
    assert.deepEqual(formatLines(diffTextLines('a\nb\nc\nd\n', 'b\nc\nd\na\n')), ['-a', '+a']);
  });
  it('leaves the same unchanged lines on both sides, in order', async () => {
    const text = fc.array(fc.constantFrom('a', 'b', 'c', 'd'), { maxLength: 12 });
    await fc.assert(
      fc.property(text, text, (before, after) => {
        const lines = diffTextLines(before.join('\n'), after.join('\n'));
        const countUnchanged = (whole: readonly string[], changed: readonly string[]): number =>
          whole.length - changed.length;
        assert.equal(countUnchanged(before, listRemoved(lines)), countUnchanged(after, listAdded(lines)));
        assert.ok(isSubsequence(listRemoved(lines), before));
        assert.ok(isSubsequence(listAdded(lines), after));
        assert.equal(countUnchanged(before, listRemoved(lines)), longestCommonLength(before, after));
      }),
      { seed: 20261123, numRuns: 500 },
    );
  });
  it('is still computed for very long texts', () => {
    const longText = (mark: string): string =>
      Array.from({ length: 3000 }, (_, n) => `${mark}${n}`).join('\n');
    assert.equal(diffTextLines(longText('a'), longText('b')).length, 6000);
  });
});

function isSubsequence(part: readonly string[], whole: readonly string[]): boolean {
  let index = 0;
  for (const line of whole) if (line === part[index]) index += 1;
  return index === part.length;
}

function longestCommonLength(a: readonly string[], b: readonly string[]): number {
  const [first, ...rest] = a;
  if (first === undefined || b.length === 0) return 0;
  let row = new Array<number>(b.length + 1).fill(0);
  for (const line of [first, ...rest]) {
    const next = [0];
    for (const [j, other] of b.entries())
      next.push(line === other ? (row[j] ?? 0) + 1 : Math.max(row[j + 1] ?? 0, next[j] ?? 0));
    row = next;
  }
  return row.at(-1) ?? 0;
}
