/** Formatting of stored failure codes. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { formatFailure, formatResult, reason } from '#domain/policy/reasons.ts';

it('formats a failure code and leaves all other text as it is', () => {
  for (const [stored, text] of [
    ['recipient-key-missing', 'no encryption key or certificate for the recipient'],
    ['no-quorum: etcd is unreachable', 'the event log is read-only: etcd is unreachable'],
    ['rule: expired-offers', 'rule: expired-offers'],
    ['rule: not-no-quorum', 'rule: not-no-quorum'],
    ['constructor', 'constructor'],
    ['', ''],
  ])
    assert.equal(formatFailure(stored!), text);
});

it('shows the text of a result that has no code', () => {
  assert.equal(formatResult({ result: 'in clear', resultCode: reason('result.unencrypted') }), 'unencrypted');
  assert.equal(formatResult({ result: 'in clear' }), 'in clear');
});
