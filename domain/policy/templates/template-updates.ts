/**
 * Recognises the ready-made content rules of release 0.3.0 by their word lists, and derives rules with the current templates
 * from them. An earlier rule and its lists are never changed. Pure.
 */
import { type Condition, conditionWarnings, flattenConditions } from '../conditions/condition.ts';
import { listName } from '../conditions/raw-content-query.ts';
import { compileDefinitions } from '../conditions/rule-set-definitions.ts';
import type { Detector } from '../content/content-query.ts';
import { isEnabled, type Rule } from '../rules/rule.ts';
import type { RuleSet } from '../rules/rule-set.ts';
import { CONTENT_INDICATORS, templateCondition } from './content-indicators.ts';
import { CONTENT_TEMPLATES, type ContentTemplate } from './template-names.ts';

type Content = Extract<Condition, { content: unknown }>['content'];

/** The earlier lists of each template, with the detectors that the same condition used. */
const EARLIER_LISTS: Readonly<Record<ContentTemplate, Readonly<Record<string, readonly Detector[]>>>> = {
  health: { 'health-documents': ['us-ssn', 'uk-nhs', 'de-kvnr', 'nl-bsn', 'ch-ahv'], 'health-terms': [] },
  finance: {
    'finance-documents': ['payment-card', 'us-ssn', 'uk-nino', 'de-svnr', 'nl-bsn', 'ch-ahv'],
    'finance-terms': ['iban'],
  },
  legal: { 'legal-documents': [], 'legal-terms': [] },
};

const BASE_NAME_CHARS_MAX = 190; // A rule's name has at most 200.

const contentConditions = (condition: Condition): Content[] =>
  flattenConditions(condition).flatMap((single) => ('content' in single ? [single.content] : []));

/** The names of those `lists` that the condition refers to. */
const usedLists = ({ words = [], near = [] }: Content, lists: object): string[] =>
  [...words, ...near].flatMap((word) => listName(word) ?? []).filter((name) => Object.hasOwn(lists, name));

const usedListsOfRule = ({ when }: Rule, lists: object): string[] =>
  contentConditions(when).flatMap((content) => usedLists(content, lists));

export const usesEarlierTemplate = (rule: Rule, template: ContentTemplate): boolean =>
  usedListsOfRule(rule, EARLIER_LISTS[template]).length > 0;

/** A list that several templates share does not identify any of them. */
export function usesCurrentTemplate(rule: Rule, template: ContentTemplate): boolean {
  const others = CONTENT_TEMPLATES.filter((other) => other !== template);
  return usedListsOfRule(rule, CONTENT_INDICATORS[template].lists).some((name) =>
    others.every((other) => !Object.hasOwn(CONTENT_INDICATORS[other].lists, name)),
  );
}

export interface TemplateUpdate {
  readonly template: ContentTemplate;
  /** The names of the rules that use the earlier template. */
  readonly earlierRules: readonly string[];
  /** The names of their word lists. */
  readonly earlierLists: readonly string[];
  /** The names of the rules that try the current template in monitor mode. Empty if it has not been added yet. */
  readonly monitorRules: readonly string[];
}

/** A rule with the current template that is enforced or disabled counts as the operator's decision, so no update is offered. */
export function findTemplateUpdates({ rules }: RuleSet): TemplateUpdate[] {
  return CONTENT_TEMPLATES.flatMap((template) => {
    const earlier = rules.filter((rule) => isEnabled(rule) && usesEarlierTemplate(rule, template));
    const current = rules.filter((rule) => usesCurrentTemplate(rule, template));
    if (earlier.length === 0 || !current.every((rule) => isEnabled(rule) && rule.monitor)) return [];
    return {
      template,
      earlierRules: earlier.map(({ name }) => name),
      earlierLists: [...new Set(earlier.flatMap((rule) => usedListsOfRule(rule, EARLIER_LISTS[template])))],
      monitorRules: current.map(({ name }) => name),
    };
  });
}

interface UpdateOptions {
  /** For the first new rule. Default: the earlier rule's name with `v2`. */
  readonly name?: string | undefined;
  /** Default: as in the earlier rule. */
  readonly unreadable?: Content['unreadable'] | undefined;
}

/** Puts a copy with the current template, in monitor mode, directly above each enabled rule with the earlier one. */
export function withUpdatedRules(
  ruleSet: RuleSet,
  template: ContentTemplate,
  options: UpdateOptions,
): Rule[] {
  const names = new Set(ruleSet.rules.map(({ name }) => name));
  let requestedName = options.name;
  return ruleSet.rules.flatMap((rule) => {
    if (!isEnabled(rule) || !usesEarlierTemplate(rule, template)) return [rule];
    const name = requestedName ?? versionedName(rule.name, names);
    requestedName = undefined;
    names.add(name);
    const when = updateCondition(rule.when, { ruleSet, template, unreadable: options.unreadable });
    return [structuredClone({ name, monitor: true, when, passes: rule.passes }), rule];
  });
}

export function versionedName(name: string, takenNames: ReadonlySet<string>): string {
  const base = name.slice(0, BASE_NAME_CHARS_MAX).toWellFormed();
  let version = 2;
  while (takenNames.has(`${base} v${version}`)) version += 1;
  return `${base} v${version}`;
}

interface UpdateContext extends Pick<UpdateOptions, 'unreadable'> {
  readonly ruleSet: RuleSet;
  readonly template: ContentTemplate;
}

/** In each group, the conditions with earlier lists are replaced by one with the current template. All others stay. */
function updateCondition(condition: Condition, context: UpdateContext): Condition {
  const isEarlier = (member: Condition): boolean =>
    'content' in member && usedLists(member.content, EARLIER_LISTS[context.template]).length > 0;
  const updateMembers = (members: readonly Condition[], group: 'all' | 'any'): Condition[] => {
    const earlier = members.filter(isEarlier);
    return members.flatMap((member) => {
      if (!isEarlier(member)) return [updateCondition(member, context)];
      if (member !== earlier[0]) return [];
      const any = currentAlternatives(earlier.flatMap(contentConditions), context);
      return group === 'any' ? any : [{ any }];
    });
  };
  if ('all' in condition) return { all: updateMembers(condition.all, 'all') };
  if ('any' in condition) return { any: updateMembers(condition.any, 'any') };
  if ('not' in condition) return { not: updateCondition(condition.not, context) };
  return isEarlier(condition) ? { any: updateMembers([condition], 'any') } : condition;
}

/** The template's alternatives, for the places that `earlier` searched, followed by what the operator added to `earlier`. */
function currentAlternatives(earlier: readonly Content[], context: UpdateContext): Condition[] {
  const choices = earlier.map(({ unreadable }) => unreadable);
  // Among alternatives, `match` prevails over `hold`, and both over `no-match`.
  const unreadable =
    context.unreadable ??
    (['match', 'hold'] as const).find((choice) => choices.includes(choice)) ??
    'no-match';
  const current = templateCondition(context.template, unreadable);
  if (earlier.every((content) => content.in !== undefined)) {
    const places = new Set(earlier.flatMap((content) => content.in ?? []));
    for (const content of contentConditions(current)) content.in = [...places];
  }
  return [
    ...('any' in current ? current.any : [current]),
    ...earlier.flatMap((content) => operatorAdditions({ ...content, unreadable }, context)),
  ];
}

/** The condition without the earlier template's lists and detectors. Nothing if the rest could never match. */
function operatorAdditions(content: Content, { ruleSet, template }: UpdateContext): Condition[] {
  const lists = EARLIER_LISTS[template];
  const templateDetectors = usedLists(content, lists).flatMap((name) => lists[name]!);
  const { words = [], detectors = [], ...rest } = content;
  const ownWords = words.filter((word) => !Object.hasOwn(lists, listName(word) ?? ''));
  const ownDetectors = detectors.filter((detector) => !templateDetectors.includes(detector));
  const additions: Condition = {
    content: {
      words: ownWords.length > 0 ? ownWords : undefined,
      detectors: ownDetectors.length > 0 ? ownDetectors : undefined,
      ...rest,
    },
  };
  return conditionWarnings(additions, compileDefinitions(ruleSet), null).length > 0 ? [] : [additions];
}
