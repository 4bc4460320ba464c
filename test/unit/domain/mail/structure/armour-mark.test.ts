/** Finding OpenPGP armour in quoted-printable text. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import { hasArmourMark } from '#domain/mail/structure/armour-mark.ts';

function isFound(body: string, chunkBytes: number): boolean {
  const bytes = Buffer.from(`Content-Transfer-Encoding: quoted-printable\r\n\r\n${body}`);
  const parsed = parseMime(toOctets(bytes));
  assert.ok(parsed.kind !== 'failed');
  const octets: Octets = {
    ...toOctets(bytes),
    *chunks(start, end) {
      for (let offset = start; offset < end; offset += chunkBytes)
        yield bytes.subarray(offset, Math.min(offset + chunkBytes, end));
    },
  };
  return hasArmourMark(octets, parsed.value);
}

it('finds armour however quoted-printable spells and splits it', async () => {
  const softBreak = fc.constantFrom('', '=\r\n', '=\n', '= \t\r\n', '=\r\r\n', '=\r\n'.repeat(9));
  const spellings = [...'-----BEGIN PGP M'].flatMap((character) => [
    fc.constantFrom(character, character, `=${character.charCodeAt(0).toString(16)}`),
    fc.oneof(fc.constant(''), softBreak),
  ]);
  const property = fc.property(
    fc.tuple(...spellings),
    fc.integer({ min: 1, max: 60 }),
    (pieces, chunkBytes) => isFound(pieces.join(''), chunkBytes),
  );
  await fc.assert(property, { seed: 1, numRuns: 1000 });
  assert.equal(isFound('Ask your GP about PGP keys.', 7), false);
});
