/** Splitting a user's name into given name and surname. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { findPersonalName } from '#domain/users/personal-name.ts';

it('takes the given name and surname as they are', () => {
  for (const [givenName, surname] of [
    ['Anna Maria', 'Keller'],
    ['Seán', 'O’Brien-Smith'],
    ['Jan', "van 't Hof"],
  ])
    assert.deepEqual(findPersonalName({ givenName: [givenName], sn: [surname] }), { givenName, surname });
});

it('joins a Dutch prefix to the surname', () => {
  assert.deepEqual(
    findPersonalName({ Voornaam: ['Jan'], Tussenvoegsel: ['van der'], Achternaam: ['Berg'] }),
    {
      givenName: 'Jan',
      surname: 'van der Berg',
    },
  );
});

it('finds no name if a part is missing, ambiguous or has an addition', () => {
  for (const attributes of [
    { displayName: ['Anna Keller'] },
    { givenName: ['Anna'] },
    { sn: ['Keller'] },
    { Voornaam: ['Jan'], Tussenvoegsel: ['van'] },
    { givenName: ['Anna'], sn: ['Keller', 'MBA'] },
    { givenName: ['Anna'], sn: ['Keller, MBA'] },
    { givenName: ['Anna'], sn: ['Keller MBA'] },
    { givenName: ['Anna'], sn: ['Keller (external)'] },
    { givenName: ['Dr'], sn: ['Keller'] },
    { givenName: ['Dr. Anna'], sn: ['Keller'] },
    { givenName: ['Room'], sn: ['12'] },
  ])
    assert.equal(findPersonalName(attributes), null, JSON.stringify(attributes));
});
