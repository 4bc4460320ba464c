/** Looking up an address in a recipient list of any length. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { findByAddress } from '#domain/formats/address/address.ts';

const numberedAddress = (n: number): string => `r${n}@example.org`;

describe('findByAddress', () => {
  for (const length of [3, 300])
    it(`returns the first entry with exactly that address in a list of ${length}`, () => {
      const list = Array.from({ length }, (_, place) => ({ address: numberedAddress(place % 2), place }));
      assert.equal(findByAddress(list, numberedAddress(0))?.place, 0);
      assert.equal(findByAddress(list, numberedAddress(1))?.place, 1);
      assert.equal(findByAddress(list, numberedAddress(0).toUpperCase()), undefined);
    });

  it('reads each address only once when all entries of a long list are looked up', () => {
    let readCount = 0;
    const list = Array.from({ length: 300 }, (_, n) => ({
      get address() {
        readCount += 1;
        return numberedAddress(n);
      },
    }));
    for (const [n, entry] of list.entries()) assert.ok(findByAddress(list, numberedAddress(n)) === entry);
    assert.equal(readCount, list.length);
  });
});
