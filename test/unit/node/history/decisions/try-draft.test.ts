/** What a draft would change for one recorded message. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { UserFacts } from '#domain/policy/facts.ts';
import type { DecisionView } from '#domain/policy/planning/decide.ts';
import {
  decideAndRecord,
  parseDecision,
  serialiseDecision,
} from '#domain/policy/planning/decision-record.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';
import { RULE_SET_SCHEMA } from '#domain/policy/rules/rule-set-record.ts';
import { getLosses } from '#node/history/decisions/changed-decision.ts';
import { replayDecision } from '#node/history/decisions/replay-decision.ts';
import {
  DraftEvaluator,
  type DraftTestRequest,
  type DraftTestResult,
} from '#node/history/decisions/try-draft.ts';

const bob = 'bob@partner.example';
const alice = 'alice@example.org';
const possible = { smime: true, openpgp: false, pdf: false };
const encrypt = { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' };

function createRuleSet(...actions: object[]): RuleSet {
  const parsed = parseRuleSet({
    version: 1,
    rules: [{ name: 'All', when: { always: true }, passes: [{ actions }] }],
  });
  assert.ok('ruleSet' in parsed, JSON.stringify(parsed));
  return parsed.ruleSet;
}

function testDraft(
  zone: 'inside' | 'outside',
  draft: RuleSet,
  senderFacts?: UserFacts,
  overrides: Partial<DraftTestRequest> = {},
): DraftTestResult {
  const { published = createRuleSet(encrypt) } = overrides;
  const inside = zone === 'inside';
  const recipient = { address: inside ? bob : alice, isOurs: !inside, enrolled: false, possible };
  const mail = {
    zone,
    sender: inside ? alice : bob,
    author: inside ? alice : null,
    commands: new Set(),
    header: () => [],
    attachments: [],
    ...(senderFacts && { senderPerson: senderFacts }),
  };
  const view = {
    mail,
    recipients: [{ ...recipient, impossibleBecause: {}, tls: { level: 'dane', cause: '' } }],
    others: [],
    past: [],
    isPortalCopy: false,
    wordsGiven: [],
  } as unknown as DecisionView;
  const compiled = compileRuleSet(published);
  const name = { spoolId: 'a', atMs: 1, position: '1', words: RULE_SET_SCHEMA };
  const ruleSets = [{ organisation: 'first', position: '1' }];
  const line = serialiseDecision({
    ...name,
    ruleBooks: ruleSets,
    ...decideAndRecord(() => compiled, view, []),
  });
  const evaluator = new DraftEvaluator({
    published,
    draft,
    excludedOrganisations: [],
    mailsMax: 10,
    sinceMs: 0,
    ...overrides,
  });
  evaluator.add(line);
  return evaluator.result();
}

it('reports that a message would be sent unencrypted, and nothing if nothing changes', () => {
  assert.deepEqual(
    testDraft('inside', createRuleSet({ do: 'nothing' })).changes.map(({ effect }) => effect),
    ['in-clear'],
  );
  assert.deepEqual(testDraft('inside', createRuleSet(encrypt)).changed, []);
  assert.notEqual(testDraft('outside', createRuleSet({ do: 'nothing' })).changes[0]?.effect, 'in-clear');
});

it('names the protection that a delivered message would lose, also from the report of an older gateway', () => {
  const sign = { do: 'sign' };
  const published = createRuleSet(sign, encrypt);
  for (const [draft, lost] of [
    [createRuleSet(encrypt), ['signature']],
    [createRuleSet(sign), ['encryption']],
    [createRuleSet({ do: 'nothing' }), ['encryption', 'signature']],
    [createRuleSet({ do: 'hold', reason: 'signed by nobody' }), []],
    [createRuleSet(sign, { ...encrypt, headers: 'hidden' }), []],
  ] as const) {
    const [change] = testDraft('inside', draft, undefined, { published }).changes;
    const { loses, ...olderReport } = change!;
    assert.deepEqual(loses, lost);
    assert.deepEqual(getLosses(olderReport), lost);
  }
});

it('warns if TLS would replace encryption, or if a scan would be dropped', () => {
  const scan = { do: 'scan', infected: 'hold', unscannable: 'hold' };
  const losses = (draft: RuleSet) =>
    testDraft('inside', draft, undefined, { published: createRuleSet(scan, encrypt) }).changes.map(
      ({ loses }) => loses,
    );
  assert.deepEqual(losses(createRuleSet(scan, { ...encrypt, methods: ['tls', 'smime'] })), [['encryption']]);
  assert.deepEqual(losses(createRuleSet(encrypt)), [['scan']]);
  assert.deepEqual(losses(createRuleSet({ do: 'hold' })), [[]]);
  assert.deepEqual(losses(createRuleSet(scan, encrypt)), []);
});

it('examines and counts only the messages that the rule set governs', () => {
  const counts = (overrides: Partial<DraftTestRequest>) => {
    const { mails, changed } = testDraft('inside', createRuleSet({ do: 'nothing' }), undefined, overrides);
    return { examined: mails.length, changed: changed.length };
  };
  assert.deepEqual(counts({ organisation: 'first', excludedOrganisations: ['first'] }), {
    examined: 1,
    changed: 1,
  });
  assert.deepEqual(counts({ organisation: 'town' }), { examined: 0, changed: 0 });
  assert.deepEqual(counts({ excludedOrganisations: ['first'] }), { examined: 0, changed: 0 });
});

it('knows the keys of a forwarding target who is also a recipient, in both replay and draft test', () => {
  const ruleSet = createRuleSet(encrypt, { do: 'forward', to: ['carol@partner.example'] });
  const facts = (address: string) => ({ address, isOurs: false, possible, impossibleBecause: {} });
  const view = {
    mail: {
      zone: 'inside',
      sender: alice,
      author: alice,
      commands: new Set(),
      header: () => [],
      attachments: [],
    },
    recipients: [facts(bob), facts('carol@partner.example')],
    past: [],
    isPortalCopy: false,
    wordsGiven: [],
  } as unknown as DecisionView;
  const compiled = compileRuleSet(ruleSet);
  const ruleSetRef = { organisation: 'first', position: '1' };
  const name = {
    spoolId: 'a',
    atMs: 1,
    position: '1',
    words: RULE_SET_SCHEMA,
    ruleBooks: [ruleSetRef, ruleSetRef],
  };
  const line = serialiseDecision({ ...name, ...decideAndRecord(() => compiled, view, []) });
  const traced = [{ recipient: bob, rule: 'All', reasons: [] }];
  const [replayed] = replayDecision(parseDecision(line), new Map([['1', ruleSet]]), traced);
  assert.deepEqual(replayed?.differences, []);
  const evaluator = new DraftEvaluator({
    published: createRuleSet(encrypt),
    draft: ruleSet,
    excludedOrganisations: [],
    mailsMax: 10,
    sinceMs: 0,
  });
  evaluator.add(line);
  assert.deepEqual(evaluator.result().unknown, []);
});

it('does not report a message as quarantined just because its sender needed no directory lookup', () => {
  const encryptAll = createRuleSet(encrypt);
  const when = { group: { of: 'sender', is: 'Board' } } as const;
  const draft = parseRuleSet({
    version: 1,
    rules: [{ name: 'Board', when, passes: [{ actions: [{ do: 'nothing' }] }] }, ...encryptAll.rules],
  });
  assert.ok('ruleSet' in draft, JSON.stringify(draft));
  const lookup = { addresses: [alice], directory: 'Office', otherwise: 'hold' as const, waitMs: 0 };
  const resultWithUnknownUser = (because: 'not-asked' | 'silent') =>
    testDraft('inside', draft.ruleSet, { attributes: {}, groups: [], unknown: { ...lookup, because } });
  const { changed, unknown } = resultWithUnknownUser('not-asked');
  assert.equal(changed.length, 0);
  assert.deepEqual(
    unknown.map(({ asked }) => asked),
    ['*people'],
  );
  assert.equal(resultWithUnknownUser('silent').changes[0]?.effect, 'held');
});

it('does not guess whether a new forwarding target has a key', () => {
  const forward = { do: 'forward', to: ['eve@else.example'] };
  const { changed, unknown } = testDraft('outside', createRuleSet(encrypt, forward));
  assert.equal(changed.length, 0);
  assert.deepEqual(
    unknown.map(({ asked }) => asked),
    ['eve@else.example'],
  );
});
