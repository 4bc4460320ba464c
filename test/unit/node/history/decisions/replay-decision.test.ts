/** Replay compares decisions, not their wording. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  decideAndRecord,
  parseDecision,
  serialiseDecision,
} from '#domain/policy/planning/decision-record.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { describeReasons, reason } from '#domain/policy/reasons.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import { replayDecision, type TracedDecision } from '#node/history/decisions/replay-decision.ts';
import { mail, partner } from '#test/unit/domain/policy/facts.ts';

const actions = [{ do: 'encrypt', methods: ['smime'], otherwise: 'hold' }];
const parsed = parseRuleSet({
  version: 1,
  rules: [{ name: 'All', when: { all: [] }, passes: [{ actions }] }],
});
assert.ok('ruleSet' in parsed);
const { ruleSet } = parsed;
const ruleSetRef = { organisation: 'first', position: '1' };
const recipient = {
  ...partner,
  possible: { smime: false, openpgp: false, pdf: false },
  impossibleBecause: { smime: 'no certificate known', openpgp: 'no key known', pdf: '' },
};
const facts = { mail, recipients: [recipient], past: [], isPortalCopy: false, wordsGiven: [] };
const { view, plans } = decideAndRecord(() => compileRuleSet(ruleSet), facts, []);
const plan = plans[0]!;

function differences(recorded: RecipientPlan, trace: Pick<TracedDecision, 'reasons' | 'reasonCodes'>) {
  const record = { spoolId: 'a', atMs: 1, position: '1', words: 1, ruleBooks: [ruleSetRef] };
  const line = serialiseDecision({ ...record, view, plans: [recorded] });
  const traced = [{ recipient: recipient.address, rule: 'All', ruleBook: ruleSetRef, ...trace }];
  const [replayed] = replayDecision(parseDecision(line), new Map([['1', ruleSet]]), traced);
  return replayed?.differences.map(({ what }) => what);
}

it('compares reasons by their codes', () => {
  const trace = describeReasons(plan.reasons);
  assert.deepEqual(differences(plan, { ...trace, reasons: ['another wording'] }), []);
  const other = [...plan.reasons.slice(0, -1), reason('step.unchanged')];
  assert.deepEqual(differences({ ...plan, reasons: other }, trace), ['reasons']);
  assert.deepEqual(differences(plan, describeReasons(other)), ['trace']);
});

it('tolerates reordered steps and fields and a missing intermediate step, but not a missing final reason', () => {
  const replay = (recorded: RecipientPlan) => differences(recorded, describeReasons(recorded.reasons));
  assert.deepEqual(replay({ ...plan, reasons: plan.reasons.toReversed() }), []);
  assert.deepEqual(replay({ ...plan, reasons: plan.reasons.toSpliced(1, 1) }), []);
  assert.deepEqual(replay(Object.fromEntries(Object.entries(plan).toReversed())), []);
  assert.deepEqual(replay({ ...plan, reasons: plan.reasons.slice(0, -1) }), ['reasons', 'trace']);
});

it('ignores the wording of a record from before reason codes, but nothing else', () => {
  const reasons = [
    'direction: outgoing',
    'rule: All',
    'smime not possible: no certificate known',
    'no encryption possible, the rule says: hold',
  ];
  const legacy = { ...plan, reasons };
  assert.deepEqual(differences(legacy, { reasons }), []);
  assert.deepEqual(differences(legacy, { reasons: reasons.slice(1) }), ['trace']);
  assert.deepEqual(differences({ ...legacy, end: { kind: 'deleted' } }, { reasons }), ['result']);
  assert.deepEqual(differences({ ...legacy, keysApart: ['smime'] }, { reasons }), ['details']);
});
