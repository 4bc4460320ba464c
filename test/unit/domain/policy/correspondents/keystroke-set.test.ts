import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { KeystrokeSet } from '#domain/policy/correspondents/keystroke-set.ts';

const LETTERS = ['a', 'b', 'é'];

function listEdits(text: string): Set<string> {
  const edits = new Set<string>();
  for (let i = 0; i <= text.length; i += 1) {
    const head = text.slice(0, i);
    for (const letter of ['', ...LETTERS])
      edits.add(head + letter + text.slice(i)).add(head + letter + text.slice(i + 1));
    edits.add(head + text.charAt(i + 1) + text.charAt(i) + text.slice(i + 2));
  }
  edits.delete(text);
  return edits;
}

it('finds exactly the members that are one keystroke away, after any additions and deletions', async () => {
  const word = fc.string({ unit: fc.constantFrom(...LETTERS), maxLength: 5 });
  const words = fc.array(word, { maxLength: 200, size: 'max' });
  await fc.assert(
    fc.asyncProperty(words, fc.array(word), word, async (added, deleted, typed) => {
      const set = new KeystrokeSet();
      for (const member of added) set.add(member);
      for (const member of deleted) set.delete(member);
      const members = new Set(added).difference(new Set(deleted));
      assert.deepEqual(set.findNeighbours(typed), members.intersection(listEdits(typed)));
    }),
    { seed: 1, numRuns: 500 },
  );
});
