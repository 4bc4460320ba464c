/** Asking for protection never gives less than a later rule would. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import type { ContentFinding } from '#domain/policy/content-facts.ts';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { OVERRIDES } from '#domain/policy/overrides.ts';
import { type DecisionView, decide } from '#domain/policy/planning/decide.ts';
import {
  decideAndRecord,
  parseDecision,
  serialiseDecision,
} from '#domain/policy/planning/decision-record.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { PROTECTION_LEVEL, planLevel } from '#domain/policy/planning/protection-order.ts';
import { requiredSearches } from '#domain/policy/planning/required-content.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { serialiseFacts } from '#domain/policy/recorded-facts.ts';
import { type CompiledRuleSet, compileRuleSet } from '#domain/policy/rules/compile.ts';
import { referencedAddresses } from '#domain/policy/steps/referenced-addresses.ts';
import { ruleSetTemplate } from '#domain/policy/templates/rule-set-templates.ts';
import { fuzzSeed } from '#test/support/fault/mutation.ts';
import { compileRules, mail, partner } from '../facts.ts';

const rule = (name: string, when: object, ...actions: object[]) => ({ name, when, passes: [{ actions }] });
const encrypt = (methods: string[], more = {}) => ({
  do: 'encrypt',
  methods,
  otherwise: 'back-to-sender',
  ...more,
});
const ruleSet = (...rules: object[]): CompiledRuleSet =>
  compileRules(rules, { commands: { secure: 'secure' } });

const ANY_METHOD = encrypt(['smime', 'openpgp', 'pdf']);
const KEYWORD = rule('requested', { command: 'secure' }, ANY_METHOD);
const REST = rule('rest', { direction: 'outgoing' }, { do: 'nothing' });
const IBAN = { content: { detectors: ['iban'], unreadable: 'hold' } };
const SCAN = { do: 'scan', infected: 'hold', unscannable: 'hold' };
const SECURE = { commands: new Set(['secure']) };
const FOUND: ContentFinding = { counts: { iban: 1 }, unreadable: [] };
const keyless: RecipientFacts = {
  ...partner,
  possible: { smime: false, openpgp: false, pdf: true, webmail: true },
  sms: 'possible',
};

interface Options {
  readonly to?: RecipientFacts;
  readonly past?: string[];
  readonly finding?: ContentFinding;
}

/** As in the pipeline, the content is searched only if the rules ask for it. */
function buildView(rules: CompiledRuleSet, change: Partial<MailFacts>, options: Options = {}): DecisionView {
  const { to = partner, past = [], finding = FOUND } = options;
  const facts = { ...mail, ...change };
  const content = Object.fromEntries(
    requiredSearches(rules, facts, to, past).map(({ key }) => [key, finding]),
  );
  const others = referencedAddresses(rules, facts, to, past).map((address) => ({ ...partner, address }));
  return { mail: facts, recipients: [{ ...to, content }], others, past, isPortalCopy: false, wordsGiven: [] };
}

const plan = (rules: CompiledRuleSet, change: Partial<MailFacts>, options?: Options): RecipientPlan =>
  decide(() => rules, buildView(rules, change, options))[0]!;

const REQUESTS: [object, Partial<MailFacts>][] = [
  [{ command: 'secure' }, SECURE],
  [{ subjectContains: 'confidential' }, { subject: 'Confidential' }],
  [{ header: { name: 'X-Encrypt' } }, { header: () => ['yes'] }],
  [{ sensitivity: 'private' }, { sensitivity: 'private' }],
  [{ protectedConversation: true }, { conversation: 'encrypted' }],
  [{ label: 'Secret' }, { labels: [{ guid: '1', name: 'Secret' }] }],
];

for (const [when, requestFacts] of REQUESTS)
  describe(`a request by ${Object.keys(when)[0]}`, () => {
    const ruleSetFollowedBy = (...actions: object[]): CompiledRuleSet =>
      ruleSet(
        rule('requested', when, encrypt(['smime', 'webmail'], { signIn: ['password', 'email'] })),
        rule('later', IBAN, ...actions),
        REST,
      );

    it('keeps the hidden subject, methods and sign-in of a later rule', () => {
      const hidden = plan(ruleSetFollowedBy(encrypt(['smime'], { headers: 'hidden' })), requestFacts);
      assert.equal(hidden.copies[0]?.protection.headers, 'hidden');
      assert.equal(hidden.asks?.hidesSubject, true);
      assert.match(hidden.reasons.map(formatReason).join(), /apply together: 'requested', 'later'/);
      assert.equal(
        plan(ruleSetFollowedBy(encrypt(['smime'])), requestFacts, { to: keyless }).end.kind,
        'back-to-sender',
      );
      const bySms = plan(ruleSetFollowedBy(encrypt(['webmail'], { signIn: ['sms'] })), requestFacts, {
        to: keyless,
      });
      assert.deepEqual(bySms.copies[0]?.protection.signIn, ['sms']);
    });

    it('is stopped by a later rule, and encrypted on release', () => {
      assert.equal(plan(ruleSetFollowedBy({ do: 'backToSender' }), requestFacts).end.kind, 'back-to-sender');
      const quarantined = plan(ruleSetFollowedBy({ do: 'hold' }), requestFacts);
      assert.equal(quarantined.end.kind, 'hold');
      assert.equal(quarantined.rule, 'later');
      assert.equal(
        plan(ruleSetFollowedBy({ do: 'hold' }), requestFacts, { past: ['later'] }).copies[0]?.protection
          .encrypt,
        'smime',
      );
    });

    it('gets the scan and alert of a later rule that does not encrypt', () => {
      const { asks, copies } = plan(
        ruleSetFollowedBy({ do: 'nothing' }, SCAN, { do: 'alert', to: ['dpo@example.org'] }),
        requestFacts,
      );
      assert.equal(asks?.scan?.infected, 'hold');
      assert.deepEqual(asks?.alertTo, ['dpo@example.org']);
      assert.equal(copies[0]?.protection.encrypt, 'smime');
    });
  });

describe('a rule that the sender requests', () => {
  it('does not override a ready-made content rule', () => {
    for (const name of ['health', 'finance', 'legal'] as const) {
      const template = ruleSetTemplate(name);
      const rules = compileRuleSet({
        ...template,
        rules: template.rules.map((item) => ({ ...item, monitor: false })),
      });
      for (const requestFacts of [
        SECURE,
        { conversation: 'portal' },
        { ...SECURE, conversation: 'encrypted' },
      ] as const)
        assert.equal(plan(rules, requestFacts).copies[0]?.protection.headers, 'hidden');
      assert.equal(
        plan(rules, SECURE, { finding: { counts: {}, unreadable: [] } }).rule,
        'Marked with [secure] or {secure}',
      );
    }
  });

  it('is combined with a second request and the rule after both', () => {
    const second = rule('second', { sensitivity: 'private' }, encrypt(['openpgp']));
    const rules = ruleSet(KEYWORD, second, rule('later', IBAN, { ...ANY_METHOD, headers: 'hidden' }));
    const { protection } = plan(rules, { ...SECURE, sensitivity: 'private' }).copies[0]!;
    assert.equal(protection.encrypt, 'openpgp');
    assert.equal(protection.headers, 'hidden');
  });

  it('still applies if an earlier rule matches another command in the subject', () => {
    const rules = ruleSet(rule('keys', { command: 'send_keys' }, { do: 'sign' }), KEYWORD, REST);
    assert.equal(
      plan(rules, { commands: new Set(['send_keys', 'secure']) }).copies[0]?.protection.encrypt,
      'smime',
    );
  });

  it('keeps its sign-in by SMS if the later rule names no method', () => {
    const bySms = rule('sms', { command: 'secure' }, encrypt(['webmail'], { signIn: ['sms'] }));
    const { copies } = plan(ruleSet(bySms, rule('later', IBAN, ANY_METHOD)), SECURE, { to: keyless });
    assert.deepEqual(copies[0]?.protection.signIn, ['sms']);
  });

  it('keeps its own methods against a later catch-all rule, but adds that rule’s virus scan', () => {
    const planWithGeneralRule = (...actions: object[]): RecipientPlan =>
      plan(ruleSet(KEYWORD, rule('all', { direction: 'outgoing' }, ...actions)), SECURE, { to: keyless });
    const { rule: name, copies, asks } = planWithGeneralRule(encrypt(['smime']), SCAN);
    assert.equal(name, 'requested');
    assert.equal(copies[0]?.protection.encrypt, 'pdf');
    assert.equal(asks?.scan?.infected, 'hold');
    assert.equal(planWithGeneralRule({ do: 'backToSender' }).end.kind, 'delivered');
  });

  it('is not stopped by a later rule that excludes the request', () => {
    const reminder = rule('later', { all: [IBAN, { not: { command: 'secure' } }] }, { do: 'backToSender' });
    assert.equal(plan(ruleSet(KEYWORD, reminder, REST), SECURE).end.kind, 'delivered');
  });

  it('ignores a later rule’s additional forward, but follows its redirection', () => {
    const copies = (instead: boolean): string[] => {
      const later = rule(
        'later',
        IBAN,
        { do: 'nothing' },
        { do: 'forward', to: ['x@other.example'], instead },
      );
      return plan(ruleSet(KEYWORD, later), SECURE).copies.map(
        ({ deliverTo, protection }) => `${deliverTo} ${protection.encrypt}`,
      );
    };
    assert.deepEqual(copies(false), ['bob@partner.example smime']);
    assert.deepEqual(copies(true), ['x@other.example smime']);
  });

  it('quarantines the message if a later rule cannot read the content, and encrypts it on release', () => {
    const rules = ruleSet(KEYWORD, rule('later', IBAN, { do: 'hold' }), REST);
    const finding: ContentFinding = { counts: {}, unreadable: ['no-text'] };
    assert.equal(plan(rules, SECURE, { finding }).end.kind, 'hold');
    assert.equal(
      plan(rules, SECURE, { finding, past: [OVERRIDES.unreadable] }).copies[0]?.protection.encrypt,
      'smime',
    );
  });

  it('applies alone when a record of an earlier release is replayed', () => {
    const rules = ruleSet(KEYWORD, rule('later', IBAN, { do: 'hold' }));
    const { floors: _, ...decided } = decideAndRecord(() => rules, buildView(rules, SECURE), []);
    const record = { spoolId: 'a', atMs: 0, position: '1', words: 4, ruleBooks: [], ...decided };
    const replay = (text: string) => decide(() => rules, parseDecision(text).view)[0]?.rule;
    assert.equal(replay(serialiseDecision(record)), 'later');
    assert.equal(replay(serialiseFacts(record)), 'requested');
  });

  it('never delivers at a lower level than either rule would alone', async () => {
    const action = fc.record({
      do: fc.constant('encrypt'),
      methods: fc.shuffledSubarray(['smime', 'openpgp', 'tls', 'pdf', 'webmail'], { minLength: 1 }),
      otherwise: fc.constantFrom('clear', 'hold', 'back-to-sender'),
      headers: fc.constantFrom('copied', 'hidden'),
    });
    const possible = fc.record({
      smime: fc.boolean(),
      openpgp: fc.boolean(),
      pdf: fc.boolean(),
      webmail: fc.boolean(),
    });
    const level = fc.constantFrom('dane' as const, null);
    const when = fc.constantFrom<object>(IBAN, { direction: 'outgoing' });
    const property = fc.property(
      action,
      action,
      when,
      possible,
      level,
      (first, second, when, possible, level) => {
        const rules = [rule('requested', { sensitivity: 'private' }, first), rule('later', when, second)];
        const to = { ...partner, possible, tls: { level, cause: '' } };
        const planUnder = (...some: object[]) => plan(ruleSet(...some), { sensitivity: 'private' }, { to });
        for (const alone of rules.map((item) => planUnder(item))) {
          // If a rule alone stops the message, the two together must not send it unencrypted.
          const levelMin = alone.copies.length > 0 ? planLevel(alone) : PROTECTION_LEVEL.verifiedTls;
          assert.ok(planLevel(planUnder(...rules)) >= levelMin);
        }
      },
    );
    await fc.assert(property, { seed: fuzzSeed(60), numRuns: 2000 });
  });
});
