/** When webmail is a possible method for a recipient, as rules see it. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { webmailAccountDecider } from '#domain/partners/webmail/webmail-account.ts';
import { computeWebmailFacts } from '#domain/partners/webmail/webmail-facts.ts';
import { DEFAULT_WEBMAIL_POLICY } from '#domain/partners/webmail/webmail-policy.ts';
import { formatReason } from '#domain/policy/reasons.ts';

const base: Parameters<typeof computeWebmailFacts>[0] = {
  sender: 'alice@example.org',
  isSenderInternal: true,
  zone: 'inside',
  serverCount: 1,
  receivedAt: 100,
  account: webmailAccountDecider.initialState,
  policy: { ...DEFAULT_WEBMAIL_POLICY, url: 'https://mail.example.org/' },
};
const refusalReason = (change: Partial<typeof base>): string =>
  formatReason(computeWebmailFacts({ ...base, ...change }).unavailableReason);

describe('a mailbox', () => {
  it('is possible for an external user who has none yet', () => {
    assert.deepEqual(computeWebmailFacts(base), { hasAccount: false, unavailableReason: '' });
  });
  it('accepts mail from internal users only, and none before webmail is set up', () => {
    for (const change of [
      { zone: 'outside' as const },
      { isSenderInternal: false },
      { sender: null },
      { serverCount: 0 },
      { policy: DEFAULT_WEBMAIL_POLICY },
    ])
      assert.notEqual(refusalReason(change), '', JSON.stringify(change));
  });
  it('is unavailable for a message whose invitation expired, but available again for a later one', () => {
    const closedAccount = (by: 'gateway' | 'operator') => {
      return { ...webmailAccountDecider.initialState, status: 'closed' as const, closed: { by, at: 100 } };
    };
    assert.equal(
      refusalReason({ account: closedAccount('gateway') }),
      'the recipient did not register in time',
    );
    assert.equal(refusalReason({ account: closedAccount('gateway'), receivedAt: 101 }), '');
    assert.equal(refusalReason({ account: closedAccount('operator') }), '');
  });
});
