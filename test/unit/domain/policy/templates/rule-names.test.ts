/** The names of the built-in rules in the organisation's language. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { answersSchema, firstRunDecider } from '#domain/admin/setup/first-run.ts';
import { LANGUAGES } from '#domain/kernel/language.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';
import { withContentTemplate } from '#domain/policy/templates/content-templates.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { findRuleLanguage, withRuleNamesIn } from '#domain/policy/templates/rule-names.ts';
import { ruleChoicesSchema, ruleSetFromChoices } from '#domain/policy/templates/rule-set-choices.ts';
import { ruleSetTemplate } from '#domain/policy/templates/rule-set-templates.ts';
import { CONTENT_TEMPLATES } from '#domain/policy/templates/template-names.ts';
import { planRules } from '#node/admin/features/system/setup/plan-rules.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';

const fromChoices = (choices: object): RuleSet => ruleSetFromChoices(ruleChoicesSchema.parse(choices));
const listNames = ({ rules }: RuleSet): string[] => rules.map(({ name }) => name);

it('translates every name that the setup writes, and recognises the language afterwards', () => {
  const ruleSets = [
    fromChoices({
      content: CONTENT_TEMPLATES,
      senders: ['a@example.org'],
      journalArchives: ['b@archive.example'],
    }),
    fromChoices({ always: true, checkRecipients: 'look-alike' }),
    ruleSetTemplate('board-and-hr', ['a@example.org']),
  ];
  for (const ruleSet of ruleSets)
    for (const language of LANGUAGES.filter((other) => other !== 'en')) {
      const named = withRuleNamesIn(ruleSet, language);
      assert.deepEqual(
        listNames(named).filter((name) => listNames(ruleSet).includes(name)),
        [],
      );
      assert.ok('ruleSet' in parseRuleSet(named));
      assert.deepEqual([findRuleLanguage(ruleSet.rules), findRuleLanguage(named.rules)], ['en', language]);
    }
  assert.equal(findRuleLanguage(DEFAULT_RULE_SET.rules), undefined);
});

it('names a ready-made rule in the language of the others', () => {
  const extended = withContentTemplate(withRuleNamesIn(fromChoices({}), 'de'), 'health')!;
  assert.partialDeepStrictEqual(listNames(extended), ['Gesundheitsdaten', 'Mögliche Gesundheitsdaten']);
  assert.equal(withContentTemplate(extended, 'health'), null);
});

it("uses the setup's language, but does not rename the rules of an earlier setup", () => {
  const answers = answersSchema.parse({
    organisation: { name: 'Klinik', language: 'de', country: 'DE' },
    encryption: { checkRecipients: 'off' },
  });
  const planOver = (book: RuleSet): RuleSet | null => {
    const saved = { published: { book, by: 'system', atMs: 1 }, previousPosition: null };
    const deps = { settings: {}, models: { policy: { get: () => saved } } } as unknown as ServiceDeps;
    return planRules(deps, { ...firstRunDecider.initialState, answers }, false).ruleSet;
  };
  assert.equal(findRuleLanguage(planOver(DEFAULT_RULE_SET)!.rules), 'de');
  assert.equal(planOver(fromChoices({})), null);
});
