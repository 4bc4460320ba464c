/** What a rule set from the setup wizard takes over from the published one, because the wizard does not ask about it. Pure. */
import { referencedCommands } from '../conditions/condition.ts';
import { isDeciding, type Rule } from '../rules/rule.ts';
import { encryptsByWebmail } from '../rules/rule-actions.ts';
import type { RuleSet } from '../rules/rule-set.ts';
import { CONTENT_INDICATORS } from './content-indicators.ts';
import { contentRulePosition } from './content-templates.ts';
import { withPublishedExemptions } from './exemptions.ts';
import { withPrecautions } from './outgoing-rules.ts';
import { CONTENT_TEMPLATES } from './template-names.ts';
import { usesCurrentTemplate, usesEarlierTemplate, versionedName } from './template-updates.ts';

export function withRetainedContent(generated: RuleSet, published: RuleSet): RuleSet {
  const retained = withRetainedTemplates(generated, published);
  const ruleSet = withPublishedExemptions(retained, published);
  // An exemption may refer to a list.
  const exempting = ruleSet.rules.filter((rule) => !retained.rules.includes(rule));
  const lists = { ...mentionedBy(exempting, published.lists), ...ruleSet.lists };
  return Object.keys(lists).length > 0 ? { ...ruleSet, lists } : ruleSet;
}

/** Appends published rules as they are, with the definitions that they use. */
export function withRetainedRules(ruleSet: RuleSet, rules: readonly Rule[], published: RuleSet): RuleSet {
  const lists = { ...mentionedBy(rules, published.lists), ...ruleSet.lists };
  const days = { ...mentionedBy(rules, published.days), ...ruleSet.days };
  return {
    ...ruleSet,
    commands: { ...commandsUsedBy(rules, published), ...ruleSet.commands },
    lists: Object.keys(lists).length > 0 ? lists : ruleSet.lists,
    days: Object.keys(days).length > 0 ? days : ruleSet.days,
    rules: [...ruleSet.rules, ...withUniqueNames(rules, ruleSet.rules, published)],
  };
}

function commandsUsedBy(rules: readonly Rule[], { commands }: RuleSet): RuleSet['commands'] {
  const names = rules.flatMap(({ when }) => referencedCommands(when));
  return Object.fromEntries(Object.entries(commands).filter(([name]) => names.includes(name)));
}

/**
 * Keeps the known pictures, the word lists of the templates in use, and each enforced rule with an earlier template together
 * with the monitor rules for its update. They take the place of the wizard's own rule for that template, so that only an
 * operator switches to the new words.
 */
function withRetainedTemplates(generated: RuleSet, published: RuleSet): RuleSet {
  const ruleSet: RuleSet = {
    ...generated,
    knownPictures: published.knownPictures ?? generated.knownPictures,
    lists: generated.lists && mergeLists(findListsInUse(generated, published), generated.lists),
  };
  const templates = CONTENT_TEMPLATES.filter((template) =>
    published.rules.some((rule) => isDeciding(rule) && usesEarlierTemplate(rule, template)),
  );
  if (templates.length === 0) return ruleSet;
  const usesTemplate = (rule: Rule): boolean =>
    templates.some((template) => usesEarlierTemplate(rule, template) || usesCurrentTemplate(rule, template));
  const findPrecaution = ({ rules }: RuleSet, like: Rule): Rule | undefined =>
    like.precautionary ? rules.find((rule) => rule.precautionary && isSameTemplate(rule, like)) : undefined;
  // The answer about weak evidence still applies: to the published precautionary rule or, if it is webmail, by adding one.
  const isRequested = (rule: Rule): boolean =>
    rule.precautionary === true && encryptsByWebmail(rule) && !findPrecaution(published, rule);
  const withAnswer = (rule: Rule): Rule => ({
    ...rule,
    passes: (findPrecaution(generated, rule) ?? rule).passes,
  });
  const otherRules = generated.rules.filter((rule) => !usesTemplate(rule) || isRequested(rule));
  const retained = withUniqueNames(
    published.rules.filter(usesTemplate).map(withAnswer),
    otherRules,
    published,
  );
  const position = contentRulePosition({ ...generated, rules: otherRules }, retained.find(isDeciding)!);
  const rules = withPrecautions(
    otherRules.toSpliced(position, 0, ...retained.filter(({ precautionary }) => !precautionary)),
    retained.filter(({ precautionary }) => precautionary),
  );
  const lists = mergeLists(mentionedBy(retained, published.lists), mentionedBy(otherRules, ruleSet.lists));
  const days = mentionedBy(retained, published.days);
  return {
    ...ruleSet,
    commands: { ...commandsUsedBy(retained, published), ...generated.commands },
    lists,
    days: Object.keys(days).length > 0 ? days : generated.days,
    rules,
  };
}

/** The published lists of the current templates that the wizard's rules use as well. */
function findListsInUse(generated: RuleSet, published: RuleSet): NonNullable<RuleSet['lists']> {
  const names = CONTENT_TEMPLATES.filter((template) =>
    [generated, published].every(({ rules }) => rules.some((rule) => usesCurrentTemplate(rule, template))),
  ).flatMap((template) => Object.keys(CONTENT_INDICATORS[template].lists));
  return Object.fromEntries(Object.entries(published.lists ?? {}).filter(([name]) => names.includes(name)));
}

const isSameTemplate = (a: Rule, b: Rule): boolean =>
  CONTENT_TEMPLATES.some((template) => usesCurrentTemplate(a, template) && usesCurrentTemplate(b, template));

/** Renames the retained rules whose names the wizard also uses. */
function withUniqueNames(
  retained: readonly Rule[],
  wizardRules: readonly Rule[],
  published: RuleSet,
): Rule[] {
  const usedNames = new Set([...published.rules, ...wizardRules].map(({ name }) => name));
  return retained.map((rule) =>
    wizardRules.some(({ name }) => name === rule.name)
      ? { ...rule, name: versionedName(rule.name, usedNames) }
      : rule,
  );
}

/** Templates share some lists, which the operator may have edited. The list of senders comes from the wizard. */
function mergeLists<List>(
  retained: Record<string, List>,
  fromWizard: Record<string, List>,
): Record<string, List> {
  const lists = { ...retained };
  for (const [name, entries] of Object.entries(fromWizard))
    if (!Object.hasOwn(lists, name) || !isTemplateList(name)) lists[name] = entries;
  return lists;
}

const isTemplateList = (name: string): boolean =>
  Object.values(CONTENT_INDICATORS).some(({ lists }) => Object.hasOwn(lists, name));

/** The definitions whose names occur in the rules' conditions. A text search, which errs on the side of keeping one. */
function mentionedBy<Value>(
  rules: readonly Rule[],
  definitions: Readonly<Record<string, Value>> = {},
): Record<string, Value> {
  const text = JSON.stringify(rules.map(({ when }) => when)).toLowerCase();
  return Object.fromEntries(Object.entries(definitions).filter(([name]) => text.includes(name)));
}
