/** The subkey in use is selected once a minute, and never used after it expires. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';
import type { Key } from 'openpgp';
import { cachedPerMinute } from '#node/formats/crypto/openpgp/key-cache.ts';

const key = {} as Key;
const dateAt = (seconds: number): Date => new Date(seconds * 1000);

/** A key whose subkeys expire one after another, at the given seconds. */
function keyWithSubkeys(...endsAt: readonly number[]) {
  const subkeys = endsAt.map((end) => ({ end, selectedKey: {} as Key }));
  let lookupCount = 0;
  const find = cachedPerMinute(async (_key, date) => {
    lookupCount += 1;
    const found = subkeys.find(({ end }) => date < dateAt(end));
    if (!found) throw new Error('no valid part');
    return found;
  });
  return { find: (seconds: number) => find(key, dateAt(seconds)), countLookups: () => lookupCount, subkeys };
}

describe('the selected subkey', () => {
  it('is looked up once a minute', async () => {
    const { find, countLookups } = keyWithSubkeys(1000);
    const first = await find(0);
    await settled();
    const before = countLookups();
    assert.equal(await find(59), first);
    assert.equal(countLookups(), before);
    await find(60);
    assert.ok(countLookups() > before);
  });

  it('is not used after it expires', async () => {
    const { find, subkeys } = keyWithSubkeys(30, 1000);
    assert.equal(await find(0), subkeys[0]);
    await settled();
    assert.equal(await find(29), subkeys[0]);
    assert.equal(await find(30), subkeys[1]);
  });

  it('is absent once the last one has expired', async () => {
    const { find } = keyWithSubkeys(30);
    await find(0);
    await settled();
    await assert.rejects(find(31));
  });

  it('is looked up again for an earlier time, at which it may not have existed yet', async () => {
    const { find, countLookups } = keyWithSubkeys(1000);
    await find(100);
    await settled();
    const before = countLookups();
    await find(99);
    assert.ok(countLookups() > before);
  });
});
