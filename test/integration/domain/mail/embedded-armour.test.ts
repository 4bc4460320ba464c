/** The search for inline PGP runs on every message, in a worker with a limited heap. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { it } from 'node:test';

const SEARCH_SCRIPT = `
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import { findEmbeddedArmour } from '#domain/mail/structure/embedded-armour.ts';

const counts = [['html', 'AB\\r\\n'], ['html', 'A<br>'], ['html', '&#65;'], ['plain', 'AB\\r\\n']].map(([type, unit]) => {
  const block = '-----BEGIN PGP MESSAGE-----\\r\\n\\r\\nhQEM' + unit.repeat(1_500_000) + '\\r\\n-----END PGP MESSAGE-----';
  const octets = toOctets(Buffer.from('Content-Type: text/' + type + '\\r\\n\\r\\n' + block));
  return findEmbeddedArmour(octets, parseMime(octets).value).blocks.length;
});
console.log(counts.join());`;

it('finds armour with 1.5 million lines, elements or character references within a heap of 100 MB', () => {
  const args = ['--max-old-space-size=100', '--input-type=module', '--eval', SEARCH_SCRIPT];
  assert.equal(
    execFileSync(process.execPath, args, { cwd: import.meta.dirname })
      .toString()
      .trim(),
    '1,1,1,1',
    'one block in each of the four messages',
  );
});
