/** Looking up an address in a recipient list of any length. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { findByAddress } from '#domain/formats/address/address.ts';

const getAddress = (n: number): string => `r${n}@example.org`;

describe('a recipient in a list', () => {
  for (const length of [3, 300])
    it(`is the first one with exactly that address, among ${length}`, () => {
      const list = Array.from({ length }, (_, place) => ({ address: getAddress(place % 2), place }));
      assert.equal(findByAddress(list, getAddress(0))?.place, 0);
      assert.equal(findByAddress(list, getAddress(1))?.place, 1);
      assert.equal(findByAddress(list, getAddress(0).toUpperCase()), undefined);
    });

  it('is read only once when all recipients are looked up', () => {
    let readCount = 0;
    const list = Array.from({ length: 300 }, (_, n) => ({
      get address() {
        readCount += 1;
        return getAddress(n);
      },
    }));
    for (const [n, entry] of list.entries()) assert.ok(findByAddress(list, getAddress(n)) === entry);
    assert.equal(readCount, list.length);
  });
});
