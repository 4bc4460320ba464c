/** The editor's templates and the ready-made rules, on every rule set that the wizard can write. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { findOrderWarnings } from '#domain/policy/analysis/order-warnings.ts';
import { coverageGaps } from '#domain/policy/rules/coverage.ts';
import type { Rule } from '#domain/policy/rules/rule.ts';
import { recipientAction } from '#domain/policy/rules/rule-actions.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';
import { withContentTemplate } from '#domain/policy/templates/content-templates.ts';
import { lacksConversationRule } from '#domain/policy/templates/conversation-rule.ts';
import { listExemptableRules, withExemption } from '#domain/policy/templates/exemptions.ts';
import { recipientCheckRule, withRecipientCheck } from '#domain/policy/templates/recipient-check.ts';
import { findRuleDefaults } from '#domain/policy/templates/rule-defaults.ts';
import {
  findWithoutKeyChoice,
  OTHER_MAIL_CHOICES,
  ruleChoicesSchema,
  ruleSetFromChoices,
  WITHOUT_KEY_CHOICES,
} from '#domain/policy/templates/rule-set-choices.ts';

// Imported by URL, because the modules' types need the DOM library.
const EDITOR = '../../../admin-ui/src/pages/policy/editor';
const { findRulePosition } = await import(import.meta.resolve(`${EDITOR}/rule-position.ts`));
const { RULE_TEMPLATES, isRedundant, ruleFromTemplate } = await import(
  import.meta.resolve(`${EDITOR}/rule-templates.ts`)
);

const JOURNAL = { journalArchives: ['journal@archive.example'] };
const ANSWERS: readonly (readonly object[])[] = [
  WITHOUT_KEY_CHOICES.map((withoutKey) => ({ withoutKey })),
  [{ always: true }, ...OTHER_MAIL_CHOICES.map((otherMail) => ({ otherMail }))],
  [{ keyword: true, checkRecipients: 'look-alike' }, { keyword: false }],
  [
    {},
    { content: ['health'] },
    { content: ['health', 'finance'], weakEvidence: 'webmail', encryptUnreadable: false },
  ],
  [{}, { senders: ['ceo@example.org'], ...JOURNAL }, { ...JOURNAL, journalWithoutTls: true }],
];
const CHOICES = ANSWERS.reduce<object[]>(
  (combinations, answers) =>
    combinations.flatMap((combination) => answers.map((answer) => ({ ...combination, ...answer }))),
  [{}],
).map((answers) => ruleChoicesSchema.parse(answers));

/** What an operator enters, in the place of the template's last condition. */
const ENTERED: Readonly<Record<string, object>> = {
  department: { attribute: { of: 'sender', name: 'department', matches: 'HR' } },
  group: { group: { of: 'sender', is: 'Board' } },
  senders: { sender: 'hr@example.org' },
  partner: { recipient: 'partner.example' },
  keyword: { subjectContains: 'confidential' },
  content: { content: { detectors: ['iban'], unreadable: 'match' } },
};

function withTemplate(ruleSet: RuleSet, template: string): RuleSet {
  const { when, passes } = ruleFromTemplate(template, findRuleDefaults(ruleSet.rules), ruleSet);
  const all =
    template === 'blank'
      ? [...when.all, { priority: 'high' }]
      : when.all.with(-1, ENTERED[template] ?? when.all.at(-1));
  const rule: Rule = { name: template, when: { all }, passes };
  return { ...ruleSet, rules: ruleSet.rules.toSpliced(findRulePosition(ruleSet.rules, rule), 0, rule) };
}

function listWarnings(ruleSet: RuleSet): unknown[] {
  // The words are irrelevant here, and checking them takes most of the time.
  const lists = Object.fromEntries(
    Object.entries(ruleSet.lists ?? {}).map(([name, entries]) => [name, entries.slice(0, 5)]),
  );
  const shortened = { ...ruleSet, lists };
  const parsed = parseRuleSet(shortened);
  const problems = [
    ...('problems' in parsed ? parsed.problems : parsed.warnings),
    ...findOrderWarnings(shortened),
  ];
  return [
    ...problems.map(({ message }) => message),
    ...coverageGaps(ruleSet),
    ...(lacksConversationRule(ruleSet) ? ['no rule for conversations'] : []),
  ];
}

it('reads the methods, the sign-in and the signature back from the rules', () => {
  for (const choices of CHOICES) {
    const ruleSet = ruleSetFromChoices(choices);
    const { passes } = ruleSet.rules.find(({ name }) => name === 'Protected conversation')!;
    assert.deepEqual(
      withTemplate(ruleSet, 'senders').rules.find(({ name }) => name === 'senders')?.passes,
      passes,
    );
    const legal = withContentTemplate(ruleSet, 'legal')!.rules.find(({ name }) => name === 'Legal matters')!;
    assert.equal(findWithoutKeyChoice(recipientAction(legal, 'encrypt')!), choices.withoutKey);
  }
});

it('draws no warning with any template, ready-made rule or exemption', () => {
  for (const choices of CHOICES) {
    const ruleSet = ruleSetFromChoices(choices);
    const defaults = findRuleDefaults(ruleSet.rules);
    const rules = listExemptableRules(ruleSet).map(({ name }) => name);
    const legal = withContentTemplate(ruleSet, 'legal', { monitor: false })!;
    const variants: [string, RuleSet][] = [
      ['unchanged', ruleSet],
      ['legal', legal],
      [
        'exempt sender',
        withExemption(ruleSet, { kind: 'exceptSender', addresses: ['news@example.org'], rules }),
      ],
      [
        'exempt domain',
        withExemption(ruleSet, { kind: 'exceptRecipient', addresses: ['fax.example'], rules }),
      ],
      ...(RULE_TEMPLATES as string[])
        .filter((template) => !isRedundant(template, defaults))
        .map((template): [string, RuleSet] => [template, withTemplate(ruleSet, template)]),
    ];
    for (const [name, variant] of variants)
      assert.deepEqual({ name, choices, warnings: listWarnings(variant) }, { name, choices, warnings: [] });
  }
});

it('offers every template, unless the rules already do the same to all other mail', () => {
  const findRedundant = (answers: object): string[] => {
    const defaults = findRuleDefaults(ruleSetFromChoices(ruleChoicesSchema.parse(answers)).rules);
    return RULE_TEMPLATES.filter((template: string) => isRedundant(template, defaults));
  };
  assert.deepEqual(findRedundant({}), ['meetings']);
  assert.deepEqual(findRedundant({ otherMail: 'encrypt-if-possible' }), []);
  assert.deepEqual(findRedundant({ always: true }), ['department', 'group', 'senders', 'partner']);
});

it('adds the same recipient check as the command line', () => {
  const ruleSet = ruleSetFromChoices(ruleChoicesSchema.parse({}));
  const rule = { name: 'Check', ...ruleFromTemplate('recipients', findRuleDefaults(ruleSet.rules), ruleSet) };
  assert.deepEqual(
    ruleSet.rules.toSpliced(findRulePosition(ruleSet.rules, rule), 0, rule),
    withRecipientCheck(ruleSet, 'Check')?.rules,
  );
});

it("offers the wizard's recipient check", () => {
  const { when, passes } = recipientCheckRule('look-alike');
  assert.deepEqual(ruleFromTemplate('recipients', {}, { commands: {} }), { monitor: true, when, passes });
});
