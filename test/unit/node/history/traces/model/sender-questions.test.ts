/** What operators and the author see of a message whose sender was asked about a recipient. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createInstance } from 'i18next';
import { getQuarantineKind } from '#domain/mail/quarantine/quarantine-kind.ts';
import { OVERRIDES } from '#domain/policy/overrides.ts';
import { describeReasons, reason } from '#domain/policy/reasons.ts';
import messages from '#locales/en/admin/messages.json' with { type: 'json' };
import reasons from '#locales/en/admin/reasons.json' with { type: 'json' };
import { findFailure, findWaitCause } from '#node/history/traces/model/author-status.ts';
import { buildTrace } from '#node/history/traces/model/build-trace.ts';
import { explainOutcome } from '#node/history/traces/model/explain-outcome.ts';
import { extractSearchTerms } from '#node/history/traces/model/message-terms.ts';
import { withRecords } from '#node/history/traces/model/trace-parts.ts';
import { type MessageRecords, NO_PARTS, readTraceLine } from '#node/history/traces/model/trace-records.ts';
import { toTerm } from '#node/history/traces/model/trace-terms.ts';
import { journals, QUARANTINED_ID } from '#test/support/node/history/trace-fixture.ts';

// Imported by URL, because the module's types need the DOM library.
const { describeOutcome } = await import(
  import.meta.resolve('../../../../../../admin-ui/src/pages/messages/describe-outcome.ts')
);
const t = await createInstance().init({
  lng: 'en',
  resources: { en: { translation: { ...messages, ...reasons } } },
  interpolation: { escapeValue: false },
});

const RULE = reason('step.question.rule', { rule: 'Check recipients' });
const DOUBT = reason('step.question.doubt.look-alike');
const step = (name: string) => reason(`step.question.${name}`);
const ASKED = { end: 'hold', why: 'awaits-sender', ...describeReasons([RULE, DOUBT, step('asked')]) };
const CONFIRMED = {
  end: 'delivered',
  why: '',
  copies: [{ queueId: 'q9', deliverTo: 'otto@old.example', protection: 'smime encrypted' }],
  ...describeReasons([DOUBT, step('confirmed.address')]),
};

function decide(...results: object[]): MessageRecords {
  const decided = journals.protect[1]!;
  return results.reduce<MessageRecords>((parts, result, i) => {
    const recipients = [{ ...decided.recipients[0], rule: 'Secure', ...result }];
    const line = JSON.stringify({ ...decided, atMs: decided.atMs + i, recipients });
    return withRecords(parts, [readTraceLine('protect', line)!]);
  }, NO_PARTS);
}

function summarise(...results: object[]) {
  const trace = buildTrace(QUARANTINED_ID, decide(...results)).decision!.recipients[0]!;
  const outcome = { trace, decided: explainOutcome(trace), lackedTls: false };
  const author = findFailure(trace)?.cause ?? findWaitCause(trace);
  return { text: describeOutcome(outcome, t).join(' '), author };
}

it('says that the message waits for its sender, and does not blame the rule that protects it', () => {
  const { text, author } = summarise(ASKED);
  assert.match(
    text,
    /^Waiting for the sender’s answer\. The rule 'Check recipients' asks the sender\. The address looks/,
  );
  assert.equal(author, 'sender');
});

it('tells a confirmation, a refusal and silence apart', () => {
  assert.match(summarise(ASKED, CONFIRMED).text, /The sender confirmed the address\.$/);
  const discarded = summarise(ASKED, {
    end: 'deleted',
    why: '',
    ...describeReasons([DOUBT, step('discarded')]),
  });
  assert.match(discarded.text, /^Not sent: the sender was asked, and chose not to send it\./);
  assert.equal(discarded.author, 'discarded');
  const expired = describeReasons([DOUBT, step('expired')]);
  const bounced = summarise(ASKED, { end: 'back-to-sender', why: 'recipient-not-confirmed', ...expired });
  assert.match(bounced.text, /^Bounced to the sender: the sender did not confirm the recipient in time\./);
  assert.equal(bounced.author, 'unconfirmed');
  const kept = summarise(ASKED, { end: 'hold', why: 'unconfirmed-recipient', ...expired });
  assert.match(kept.text, /^Quarantined: .* The sender did not answer in time\.$/);
  assert.equal(kept.author, 'administrator');
});

it('counts a hit of the rule that asked, also after the answer', () => {
  const isHit = (parts: MessageRecords): boolean =>
    extractSearchTerms(parts).has(toTerm('rule', 'Check recipients'));
  assert.deepEqual([decide(ASKED), decide(ASKED, CONFIRMED), decide(CONFIRMED)].map(isHit), [
    true,
    true,
    false,
  ]);
});

it("files only a message that nobody can confirm under the operator's decisions", () => {
  const findKind = (cause: string) =>
    getQuarantineKind({ reason: cause, rule: OVERRIDES.recipientCheck, isDamaged: false });
  assert.deepEqual(['awaits-sender', 'unconfirmed-recipient'].map(findKind), ['sender', 'decision']);
});
