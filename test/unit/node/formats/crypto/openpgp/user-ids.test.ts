/** Extracting the address from a user ID, as people and programs write them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseUserIdAddress } from '#node/formats/crypto/openpgp/user-id-address.ts';

describe('the address in a user ID', () => {
  it('is in angle brackets, or is the whole ID', () => {
    const usualForms = [
      'Bob <bob@a.example>',
      'Bob (work) <bob@a.example>',
      '<bob@a.example>',
      'bob@a.example',
    ];
    const withExtraText = ['Bob <bob@a.example> (old key)', 'Bob <bob@a.example> ', ' bob@a.example '];
    for (const userId of [...usualForms, ...withExtraText])
      assert.equal(parseUserIdAddress(userId), 'bob@a.example', userId);
  });

  it('is absent if the ID is ambiguous or has none', () => {
    for (const userId of ['<bob@a.example> <eve@b.example>', 'Bob', 'Bob bob@a.example', 'Bob <bob>']) {
      assert.equal(parseUserIdAddress(userId), null, userId);
    }
  });
});
