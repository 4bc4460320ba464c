/** A failed key or revocation lookup is never taken for a missing key. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { FailedLookup, MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { decide } from '#domain/policy/planning/decide.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { compileRules, mail, partner } from '../facts.ts';

const failure: FailedLookup = { failure: 'key-lookup-failed', methods: ['smime'], why: 'Server: status 429' };
const keyless: RecipientFacts = { ...partner, possible: { smime: false, openpgp: false, pdf: false } };
const withFailedLookup: RecipientFacts = { ...keyless, failedLookups: [failure] };
const bounced = { kind: 'back-to-sender', failure: 'key-lookup-failed', text: '' };

const encrypt = (otherwise: string, ...methods: string[]): object => ({ do: 'encrypt', methods, otherwise });
const rule = (actions: object[], when: object = { direction: 'outgoing' }): object => ({
  name: Object.keys(when).join(),
  when,
  passes: [{ actions }],
});

function planFor(
  rules: object[],
  recipient: RecipientFacts,
  others: RecipientFacts[] = [],
  facts: MailFacts = mail,
): RecipientPlan {
  const compiled = compileRules(rules);
  const view = {
    mail: facts,
    recipients: [recipient],
    others,
    past: [],
    isPortalCopy: false,
    wordsGiven: [],
  };
  return decide(() => compiled, view)[0]!;
}

describe('after a failed lookup, a message', () => {
  it('waits, and is then bounced with the true reason instead of being sent unencrypted', () => {
    for (const otherwise of ['clear', 'back-to-sender']) {
      const plan = planFor([rule([encrypt(otherwise, 'smime')])], withFailedLookup);
      assert.equal(formatReason(plan.awaitsLookup ?? ''), 'key lookup failed: Server: status 429');
      assert.deepEqual(plan.copies, []);
      assert.deepEqual(plan.end, bounced);
    }
  });

  it('is not sent unencrypted by a rule for recipients without a key', () => {
    const rules = [rule([encrypt('hold', 'smime')], { possible: 'smime' }), rule([{ do: 'nothing' }])];
    assert.equal(planFor(rules, keyless).copies.length, 1);
    assert.deepEqual(planFor(rules, withFailedLookup).end, bounced);
  });

  it('is not forwarded unencrypted', () => {
    const other = { ...withFailedLookup, address: 'other@partner.example' };
    const rules = [rule([encrypt('clear', 'smime'), { do: 'forward', to: [other.address] }])];
    assert.deepEqual(planFor(rules, partner, [other]).end, bounced);
  });

  it('waits for the certificate of a delegate', () => {
    const delegate = {
      ...withFailedLookup,
      address: 'deputy@example.org',
      withPrivate: true,
      isAddressed: false,
    };
    const absent = { ...partner, absent: { alone: true, readers: [delegate] } };
    assert.ok(planFor([rule([encrypt('clear', 'smime')])], absent).awaitsLookup);
  });

  it('is quarantined if it has no sender', () => {
    const plan = planFor([rule([encrypt('clear', 'smime')])], withFailedLookup, [], {
      ...mail,
      sender: null,
      author: null,
    });
    assert.deepEqual(plan.copies, []);
    assert.equal(plan.end.kind, 'hold');
  });

  it('waits before it falls back to a PDF or the quarantine', () => {
    const withPdf = { ...withFailedLookup, possible: { ...withFailedLookup.possible, pdf: true } };
    const pdf = planFor([rule([encrypt('clear', 'smime', 'pdf')])], withPdf);
    assert.notEqual(pdf.awaitsLookup, undefined);
    assert.equal(pdf.copies[0]?.protection.encrypt, 'pdf');
    const quarantined = planFor([rule([encrypt('hold', 'smime')])], withFailedLookup);
    assert.notEqual(quarantined.awaitsLookup, undefined);
    assert.equal(quarantined.end.kind, 'hold');
  });

  it('is sent unencrypted after the wait if the administrator allows it, and the trace says so', () => {
    const allowed: RecipientFacts = { ...keyless, failedLookups: [{ ...failure, allowsUnencrypted: true }] };
    const plan = planFor([rule([encrypt('clear', 'smime')])], allowed);
    assert.notEqual(plan.awaitsLookup, undefined);
    assert.equal(plan.end.kind, 'delivered');
    assert.match(plan.reasons.map(formatReason).join(), /sent unencrypted after a failed lookup/);
  });

  it('is never sent unencrypted if the recipient is known to use a key', () => {
    const allowed = { ...failure, allowsUnencrypted: true } as const;
    const withKnownKey: RecipientFacts = {
      ...keyless,
      failedLookups: [allowed, { ...allowed, isKeyKnown: true }],
    };
    const plan = planFor([rule([encrypt('clear', 'smime')])], withKnownKey);
    assert.notEqual(plan.awaitsLookup, undefined);
    assert.deepEqual(plan.copies, []);
    assert.equal(plan.end.kind, 'back-to-sender');
  });

  it('does not wait if the key would change nothing, or another key protects equally well', () => {
    assert.equal(planFor([rule([{ do: 'nothing' }])], withFailedLookup).awaitsLookup, undefined);
    assert.equal(planFor([rule([encrypt('clear', 'openpgp')])], withFailedLookup).awaitsLookup, undefined);
    const withKey = { ...withFailedLookup, possible: { ...withFailedLookup.possible, openpgp: true } };
    assert.equal(planFor([rule([encrypt('clear', 'smime', 'openpgp')])], withKey).awaitsLookup, undefined);
  });
});
