/** Describes conditions and actions as pairs of label and value, which read correctly in every language. */
import i18next, { type TFunction } from 'i18next';
import { listName } from '#ui/api/list-name.ts';
import type { Action, Condition, Pass, Rule } from '#ui/api/types.ts';
import { formatNumber } from '#ui/components/format.tsx';
import {
  type ConditionField,
  type ConditionKinds,
  conditionText,
  conditionValue,
  flattenConjuncts,
  getConditionKind,
  type SingleKind,
} from './editor/condition-kinds.ts';
import type { Attachment } from './editor/condition-value.tsx';
import { type Content, DEFAULT_WITHIN, type Score } from './editor/content-condition.ts';
import type { AttributeCondition, GroupCondition } from './editor/directory-value.tsx';
import { type Time, weekdayName } from './editor/time-value.tsx';

export interface Chip {
  readonly label: string;
  /** Empty for a condition or action without parameters. */
  readonly value: string;
}

const VALUE_CHARS_MAX = 160; // A rule may list hundreds of addresses.

export const truncate = (value: string): string =>
  value.length > VALUE_CHARS_MAX ? `${value.slice(0, VALUE_CHARS_MAX)}…` : value;

const formatChips = (chips: readonly Chip[]): string =>
  chips.map(({ label, value }) => (value === '' ? label : `${label}: ${value}`)).join(' · ');

/** Joins with semicolons, or puts each alternative on its own line if one contains a semicolon, as content conditions do. */
function joinAlternatives(alternatives: readonly string[]): string {
  if (!alternatives.some((text) => text.includes('; '))) return alternatives.join('; ') || '–';
  return alternatives.map((text) => `\n• ${text}`).join('');
}

/** One chip for each condition that must hold. */
export function conditionChips(condition: Condition, kinds: ConditionKinds, t: TFunction): Chip[] {
  const describeNested = (member: Condition): string => {
    const text = describeCondition(member, kinds, t);
    return 'any' in member || flattenConjuncts(member).length > 1 ? `(${text})` : text;
  };
  const parts = flattenConjuncts(condition);
  return (parts.length === 0 ? [{ always: true } as const] : parts).map((part): Chip => {
    if ('not' in part) return { label: t('condition.not'), value: describeNested(part.not) };
    if ('any' in part)
      return { label: t('condition.any'), value: joinAlternatives(part.any.map(describeNested)) };
    const kind = getConditionKind(part) as SingleKind;
    return toChip(kind, kinds[kind].field, conditionValue(part), t);
  });
}

export const describeCondition = (condition: Condition, kinds: ConditionKinds, t: TFunction): string =>
  formatChips(conditionChips(condition, kinds, t));

const MEGABYTE = 1024 ** 2;

const joinValues = (values: unknown): string => [values].flat().join(', ');

function toChip(kind: SingleKind, field: ConditionField, operand: unknown, t: TFunction): Chip {
  const translate = (name: string, params = {}): string => conditionText(t, `${kind}.${name}`, params);
  const label = translate('name');
  switch (field.type) {
    case 'nothing':
      return { label, value: '' };
    case 'yesno':
      return { label, value: t(operand === true ? 'dryRun.seen.yes' : 'dryRun.seen.no') };
    case 'choice':
      return { label, value: translate(`labels.${operand}`) };
    case 'texts':
    case 'patterns':
    case 'command':
    case 'text':
    case 'count':
      return { label, value: joinValues(operand) };
    case 'megabytes': {
      const megabytes = formatNumber(Number(operand) / MEGABYTE);
      return { label, value: `${megabytes} MB` };
    }
    case 'time':
      return { label, value: describeTime(operand as Time, field.weekdays, translate) };
    case 'attachment':
      return { label, value: describeAttachment(operand as Attachment, translate, t) };
    case 'content':
      return { label, value: describeContent(operand as Content, t) };
    case 'header': {
      const { name, matches } = operand as { name: string; matches?: string };
      return { label: `${label} ${name}`, value: matches ?? translate('isThere') };
    }
    case 'group': {
      const { of, is } = operand as GroupCondition;
      return { label: translate(`of.${of}`), value: joinValues(is) };
    }
    case 'attribute': {
      const { of, name, matches } = operand as AttributeCondition;
      const isDepartment = name.toLowerCase() === 'department';
      return {
        label: translate(`of.${of}`, { name: isDepartment ? translate('department') : name }),
        value: joinValues(matches),
      };
    }
  }
}

function describeTime(
  { weekdays = [], hours, days, from, until, zone }: Time,
  allWeekdays: readonly string[],
  translate: (name: string, params?: object) => string,
): string {
  const names = weekdays.map((day) => weekdayName(allWeekdays.indexOf(day), i18next.language));
  return [
    ...(names.length > 0 ? [names.join(', ')] : []),
    ...(days === undefined ? [] : [translate('days', { value: days })]),
    ...(from === undefined ? [] : [translate('from', { value: from })]),
    ...(until === undefined ? [] : [translate('until', { value: until })]),
    ...(hours === undefined ? [] : [hours.replace('-', '–')]),
    zone,
  ].join(', ');
}

function describeAttachment(
  { any, name, type, detectedType, countOver }: Attachment,
  translate: (name: string, params?: object) => string,
  t: TFunction,
): string {
  if (any === false) return translate('none');
  const count = countOver === undefined ? undefined : translate('more', { value: countOver });
  const detected = detectedType && t('contentRule.summary.detectedType', { types: joinValues(detectedType) });
  return [name, type, detected, count].filter(Boolean).join(', ') || translate('any');
}

const WORDS_SHOWN_MAX = 20;

/** With `isBrief`, a list is shown by its name alone. */
function describeWords(words: readonly string[], t: TFunction, { isBrief = false } = {}): string[] {
  const describeList = (name: string): string =>
    isBrief ? listName(name, t) : t('content.kind.list', { name: listName(name, t) });
  const hiddenCount = words.length - WORDS_SHOWN_MAX;
  return [
    ...words
      .slice(0, WORDS_SHOWN_MAX)
      .map((word) =>
        word.startsWith('list:')
          ? describeList(word.slice('list:'.length))
          : t('contentRule.summary.word', { word }),
      ),
    ...(hiddenCount > 0 ? [t('directory.more', { count: hiddenCount })] : []),
  ];
}

/** The threshold comes first, because the rule table shortens the rest. A comparison of two rules needs all of it. */
function describeScore({ terms, signs }: Score, atLeast: number, t: TFunction): string {
  const describe = (words: readonly string[]): string =>
    joinValues(describeWords(words, t, { isBrief: true })) || '–';
  const groups = terms.map(({ words, points }) =>
    t('contentRule.summary.scoreGroup', { words: describe(words), count: points }),
  );
  return [
    t('contentRule.summary.score', { atLeast }),
    ...groups,
    ...(signs ? [t('contentRule.summary.scoreSigns', { words: describe(signs) })] : []),
  ].join('; ');
}

function describeContent(content: Content, t: TFunction): string {
  const { words = [], patterns = [], detectors = [], atLeast = 1, in: places, unreadable } = content;
  const { near, within = DEFAULT_WITHIN, score } = content;
  const searchTerms = joinValues([
    ...detectors.map((detector) => t(`content.kind.${detector}`)),
    ...patterns,
    ...describeWords(words, t),
  ]);
  return [
    score
      ? describeScore(score, atLeast, t)
      : t('contentRule.summary.sought', { count: atLeast, sought: searchTerms || '–' }),
    near && t('contentRule.summary.near', { within, words: joinValues(describeWords(near, t)) }),
    places &&
      t('contentRule.summary.in', {
        places: joinValues(places.map((place) => t(`contentRule.place.${place}`))),
      }),
    unreadable && t(`contentRule.summary.${unreadable}`),
  ]
    .filter(Boolean)
    .join('; ');
}

/** The action's parameters, without those that have their default value. */
function describeParameters(action: Action, t: TFunction): (string | false | undefined)[] {
  const formatTechnologies = (kinds: readonly string[]): string =>
    joinValues(kinds.map((kind) => t(`technology.${kind}`)));
  const signIn =
    'signIn' in action &&
    action.signIn &&
    t('signInMethods.chip', {
      methods: joinValues(action.signIn.map((method) => t(`signInMethods.name.${method}`))),
    });
  switch (action.do) {
    case 'sign':
      return [
        action.method && t(`technology.${action.method}`),
        action.as && t(`signAs.${action.as}`),
        action.onlyIfTrusted && t('signFor.trusted'),
        action.form === 'opaque' && t('signForm.opaque'),
        action.timeStamp && t(`timeStampDemand.${action.timeStamp}`),
      ];
    case 'encrypt':
      return [
        formatTechnologies(action.methods),
        signIn,
        action.expiresAfterDays !== undefined && t('ruleExpiry.days', { count: action.expiresAfterDays }),
        t(`otherwise.${action.otherwise}`),
        action.to && t(`encryptTo.${action.to}`),
        action.headers === 'hidden' && t('headersWords.hidden'),
      ];
    case 'verify':
      return [
        action.tagSubject && t(`tagSubject.${action.tagSubject}`),
        action.inBody && t(`inBody.${action.inBody}`),
        action.removeSignature && t('verifiedSignature.removed'),
      ];
    case 'attachKeys':
      return [formatTechnologies(action.kinds)];
    case 'linkFiles':
      return [`> ${formatNumber(action.above)} MB`, signIn, t(`filesOtherwise.${action.otherwise}`)];
    case 'makeKeys':
      return [formatTechnologies(action.kinds), t(`keysFor.${action.for}`)];
    case 'forward':
      return [joinValues(action.to), t(`forwardTo.${action.instead ? 'instead' : 'beside'}`)];
    case 'scan':
      return [
        t(`scanRule.infected.${action.infected}`),
        t(`scanRule.unscannable.${action.unscannable}`),
        action.spam && t(`scanRule.spam.${action.spam}`),
      ];
    case 'proof':
      return [action.timeStamp && t(`timeStampDemand.${action.timeStamp}`)];
    case 'route':
      return [action.via];
    case 'alert':
      return [joinValues(action.to)];
    case 'addHeader':
      return [`${action.name}: ${action.value}`];
    case 'deleteHeader':
      return [action.name];
    case 'backToSender':
      return [action.text];
    case 'hold':
      return [action.reason];
    case 'askSender':
      return [t(`askAbout.${action.about ?? 'protected'}`)];
    case 'acknowledge':
    case 'nothing':
    case 'decrypt':
    case 'delete':
      return [];
  }
}

export function passChips({ actions, deliverTo }: Pass, t: TFunction): Chip[] {
  return [
    ...actions.map((action) => ({
      label: t(`action.${action.do}`),
      value: describeParameters(action, t).filter(Boolean).join('; '),
    })),
    ...(deliverTo === undefined ? [] : [{ label: t('rules.deliverTo'), value: deliverTo }]),
  ];
}

/** Every condition and action, for searches and exports. */
export const describeRule = ({ when, passes }: Rule, kinds: ConditionKinds, t: TFunction): string =>
  [describeCondition(when, kinds, t), ...passes.map((pass) => formatChips(passChips(pass, t)))].join(' / ');
