/** Names for certificates that certify a person. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parsePersonalName } from '#node/pki/ca/connectors/personal-name.ts';

it('splits a name only where that is unambiguous', () => {
  const split = (commonName: string): string => Object.values(parsePersonalName({ commonName })).join('|');
  assert.equal(split(' Zoë  O’Neill-Müller'), 'Zoë|O’Neill-Müller');
  assert.equal(split('van der Berg, Jan Peter'), 'Jan Peter|van der Berg');
  for (const name of ['', 'Reception', 'Dr. Keller', 'Anna Maria Keller', 'Keller, Anna (IT)', 'Ward 7'])
    assert.throws(() => split(name), /Surname, Given names/, name);
});

it("prefers the directory's names", () => {
  const names = { givenName: 'Anna Maria', surname: 'Keller' };
  assert.deepEqual(parsePersonalName({ commonName: 'Keller Anna', ...names }), names);
});
