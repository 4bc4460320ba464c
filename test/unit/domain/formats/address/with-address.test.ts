/** Looking up an address in a recipient list of any length. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { findByAddress } from '#domain/formats/address/address.ts';

const addressOf = (n: number): string => `r${n}@example.org`;

describe('a recipient in a list', () => {
  for (const length of [3, 300])
    it(`is the first one with exactly that address, among ${length}`, () => {
      const list = Array.from({ length }, (_, place) => ({ address: addressOf(place % 2), place }));
      assert.equal(findByAddress(list, addressOf(0))?.place, 0);
      assert.equal(findByAddress(list, addressOf(1))?.place, 1);
      assert.equal(findByAddress(list, addressOf(0).toUpperCase()), undefined);
    });

  it('is read only once when all recipients are looked up', () => {
    let looks = 0;
    const list = Array.from({ length: 300 }, (_, n) => ({
      get address() {
        looks += 1;
        return addressOf(n);
      },
    }));
    for (const [n, entry] of list.entries()) assert.ok(findByAddress(list, addressOf(n)) === entry);
    assert.equal(looks, list.length);
  });
});
