/** Describes rules in prose, for operators and auditors who do not read the source. Pure. */
import i18next, { type TFunction } from 'i18next';
import type { Action, Condition, Pass } from '../../../api/types.ts';
import {
  type ConditionField,
  type ConditionKinds,
  conditionText,
  conditionValue,
  kindOf,
  type SingleKind,
} from './condition-kinds.ts';
import type { Attachment } from './condition-value.tsx';
import { type Time, weekdayName } from './time-value.tsx';

/** Nested groups are put in parentheses. */
export function describeCondition(
  condition: Condition,
  kinds: ConditionKinds,
  t: TFunction,
  inner = false,
): string {
  const joined = (members: readonly Condition[], conjunction: string): string => {
    const text = members
      .map((member) => describeCondition(member, kinds, t, members.length > 1))
      .join(` ${conjunction} `);
    return inner && members.length > 1 ? `(${text})` : text;
  };
  if ('all' in condition)
    return condition.all.length === 0 ? t('words.always') : joined(condition.all, t('words.and'));
  if ('any' in condition)
    return condition.any.length === 0 ? t('words.never') : joined(condition.any, t('words.or'));
  if ('not' in condition)
    return t('words.not', { condition: describeCondition(condition.not, kinds, t, true) });
  const kind = kindOf(condition) as SingleKind;
  return describeSingle(kind, kinds[kind].field, conditionValue(condition), t);
}

const MEGABYTE = 1024 ** 2;

function describeSingle(kind: SingleKind, field: ConditionField, operand: unknown, t: TFunction): string {
  const phrase = (name: string, params = {}): string => conditionText(t, `${kind}.${name}`, params);
  switch (field.type) {
    case 'yesno':
      return phrase(operand === true ? 'yes' : 'no');
    case 'choice':
      return phrase(`says.${operand}`);
    case 'texts':
    case 'patterns':
      return phrase('says', { value: [operand].flat().join(` ${t('words.or')} `) });
    case 'megabytes':
      return phrase('says', { value: Number((Number(operand) / MEGABYTE).toFixed(2)) });
    case 'time':
      return phrase('says', { value: describeTime(operand as Time, field.weekdays, phrase, t) });
    case 'attachment':
      return describeAttachment(operand as Attachment, phrase, t('words.and'));
    case 'header': {
      const { name, matches: value } = operand as { name: string; matches?: string };
      return value === undefined
        ? phrase('isThere', { field: name })
        : phrase('says', { field: name, value });
    }
    case 'group': {
      const { of, is } = operand as { of: string; is: string | string[] };
      return phrase('says', { who: phrase(`of.${of}`), value: [is].flat().join(` ${t('words.or')} `) });
    }
    case 'attribute': {
      const { of, name, matches } = operand as { of: string; name: string; matches: string | string[] };
      const value = [matches].flat().join(` ${t('words.or')} `);
      return phrase('says', { who: phrase(`of.${of}`), name, value });
    }
    case 'nothing':
    case 'command':
    case 'text':
      return phrase('says', { value: operand });
  }
}

function describeTime(
  { weekdays = [], hours, days, from, until, zone }: Time,
  allWeekdays: readonly string[],
  phrase: (name: string, params?: object) => string,
  t: TFunction,
): string {
  const names = weekdays.map((day) => weekdayName(allWeekdays.indexOf(day), i18next.language));
  return [
    ...(names.length > 0 ? [names.join(` ${t('words.or')} `)] : []),
    ...(days === undefined ? [] : [phrase('days', { value: days })]),
    ...(from === undefined ? [] : [phrase('from', { value: from })]),
    ...(until === undefined ? [] : [phrase('until', { value: until })]),
    ...(hours === undefined ? [] : [hours.replace('-', '–')]),
    zone,
  ].join(', ');
}

function describeAttachment(
  { any, name, type, countOver }: Attachment,
  phrase: (name: string, params?: object) => string,
  and: string,
): string {
  if (any === false) return phrase('none');
  const parts: string[] = [];
  if (name !== undefined) parts.push(phrase('named', { value: name }));
  if (type !== undefined) parts.push(phrase('ofType', { value: type }));
  if (countOver !== undefined) parts.push(phrase('more', { count: countOver }));
  return parts.length === 0 ? phrase('any') : parts.join(` ${and} `);
}

function describeSign(action: Extract<Action, { do: 'sign' }>, t: TFunction): string {
  const { method, form, timeStamp } = action;
  const signer = action.as ? [t(`signAs.${action.as}`)] : [];
  const stamp = timeStamp ? [t(`timeStampDemand.${timeStamp}`)] : [];
  const how = [...signer, t(`signForm.${form}`), ...stamp].join(', ');
  return method
    ? t('actionWords.signWith', { method: t(`technology.${method}`), form: how })
    : t('actionWords.sign', { form: how });
}

const describeKinds = (kinds: readonly string[], t: TFunction): string =>
  kinds.map((kind) => t(`technology.${kind}`)).join(', ');

function describeVerify({ tagSubject, inBody }: Extract<Action, { do: 'verify' }>, t: TFunction): string {
  const subject = { problems: 'verifyTagProblems', true: 'verifyTag', false: 'verify' }[String(tagSubject)];
  const description = t(`actionWords.${subject}`);
  return inBody ? `${description} (${t(`inBody.${inBody}`)})` : description;
}

function describeAction(action: Action, t: TFunction): string {
  switch (action.do) {
    case 'sign':
      return describeSign(action, t);
    case 'encrypt': {
      const methods = action.methods.map((m) => t(`technology.${m}`)).join(` ${t('words.else')} `);
      return t('actionWords.encrypt', {
        methods,
        otherwise: t(`otherwise.${action.otherwise}`),
        headers: [
          ...(action.to ? [t(`encryptTo.${action.to}`)] : []),
          t(`headersWords.${action.headers}`),
        ].join(', '),
      });
    }
    case 'verify':
      return describeVerify(action, t);
    case 'attachKeys':
      return t('actionWords.attachKeys', { kinds: describeKinds(action.kinds, t) });
    case 'linkFiles':
      return t('actionWords.linkFiles', {
        size: action.above,
        otherwise: t(`filesOtherwise.${action.otherwise}`),
      });
    case 'makeKeys':
      return t('actionWords.makeKeys', {
        kinds: describeKinds(action.kinds, t),
        who: t(`keysFor.${action.for}`),
      });
    case 'forward':
      return t('actionWords.forward', {
        addresses: action.to.join(', '),
        how: t(`forwardTo.${action.instead ? 'instead' : 'beside'}`),
      });
    case 'alert':
      return t('actionWords.alert', { addresses: action.to.join(', ') });
    case 'addHeader':
      return t('actionWords.addHeader', { name: action.name, value: action.value });
    case 'deleteHeader':
      return t('actionWords.deleteHeader', { name: action.name });
    case 'backToSender':
      return t(action.text ? 'actionWords.backWith' : 'actionWords.backToSender', {
        text: action.text ?? '',
      });
    case 'hold':
      return t(action.reason ? 'actionWords.holdWith' : 'actionWords.hold', { reason: action.reason ?? '' });
    case 'acknowledge':
    case 'nothing':
    case 'decrypt':
    case 'delete':
      return t(`actionWords.${action.do}`);
  }
}

export function describePass(pass: Pass, t: TFunction): string[] {
  const description = pass.actions.map((action) => describeAction(action, t));
  return pass.deliverTo === undefined
    ? description
    : [...description, t('actionWords.deliverTo', { address: pass.deliverTo })];
}
