/** Exemptions of senders and recipients, as the planner applies them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { findOrderWarnings } from '#domain/policy/analysis/order-warnings.ts';
import { conjuncts } from '#domain/policy/conditions/rule-overlap.ts';
import { type ContentFinding, NOTHING_FOUND } from '#domain/policy/content-facts.ts';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { decide } from '#domain/policy/planning/decide.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { coverageGaps } from '#domain/policy/rules/coverage.ts';
import type { Rule } from '#domain/policy/rules/rule.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';
import { ruleSetSchemaVersion } from '#domain/policy/rules/rule-set-record.ts';
import { withContentTemplate } from '#domain/policy/templates/content-templates.ts';
import { lacksConversationRule } from '#domain/policy/templates/conversation-rule.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { EARLIER_ALTERNATIVES } from '#domain/policy/templates/earlier-templates.ts';
import {
  type Exemption,
  findInvalidAddress,
  listExemptableRules,
  withExemption,
} from '#domain/policy/templates/exemptions.ts';
import { withRetainedContent } from '#domain/policy/templates/retained-content.ts';
import { ruleChoicesSchema, ruleSetFromChoices } from '#domain/policy/templates/rule-set-choices.ts';
import { mail, partner, planRecipient } from '../facts.ts';

const fromChoices = (choices: object): RuleSet => ruleSetFromChoices(ruleChoicesSchema.parse(choices));
const HEALTH = fromChoices({ content: ['health'] });
const EVERYTHING = fromChoices({ always: true, content: ['health'] });

type Party = Pick<Exemption, 'kind' | 'addresses'>;
const SENDER: Party = { kind: 'exceptSender', addresses: ['alice@example.org'] };
const DOMAIN: Party = { kind: 'exceptRecipient', addresses: ['partner.example'] };

const listNames = (ruleSet: RuleSet): string[] => listExemptableRules(ruleSet).map(({ name }) => name);
const exempt = (ruleSet: RuleSet, party: Party, rules = listNames(ruleSet)): RuleSet =>
  withExemption(ruleSet, { ...party, rules });

const STRONG: ContentFinding = { counts: { score: 90 }, unreadable: [] };
const WEAK: ContentFinding = { counts: { score: 20 }, unreadable: [] };
const UNREADABLE: ContentFinding = { counts: {}, unreadable: ['no-text'] };
const OTHER: RecipientFacts = { ...partner, address: 'carol@other.example' };

/** The method for each recipient, `clear`, or how the message ends. A score counts only for the searches that have one. */
function outcomes(
  ruleSet: RuleSet,
  facts: Partial<MailFacts>,
  finding = STRONG,
  recipients = [partner],
): string[] {
  const compiled = compileRuleSet(ruleSet);
  const searches = [...compiled.rules, ...compiled.precautions].flatMap((rule) => rule.searches);
  const content = Object.fromEntries(
    searches.map(({ key, query }) => [key, query.scores || !finding.counts.score ? finding : NOTHING_FOUND]),
  );
  const view = {
    mail: { ...mail, ...facts },
    recipients: recipients.map((recipient) => ({ ...recipient, content })),
    past: [],
    isPortalCopy: false,
    wordsGiven: [],
  };
  return decide(() => compiled, view).map(({ end, copies }) =>
    end.kind === 'delivered' ? (copies[0]?.protection.encrypt ?? 'clear') : end.kind,
  );
}

const demand = (isCommand: boolean): Partial<MailFacts> => ({
  encryptionDemand: { isCommand, exceptions: new Set(), addedByServer: new Set() },
});
const REQUESTS: Readonly<Record<string, Partial<MailFacts>>> = {
  keyword: { commands: new Set(['secure']) },
  button: demand(true),
  'lock in the preview': demand(false),
  conversation: { conversation: 'encrypted' },
  'portal conversation': { conversation: 'portal' },
  'reply to a visitor': { isVisitorReply: true },
};

const RULE_SETS = [
  DEFAULT_RULE_SET,
  HEALTH,
  EVERYTHING,
  fromChoices({ always: true, keyword: false }),
  fromChoices({ content: ['health'], keyword: false, weakEvidence: 'webmail' }),
  fromChoices({ content: ['health', 'legal'], senders: ['*@example.org'], otherMail: 'encrypt-if-possible' }),
];

describe('an exemption from every rule', () => {
  const cases = RULE_SETS.flatMap((ruleSet) =>
    [SENDER, DOMAIN].map((party) => ({ ruleSet, party, exempted: exempt(ruleSet, party) })),
  );

  it('lets strong, weak and unreadable content leave unencrypted', () => {
    for (const { ruleSet, exempted } of cases)
      for (const finding of [STRONG, WEAK, UNREADABLE]) {
        assert.deepEqual(outcomes(ruleSet, {}, finding), ['smime']);
        assert.deepEqual(outcomes(exempted, {}, finding), ['clear']);
      }
  });

  it('never overrides a keyword, the button or a protected conversation', () => {
    for (const { exempted } of cases)
      for (const [name, facts] of Object.entries(REQUESTS))
        assert.deepEqual(outcomes(exempted, facts), ['smime'], name);
    for (const party of [SENDER, DOMAIN])
      for (const [name, facts] of Object.entries(REQUESTS))
        assert.deepEqual(outcomes(exempt(EVERYTHING, party), facts, NOTHING_FOUND), ['smime'], name);
  });

  it('draws no warning, and leaves no mail without a rule', () => {
    for (const { ruleSet, exempted } of cases) {
      assert.deepEqual(parseRuleSet(exempted), { ruleSet: exempted, warnings: [] });
      assert.deepEqual([...findOrderWarnings(exempted), ...coverageGaps(exempted)], []);
      assert.equal(lacksConversationRule(exempted), false, JSON.stringify(listNames(ruleSet)));
    }
  });

  it('restores the rules exactly when it is removed', () => {
    for (const { ruleSet, party, exempted } of cases) assert.deepEqual(exempt(exempted, party, []), ruleSet);
  });
});

it('offers only the rules that encrypt without being asked to', () => {
  assert.deepEqual(listNames(fromChoices({})), []);
  assert.deepEqual(listExemptableRules(EVERYTHING), [
    { name: 'Health data', encryptsAll: false, isMonitor: false, testsContent: true, asksSender: false },
    {
      name: 'Outgoing, always encrypted',
      encryptsAll: true,
      isMonitor: false,
      testsContent: false,
      asksSender: false,
    },
  ]);
});

it('accepts addresses, domains, patterns and lists, and nothing else', () => {
  const ruleSet = { ...HEALTH, lists: { bulk: ['alice@example.org'] } };
  const valid = ['a@b.example', 'b.example', '@b.example', '.b.example', 'hr-*@*', '/^news/', 'list:Bulk'];
  assert.equal(findInvalidAddress(ruleSet, valid), undefined);
  for (const entry of ['Dr', 'Dr.', 'Dr Bob', 'bob@', 'a@b@c.example', '/(/', 'list:none', ','])
    assert.equal(findInvalidAddress(ruleSet, [...valid, entry]), entry);
});

describe('the reasons of a decision', () => {
  function listExemptSteps(ruleSet: RuleSet, facts: Partial<MailFacts> = {}, recipient = partner): string[] {
    const { reasons } = planRecipient(compileRuleSet(ruleSet), { ...mail, ...facts }, recipient);
    return reasons.map(formatReason).filter((text) => text.includes('is exempt'));
  }

  it('name each rule from which the sender or recipient is exempt', () => {
    assert.deepEqual(listExemptSteps(exempt(HEALTH, SENDER)), [
      "the sender is exempt from the rule 'Health data'",
      "the sender is exempt from the rule 'Possible health data'",
    ]);
    assert.deepEqual(listExemptSteps(exempt(EVERYTHING, DOMAIN)), [
      "the recipient is exempt from the rule 'Health data'",
      "the recipient is exempt from the rule 'Outgoing, always encrypted'",
    ]);
  });

  it('name no exemption that does not apply', () => {
    assert.deepEqual(listExemptSteps(exempt(HEALTH, DOMAIN), {}, OTHER), []);
    assert.deepEqual(listExemptSteps(exempt(HEALTH, SENDER), { author: 'doctor@example.org' }), []);
    for (const name of ['keyword', 'button', 'conversation'])
      assert.deepEqual(listExemptSteps(exempt(HEALTH, SENDER), REQUESTS[name]), [], name);
  });

  it('name no rule below the one that applied', () => {
    const { rules } = exempt(HEALTH, SENDER);
    const first: Rule = { name: 'First', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] };
    assert.deepEqual(listExemptSteps({ ...HEALTH, rules: [first, ...rules] }), []);
  });
});

it('exempts from the chosen rules only', () => {
  const fromPrecaution = exempt(HEALTH, SENDER, ['Possible health data']);
  assert.deepEqual(outcomes(fromPrecaution, {}, WEAK), ['clear']);
  assert.deepEqual(outcomes(fromPrecaution, {}, STRONG), ['smime']);
  assert.deepEqual(outcomes(exempt(EVERYTHING, SENDER, ['Health data']), {}), ['smime']);
  assert.deepEqual(exempt(exempt(HEALTH, SENDER), SENDER, ['Possible health data']), fromPrecaution);
});

it('still encrypts for the other recipients of a message', () => {
  assert.deepEqual(outcomes(exempt(HEALTH, DOMAIN), {}, STRONG, [partner, OTHER]), ['clear', 'smime']);
});

it('does not exempt a message that the sender redirects, or sends for another author', () => {
  for (const author of [null, 'doctor@example.org'])
    assert.deepEqual(outcomes(exempt(HEALTH, SENDER), { author }), ['smime']);
});

it("does not exempt a colleague's message that leaves with the sender's envelope address", () => {
  const facts = { mismatchedFrom: 'doctor@example.org' };
  assert.deepEqual(outcomes(exempt(HEALTH, SENDER), facts), ['smime']);
  assert.deepEqual(outcomes(exempt(HEALTH, { ...SENDER, addresses: ['example.org'] }), facts), ['clear']);
});

it('does not let the button fall through to a weaker rule if no keyword is defined', () => {
  const ruleSet = fromChoices({ keyword: false, content: ['health'], otherMail: 'encrypt-if-possible' });
  const compiled = compileRuleSet(exempt(ruleSet, SENDER, ['Health data']));
  const content = Object.fromEntries(
    compiled.rules.flatMap(({ searches }) => searches.map(({ key }) => [key, STRONG])),
  );
  const plan = planRecipient(compiled, { ...mail, ...demand(true) }, { ...partner, content });
  assert.equal(plan.rule, 'Health data');
});

describe('the rule for all outgoing mail', () => {
  const NAME = 'Outgoing, always encrypted';
  const position = EVERYTHING.rules.findIndex(({ name }) => name === NAME);
  const catchAll = EVERYTHING.rules[position]!;
  const withRule = (index: number, rule: Rule): RuleSet => ({
    ...EVERYTHING,
    rules: EVERYTHING.rules.toSpliced(index, 0, rule),
  });

  it('is not said to encrypt everything if mail can leave before it, or is exempt from it', () => {
    const passes = [{ actions: [{ do: 'nothing' as const }] }];
    const bypassed = withRule(position, { name: 'Partner', when: { recipient: 'partner.example' }, passes });
    for (const ruleSet of [bypassed, exempt(EVERYTHING, DOMAIN, [NAME])]) {
      assert.deepEqual(outcomes(exempt(ruleSet, SENDER, ['Health data']), {}), ['clear']);
      assert.ok(listExemptableRules(ruleSet).every(({ encryptsAll }) => !encryptsAll));
    }
  });

  it('leaves exempt mail to the encrypting rules below it', () => {
    const twice = withRule(position + 1, { ...catchAll, name: 'Second' });
    assert.deepEqual(outcomes(exempt(twice, SENDER, [NAME]), {}, NOTHING_FOUND), ['smime']);
    assert.deepEqual(outcomes(exempt(twice, SENDER), {}), ['clear']);
    const keyword = withRule(position + 1, {
      ...catchAll,
      name: 'Word',
      when: { subjectContains: 'secret' },
    });
    const exempted = exempt(keyword, SENDER);
    assert.deepEqual(outcomes(exempted, { subject: 'secret' }), ['smime']);
    assert.deepEqual(outcomes(exempted, {}), ['clear']);
    assert.deepEqual(exempt(exempted, SENDER, []), keyword);
  });

  it('stays below a content rule that is added later', () => {
    const archive = { deliverTo: 'archive@example.org', actions: [{ do: 'nothing' as const }] };
    const archiving = { ...catchAll, passes: [archive, ...catchAll.passes] };
    const ruleSet = exempt({ ...DEFAULT_RULE_SET, rules: [archiving] }, SENDER);
    assert.equal(withContentTemplate(ruleSet, 'health')!.rules[0]!.name, 'Health data');
  });
});

it('keeps the keywords of a rule that also tests content', () => {
  const [keywordRule] = fromChoices({}).rules.filter(({ name }) => name.startsWith('Marked'));
  const content = { detectors: ['iban' as const], unreadable: 'match' as const };
  const when = { any: [{ subjectContains: 'confidential' }, { command: 'secure' }, { content }] };
  const ruleSet: RuleSet = { ...HEALTH, rules: [{ ...keywordRule!, when }, HEALTH.rules.at(-3)!] };
  const exempted = exempt(exempt(ruleSet, DOMAIN), SENDER);
  assert.deepEqual(outcomes(exempted, {}, UNREADABLE), ['clear']);
  assert.deepEqual(outcomes(exempted, { subject: 'confidential' }, NOTHING_FOUND), ['smime']);
  assert.deepEqual(outcomes(exempted, REQUESTS.keyword!, NOTHING_FOUND), ['smime']);
  assert.deepEqual(exempt(exempt(exempted, DOMAIN, []), SENDER, []), ruleSet);
});

it('yields to a keyword that is added to the rule after the exemption', () => {
  const exempted = exempt(HEALTH, SENDER);
  const rules = exempted.rules.map((rule) => {
    if (rule.name !== 'Health data') return rule;
    const all = conjuncts(rule.when).map((part) =>
      'exceptSender' in part || 'direction' in part ? part : { any: [part, { subjectContains: 'private' }] },
    );
    return { ...rule, when: { all } };
  });
  assert.deepEqual(outcomes({ ...exempted, rules }, {}, UNREADABLE), ['clear']);
  assert.deepEqual(outcomes({ ...exempted, rules }, { subject: 'private' }, NOTHING_FOUND), ['smime']);
});

it('yields to a keyword of a precautionary rule', () => {
  const rules = HEALTH.rules.map((rule): Rule => {
    if (!rule.precautionary) return rule;
    const any = [rule.when, { subjectContains: 'private' }];
    return { ...rule, when: { all: [{ direction: 'outgoing' }, { any }] } };
  });
  const exempted = exempt({ ...HEALTH, rules }, SENDER);
  assert.deepEqual(outcomes(exempted, {}, WEAK), ['clear']);
  assert.deepEqual(outcomes(exempted, { subject: 'private' }, NOTHING_FOUND), ['smime']);
});

it('still scans and archives mail that is exempt from the rule for all outgoing mail', () => {
  const scan = { do: 'scan', infected: 'hold', unscannable: 'hold' } as const;
  const archive = { deliverTo: 'archive@example.org', actions: [{ do: 'nothing' as const }] };
  const encrypt = DEFAULT_RULE_SET.rules[0]!.passes[0]!.actions;
  const rule = {
    name: 'All',
    when: { always: true as const },
    passes: [archive, { actions: [scan, ...encrypt] }],
  };
  const { rules } = exempt({ ...DEFAULT_RULE_SET, rules: [rule] }, DOMAIN);
  assert.deepEqual(rules[1]?.passes, [archive, { actions: [scan, { do: 'nothing' }] }]);
});

it('survives a repeated setup, with its lists, and does not extend to new rules', () => {
  for (const generated of [HEALTH, EVERYTHING]) {
    const withList = { ...generated, lists: { ...generated.lists, bulk: ['alice@example.org'] } };
    const published = exempt(exempt(withList, DOMAIN), { ...SENDER, addresses: ['list:bulk'] });
    const repeated = withRetainedContent(generated, published);
    assert.deepEqual([repeated.rules, repeated.lists], [published.rules, published.lists]);
  }
  assert.deepEqual(outcomes(withRetainedContent(EVERYTHING, exempt(HEALTH, SENDER)), {}), ['smime']);
});

it('is copied to the update of a ready-made rule, and to its precautionary rule', () => {
  const any = EARLIER_ALTERNATIVES.health.map((searches) => ({
    all: searches.map((search) => ({ content: { ...search, unreadable: 'match' as const } })),
  }));
  const earlier = HEALTH.rules
    .filter(({ precautionary }) => !precautionary)
    .map((rule) =>
      rule.name === 'Health data'
        ? { ...rule, when: { all: [{ direction: 'outgoing' as const }, { any }] } }
        : rule,
    );
  const { rules } = withContentTemplate(exempt({ ...HEALTH, rules: earlier }, SENDER), 'health')!;
  assert.deepEqual(
    rules
      .filter(({ when }) => JSON.stringify(when).includes('"exceptSender":["alice@example.org"]'))
      .map(({ name }) => name),
    ['Health data v2', 'Health data', 'Possible health data'],
  );
});

it('can be removed from a precautionary rule that was made from several earlier rules', () => {
  const any = EARLIER_ALTERNATIVES.health.map((searches) => ({
    all: searches.map((search) => ({ content: { ...search, unreadable: 'match' as const } })),
  }));
  const rules = HEALTH.rules
    .filter(({ precautionary }) => !precautionary)
    .flatMap((rule): Rule[] =>
      rule.name === 'Health data'
        ? ['a.example', 'b.example'].map((name) => ({
            ...rule,
            name,
            when: { all: [{ recipient: name }, { any }] },
          }))
        : [rule],
    );
  const earlier = exempt(exempt({ ...HEALTH, rules }, SENDER), DOMAIN, ['a.example']);
  const updated = withContentTemplate(earlier, 'health')!;
  assert.doesNotMatch(JSON.stringify(exempt(exempt(updated, SENDER, []), DOMAIN, []).rules), /"except/);
  const { when } = updated.rules.find(({ precautionary }) => precautionary)!;
  assert.deepEqual(conjuncts(when).slice(1), [{ exceptSender: SENDER.addresses }]);
  const precaution = updated.rules.filter(({ precautionary }) => precautionary);
  assert.ok(parseRuleSet({ ...updated, rules: precaution }).ruleSet);
});

it('is not written while a gateway of an earlier release could read it', () => {
  assert.equal(ruleSetSchemaVersion(exempt(DEFAULT_RULE_SET, SENDER)), 9);
});
