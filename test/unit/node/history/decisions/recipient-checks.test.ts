/** Recorded decisions about doubtful recipients: their replay, and what they can say about a draft. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { RecipientFacts } from '#domain/policy/facts.ts';
import {
  decideAndRecord,
  parseDecision,
  serialiseDecision,
} from '#domain/policy/planning/decision-record.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { RULE_SET_SCHEMA } from '#domain/policy/rules/rule-set-record.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { recipientCheckRule, withRecipientCheck } from '#domain/policy/templates/recipient-check.ts';
import { replayDecision } from '#node/history/decisions/replay-decision.ts';
import { DraftEvaluator } from '#node/history/decisions/try-draft.ts';
import { mail, partner } from '../../../domain/policy/facts.ts';

const MONITORED = withRecipientCheck(DEFAULT_RULE_SET, 'Check recipients')!;
const ENFORCED = {
  ...DEFAULT_RULE_SET,
  rules: [...DEFAULT_RULE_SET.rules, recipientCheckRule('look-alike')],
};
const LOOK_ALIKE = { ...partner, correspondent: { isKnown: false, lookAlike: {} } };

function record(ruleSet: RuleSet, recipient: RecipientFacts): string {
  const view = { mail, recipients: [recipient], others: [], past: [], isPortalCopy: false, wordsGiven: [] };
  return serialiseDecision({
    spoolId: 'a',
    atMs: 1,
    position: '1',
    words: RULE_SET_SCHEMA,
    ruleBooks: [{ organisation: 'first', position: '1' }],
    ...decideAndRecord(() => compileRuleSet(ruleSet), view, []),
  });
}

function compare(published: RuleSet, draft: RuleSet, recipient: RecipientFacts): string[] {
  const evaluator = new DraftEvaluator({
    published,
    draft,
    excludedOrganisations: [],
    mailsMax: 1,
    sinceMs: 0,
  });
  evaluator.add(record(published, recipient));
  const { changes, unknown } = evaluator.result();
  return [...changes.map(({ effect }) => effect), ...unknown.map(({ asked }) => asked)];
}

it('cannot test a check against a recipient whose history was not recorded', () => {
  assert.deepEqual(compare(DEFAULT_RULE_SET, ENFORCED, partner), ['*correspondents']);
  assert.deepEqual(compare(DEFAULT_RULE_SET, MONITORED, partner), [], 'monitor mode changes nothing');
});

it('shows what enforcing a monitored check, or removing an enforced one, would change', () => {
  assert.deepEqual(compare(MONITORED, ENFORCED, LOOK_ALIKE), ['held']);
  assert.deepEqual(compare(MONITORED, ENFORCED, { ...partner, correspondent: { isKnown: true } }), []);
  assert.deepEqual(compare(ENFORCED, DEFAULT_RULE_SET, LOOK_ALIKE), ['delivered']);
});

it('replays a question and its answer from the recorded facts', () => {
  const question = { channel: 'page', canBounce: true, askedAtMs: 0 } as const;
  for (const [answers, result] of [
    [{}, 'held: awaits-sender'],
    [{ address: 'send' }, 'encrypted by smime, signed'],
    [{ address: 'discard' }, 'deleted'],
  ] as const) {
    const recorded = parseDecision(record(ENFORCED, { ...LOOK_ALIKE, question: { ...question, answers } }));
    const traced = { recipient: partner.address, rule: 'Outgoing', reasons: [] };
    const [replayed] = replayDecision(recorded, new Map([['1', ENFORCED]]), [traced]);
    assert.deepEqual([replayed?.result, replayed?.differences], [result, []]);
    assert.partialDeepStrictEqual(replayed?.asked.at(-1), { rule: 'Check recipients', holds: true });
  }
});
