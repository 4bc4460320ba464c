/** Recording a policy decision, and replaying it. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { type DecisionView, decide, type RuleSetLookup } from '#domain/policy/planning/decide.ts';
import {
  type DecisionRecord,
  decideAndRecord,
  parseDecision,
  referencedFields,
  serialiseDecision,
} from '#domain/policy/planning/decision-record.ts';
import { NotRecordedError, parseFacts, serialiseFacts } from '#domain/policy/recorded-facts.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';

const text = fc.string({ unit: 'binary', maxLength: 12 }).map((t) => t.toWellFormed());
const field = fc.constantFrom('X-Spam', 'x-label', 'List-Id');
const fields = fc.dictionary(
  fc.constantFrom('x-spam', 'x-label', 'list-id'),
  fc.array(text, { maxLength: 2 }),
);

const message: fc.Arbitrary<MailFacts> = fc
  .record({
    zone: fc.constantFrom('inside' as const, 'outside' as const),
    sender: fc.option(fc.constantFrom('alice@example.org', 'bob@partner.example')),
    author: fc.option(fc.constant('alice@example.org')),
    subject: text,
    receivedAtMs: fc.nat(),
    labels: fc.array(fc.record({ guid: text, name: text }), { maxLength: 2 }),
    sizeBytes: fc.nat(),
    attachments: fc.array(fc.record({ name: text, type: text }), { maxLength: 3 }),
    priority: fc.constantFrom('high' as const, 'normal' as const, 'low' as const),
    isEncrypted: fc.boolean(),
    isSigned: fc.boolean(),
    isCalendar: fc.boolean(),
    isSealed: fc.boolean(),
    commands: fc.uniqueArray(fc.constantFrom('secure', 'send_keys')).map((words) => new Set(words)),
    fields,
  })
  .map(({ fields: known, ...facts }) => ({
    listener: 'inside',
    peerTls: false,
    whyNotOurs: facts.author === null ? 'a stranger' : '',
    isBounce: false,
    senderIsOurs: true,
    senderEnrolled: false,
    sensitivity: null,
    ...facts,
    header: (name: string) => known[name.toLowerCase()] ?? [],
  }));

const recipient: fc.Arbitrary<RecipientFacts> = fc.record({
  address: fc.constantFrom('bob@partner.example', 'carol@example.org', 'dan@other.example'),
  isOurs: fc.boolean(),
  enrolled: fc.boolean(),
  possible: fc.record({ smime: fc.boolean(), openpgp: fc.boolean(), pdf: fc.boolean() }),
  impossibleBecause: fc.constant({ smime: 'none', openpgp: 'none', pdf: 'off' }),
  hasPdfPassword: fc.boolean(),
  form: fc.option(fc.record({ signForm: fc.constant('opaque' as const) }), { nil: undefined }),
});

const condition = fc.oneof(
  fc.record({ direction: fc.constantFrom('outgoing', 'incoming', 'internal') }),
  fc.record({ header: fc.record({ name: field, matches: fc.constantFrom('*', 'a*') }) }),
  fc.record({ command: fc.constant('secure') }),
  fc.record({ possible: fc.constantFrom('smime', 'none', 'pdf') }),
  fc.record({ attachment: fc.constant({ any: true }) }),
  fc.record({ sizeOver: fc.nat() }),
);
const actions = fc.constantFrom(
  [{ do: 'sign' }, { do: 'encrypt', methods: ['smime', 'openpgp'], otherwise: 'hold' }],
  [{ do: 'encrypt', methods: ['pdf'], otherwise: 'back-to-sender' }],
  [{ do: 'decrypt' }, { do: 'verify' }, { do: 'addHeader', name: 'X-A', value: 'b' }],
  [{ do: 'hold', reason: 'needs review' }],
  [{ do: 'nothing' }],
);
const ruleSet: fc.Arbitrary<RuleSet> = fc
  .array(fc.record({ any: fc.array(condition, { minLength: 1, maxLength: 3 }), actions }), { maxLength: 4 })
  .map((rules) =>
    createRuleSet(
      rules.map(({ any, actions: given }, i) => ({
        name: `rule ${i}`,
        when: { any },
        passes: [{ actions: given }],
      })),
    ),
  );

function createRuleSet(rules: unknown[]): RuleSet {
  const parsed = parseRuleSet({ version: 1, commands: { secure: 'secure' }, rules });
  assert.ok('ruleSet' in parsed, JSON.stringify(parsed));
  return parsed.ruleSet;
}

function lookupFor(rules: RuleSet): RuleSetLookup {
  const compiled = compileRuleSet(rules);
  return () => compiled;
}

const view: fc.Arbitrary<DecisionView> = fc.record({
  mail: message,
  recipients: fc.array(recipient, { minLength: 1, maxLength: 3 }),
  past: fc.constantFrom([], ['rule 0']),
  isPortalCopy: fc.boolean(),
  wordsGiven: fc.constant(['secure']),
});

function recordDecision(rules: RuleSet, view: DecisionView, more: Iterable<string> = []): DecisionRecord {
  const decided = decideAndRecord(lookupFor(rules), view, more);
  const identity = { spoolId: 'gateway-1.0.A', atMs: 1, position: '9', words: 2 };
  const ruleSets = view.recipients.map(() => ({ organisation: 'first', position: '7' }));
  return parseDecision(serialiseDecision({ ...identity, ruleBooks: ruleSets, ...decided }));
}

describe('a recorded decision', () => {
  it('replays with the same result, for any message and rules', async () => {
    await fc.assert(
      fc.property(ruleSet, view, (rules, view) => {
        const compiled = lookupFor(rules);
        const first = decide(compiled, view);
        const record = recordDecision(rules, view);
        assert.deepEqual(decide(compiled, record.view), first);
        assert.equal(serialiseFacts(record.plans), serialiseFacts(first));
      }),
      { seed: 1 },
    );
  });

  it('can be replayed with another rule set whose header fields were also recorded', async () => {
    await fc.assert(
      fc.property(ruleSet, ruleSet, view, (rules, draft, view) => {
        const record = recordDecision(rules, view, referencedFields(draft));
        const compiled = lookupFor(draft);
        assert.deepEqual(decide(compiled, record.view), decide(compiled, view));
      }),
      { seed: 1 },
    );
  });

  it('does not guess a header field that was not recorded', async () => {
    const [sampleView] = await fc.sample(view, { numRuns: 1, seed: 1 });
    const record = recordDecision(createRuleSet([]), { ...sampleView!, isPortalCopy: false }, ['x-spam']);
    assert.ok(Array.isArray(record.view.mail.header('X-Spam')));
    assert.throws(
      () => record.view.mail.header('X-Label'),
      (error) => error instanceof NotRecordedError && error.factName === 'x-label',
    );
  });
});

describe('serialised facts', () => {
  it('round-trip with their types, whatever untrusted field names they have', () => {
    const facts = {
      set: new Set(['a', 1]),
      map: new Map([['k', new Set([2])]]),
      date: new Date(5),
      octets: new Uint8Array([1, 2]),
      big: 12n,
      endless: Number.POSITIVE_INFINITY,
      named: JSON.parse('{"$set":["x"],"__proto__":{"a":1}}') as unknown,
      nothing: null,
    };
    assert.deepEqual(parseFacts(serialiseFacts(facts)), facts);
  });

  it('are rejected if a fact cannot be serialised', () => {
    assert.throws(() => serialiseFacts({ ask: () => 1 }), TypeError);
  });
});
