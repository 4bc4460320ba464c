/** Which address a user id names, as people and programs write them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { addressOfUserId } from '#node/formats/crypto/openpgp/user-id-address.ts';

describe('the address of a user id', () => {
  it('stands in angle brackets, or alone', () => {
    const bob = ['Bob <bob@a.example>', 'Bob (work) <bob@a.example>', '<bob@a.example>', 'bob@a.example'];
    const noted = ['Bob <bob@a.example> (old key)', 'Bob <bob@a.example> ', ' bob@a.example '];
    for (const userId of [...bob, ...noted]) assert.equal(addressOfUserId(userId), 'bob@a.example', userId);
  });

  it('is none where two could be meant, or none stands there', () => {
    for (const userId of ['<bob@a.example> <eve@b.example>', 'Bob', 'Bob bob@a.example', 'Bob <bob>']) {
      assert.equal(addressOfUserId(userId), null, userId);
    }
  });
});
