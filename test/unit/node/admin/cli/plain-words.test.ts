/** What people read instead of the codes in a reason. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { plainWords } from '#node/admin/cli/core/plain-words.ts';

it('says the codes of a reason in words, and leaves everything else', () => {
  for (const [reason, words] of [
    ['recipient-key-missing', 'no key or certificate of the recipient to encrypt with'],
    ['no-quorum: etcd is away', 'no changes can be made: etcd is away'],
    [
      'smime not possible: 0123456789abcdef wrong-usage',
      'S/MIME not possible: 0123456789abcdef is not for encryption',
    ],
    ['rule: expired-offers', 'rule: expired-offers'],
    ['rule: not-no-quorum', 'rule: not-no-quorum'],
  ])
    assert.equal(plainWords(reason!), words);
});
