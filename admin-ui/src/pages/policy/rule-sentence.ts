/**
 * Describes a rule in a sentence: which mail, and what is done to it. Conditions become prepositional phrases and actions become
 * participles, which combine in the same order in every language. Options are left to the chips (describe-rule.ts).
 */

import i18next, { type TFunction } from 'i18next';
import type { Action, Condition, Pass, Rule } from '#ui/api/types.ts';
import { conditionChips, describeCondition, truncate } from './describe-rule.ts';
import { type ConditionKinds, flattenConjuncts } from './editor/condition-kinds.ts';
import { isQuestionRule } from './editor/question-rule.ts';
import { listExemptions, readExemption } from './exemption-clauses.ts';

export const joinWords = (words: readonly string[], type: 'conjunction' | 'disjunction'): string =>
  new Intl.ListFormat(i18next.language === 'en' ? 'en-GB' : i18next.language, { type }).format(words);

export const findDirection = ({ when }: Rule): string | undefined =>
  flattenConjuncts(when).find((part) => 'direction' in part)?.direction;

interface SentenceOptions {
  /** Earlier rules take some of the mail in this direction. */
  readonly followsOthers?: boolean;
}

export function ruleSentence(
  rule: Rule,
  kinds: ConditionKinds,
  t: TFunction,
  { followsOthers = false }: SentenceOptions = {},
): string {
  const qualifiers = describeQualifiers(rule, kinds, t);
  const scope = qualifiers.length === 0 && followsOthers && !isQuestionRule(rule) ? 'otherMail' : 'mail';
  const mail = [t(`sentence.${scope}.${findDirection(rule) ?? 'any'}`), ...qualifiers].join(' ');
  const main = rule.passes.find(({ deliverTo }) => deliverTo === undefined) ?? rule.passes[0];
  if (!main) return mail;
  return [
    t('sentence.rule', { mail, actions: describePass(main, t) }),
    ...describeFallback(main, t),
    ...rule.passes
      .filter((pass) => pass !== main)
      .map((pass) => t('sentence.copy', { actions: describePass(pass, t) })),
    ...listExemptions(rule).map(({ kind, addresses }) =>
      t(`sentence.${kind}`, { value: formatValues(addresses, t) }),
    ),
  ].join(' ');
}

function formatValues(values: string | readonly string[], t: TFunction): string {
  const names = [values]
    .flat()
    .map((value) =>
      value.startsWith('list:') ? t('sentence.list', { name: value.slice('list:'.length) }) : value,
    );
  return truncate(joinWords(names, 'disjunction')) || '…';
}

/** The conditions without a phrase of their own are quoted at the end. */
function describeQualifiers(rule: Rule, kinds: ConditionKinds, t: TFunction): string[] {
  const parts = flattenConjuncts(rule.when);
  const direction = parts.find((part) => 'direction' in part);
  const phrases: string[] = [];
  const others: Condition[] = [];
  for (const part of parts) {
    if (part === direction || 'always' in part || readExemption(part)) continue;
    const phrase = describeContent(part, rule, kinds, t) ?? describePart(part, t);
    if (phrase === null) others.push(part);
    else phrases.push(phrase);
  }
  if (others.length === 0) return phrases;
  return [
    ...phrases,
    t('sentence.when.other', { value: truncate(describeCondition({ all: others }, kinds, t)) }),
  ];
}

const FLAGS = [
  'protectedConversation',
  'senderIsOurs',
  'isBounce',
  'isCalendar',
  'lookAlike',
  'firstContact',
];
/** The commands that the setup defines. */
const KNOWN_COMMANDS = ['secure', 'mistyped'];

function describePart(part: Condition, t: TFunction): string | null {
  const phrase = (key: string, values: string | readonly string[] = []): string =>
    t(`sentence.when.${key}`, { value: formatValues(values, t) });
  if ('sender' in part) return phrase('sender', part.sender);
  if ('recipient' in part) return phrase('recipient', part.recipient);
  // The phrase for a list speaks of addresses.
  if (JSON.stringify(part).includes('"list:')) return null;
  if ('any' in part) return describeAlternatives(part.any, t);
  if ('visibleRecipientsOver' in part)
    return phrase('visibleRecipientsOver', String(part.visibleRecipientsOver));
  if ('subjectContains' in part) return phrase('subjectContains', part.subjectContains);
  if ('command' in part)
    return phrase(KNOWN_COMMANDS.includes(part.command) ? part.command : 'command', part.command);
  if ('group' in part) return phrase(`group.${part.group.of}`, part.group.is);
  if ('attribute' in part && part.attribute.name.toLowerCase() === 'department')
    return phrase(`department.${part.attribute.of}`, part.attribute.matches);
  const [kind = '', operand] = Object.entries(part)[0] ?? [];
  return FLAGS.includes(kind) && operand === true ? phrase(kind) : null;
}

function describeAlternatives(members: readonly Condition[], t: TFunction): string | null {
  const phrases = members.map((member) => describePart(member, t));
  return phrases.length > 0 && phrases.every((phrase) => phrase !== null)
    ? joinWords(phrases, 'disjunction')
    : null;
}

/** A list that every version of each ready-made rule uses. */
const TEMPLATE_LISTS = {
  health: /^list:template-(?:health|medical)-conditions$/,
  finance: /^list:template-financial-documents$/,
  legal: /^list:template-court-documents$/,
};

type Search = Extract<Condition, { content: unknown }>['content'];

/** Null unless the condition consists of searches alone, none of them negated. */
function listSearches(condition: Condition): Search[] | null {
  if ('content' in condition) return [condition.content];
  if (!('all' in condition) && !('any' in condition)) return null;
  const members = ('all' in condition ? condition.all : condition.any).map(listSearches);
  return members.includes(null) ? null : members.flatMap((member) => member ?? []);
}

function describeContent(part: Condition, rule: Rule, kinds: ConditionKinds, t: TFunction): string | null {
  const searches = listSearches(part);
  if (!searches?.length) return null;
  const words = searches.flatMap(({ words = [], score }) => [
    ...words,
    ...(score?.terms.flatMap((term) => term.words) ?? []),
  ]);
  const topics = Object.entries(TEMPLATE_LISTS)
    .filter(([, list]) => words.some((word) => list.test(word)))
    .map(([name]) => t(`sentence.topic.${rule.precautionary ? 'weak' : 'strong'}.${name}`));
  if (topics.length === 0)
    return t('sentence.when.content', { value: truncate(conditionChips(part, kinds, t)[0]?.value ?? '') });
  if (searches.some(({ unreadable }) => unreadable === 'match')) topics.push(t('sentence.topic.unreadable'));
  return t('sentence.when.topics', { value: joinWords(topics, 'disjunction') });
}

function describePass({ actions, deliverTo }: Pass, t: TFunction): string {
  // Encryption is what the reader looks for.
  const ordered = actions.toSorted((a, b) => Number(b.do === 'encrypt') - Number(a.do === 'encrypt'));
  const phrases = new Set(ordered.map((action) => describeAction(action, t)));
  if (deliverTo === undefined) return joinWords([...phrases], 'conjunction');
  phrases.delete(t('sentence.do.nothing'));
  const isEncrypted = actions.some((action) => action.do === 'encrypt');
  const delivery = t(isEncrypted ? 'sentence.do.deliverTo' : 'sentence.do.deliverUnencryptedTo', {
    value: deliverTo,
  });
  return joinWords([...phrases, delivery], 'conjunction');
}

function describeAction(action: Action, t: TFunction): string {
  switch (action.do) {
    case 'encrypt': {
      const methods = action.methods.map((method) => t(`technology.${method}`));
      const key = action.otherwise === 'clear' ? 'encryptIfPossible' : 'encrypt';
      return t(`sentence.do.${key}`, { value: joinWords(methods, 'disjunction') });
    }
    case 'sign':
      return t(action.onlyIfTrusted ? 'sentence.do.signIfPossible' : 'sentence.do.sign');
    case 'forward':
      return t(action.instead ? 'sentence.do.redirect' : 'sentence.do.forward', {
        value: action.to.join(', '),
      });
    case 'alert':
      return t('sentence.do.alert', { value: action.to.join(', ') });
    case 'askSender':
      return t(`sentence.do.askSender.${action.about ?? 'protected'}`);
    case 'route':
      return t('sentence.do.route', { value: action.via });
    default:
      return t(`sentence.do.${action.do}`);
  }
}

/** A PDF and webmail work for nearly every recipient, so their fallback is a detail. */
function describeFallback({ actions }: Pass, t: TFunction): string[] {
  const encrypt = actions.find((action) => action.do === 'encrypt');
  if (!encrypt || encrypt.otherwise === 'clear') return [];
  if (encrypt.methods.includes('pdf') || encrypt.methods.includes('webmail')) return [];
  return [t(`sentence.otherwise.${encrypt.otherwise}`)];
}
