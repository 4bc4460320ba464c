/** Describes the fields of a configuration record, and converts between the record and the text in its form. */

import type { TFunction } from 'i18next';
import { formatNumber } from './format.tsx';
import { HOUR_MS, MINUTE_MS, SECOND_MS } from './time-units.ts';
import { splitList } from './use-form.ts';

export type ConfigRecord = Readonly<Record<string, unknown>>;
/** The text of each field, by `fieldId`. */
export type FieldTexts = Record<string, string>;

const UNITS = { megabytes: 1024 ** 2, seconds: SECOND_MS, minutes: MINUTE_MS, hours: HOUR_MS } as const;

export interface Field {
  /** The key, or `parent.child`. */
  readonly path: string;
  /** The key of its label, if that is not among the form's own texts. */
  readonly labelKey?: string;
  /** A `list` is separated by commas, and `lines` by line breaks. A `password` and a `file`'s text are not part of the record. */
  readonly kind: 'text' | 'list' | 'lines' | 'number' | 'numbers' | 'choice' | 'switch' | 'password' | 'file';
  /** The empty choice removes the key. */
  readonly choices?: readonly string[];
  /** The default if the key is absent. */
  readonly fallback?: string | number;
  /** The value stored for an empty field. By default, the key is removed. */
  readonly emptyAs?: string;
  readonly required?: boolean;
  /** The unit of the input and of its bounds. The record has bytes or milliseconds. */
  readonly unit?: keyof typeof UNITS;
  readonly min?: number;
  readonly max?: number;
  /** The syntax of the text, or of each item. */
  readonly syntax?: keyof typeof SYNTAXES;
  readonly isAdvanced?: boolean;
  readonly isWide?: boolean;
  /** Shows it only while the field with this path has one of these texts. A hidden field counts as empty. */
  readonly shownIf?: { readonly path: string; readonly texts: readonly string[] };
}

const IPV4 = /^(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(?:\.(?!$)|$)){4}$/;
const isAddress = (text: string): boolean =>
  IPV4.test(text) || (/^[\da-f:.]+$/i.test(text) && URL.canParse(`http://[${text}]/`));

/** These catch typing errors early and in the operator's language. The gateway validates again. */
const SYNTAXES = {
  address: (text: string) => text === 'localhost' || isAddress(text),
  range(text: string) {
    const [, address = '', bits = '0'] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
    return isAddress(address) && Number(bits) <= (address.includes(':') ? 128 : 32);
  },
  host: (text: string) => /^(?:smtp:(?:\/\/)?)?(?:mx:\*|[\p{L}\d._:[\]-]+)$/u.test(text),
  routeName: (text: string) => /^[a-z0-9][a-z0-9._-]{0,62}$/.test(text),
  domain: (text: string) => /^(?:[^\s@]*@)?[\p{L}\d.*_-]+$/u.test(text),
};

export const fieldId = ({ path }: Pick<Field, 'path'>): string => path.replaceAll('.', '_');

export const isFieldShown = ({ shownIf }: Field, texts: FieldTexts): boolean =>
  !shownIf || shownIf.texts.includes(texts[fieldId(shownIf)] ?? '');

export const getValueAtPath = (record: ConfigRecord, path: string): unknown =>
  path.split('.').reduce<unknown>((part, key) => (part as ConfigRecord | null | undefined)?.[key], record);

/** Undefined removes the key, and then a parent that has become empty. */
export function withValue(record: ConfigRecord, path: string, value: unknown): ConfigRecord {
  const [key = '', ...rest] = path.split('.');
  const isParent = rest.length > 0;
  const part = isParent ? withValue((record[key] ?? {}) as ConfigRecord, rest.join('.'), value) : value;
  const isEmpty = isParent ? Object.keys(part as object).length === 0 : part === undefined;
  if (!isEmpty) return { ...record, [key]: part };
  return Object.fromEntries(Object.entries(record).filter(([name]) => name !== key));
}

const unitFactor = ({ unit }: Field): number => (unit ? UNITS[unit] : 1);

function toFieldText(field: Field, record: ConfigRecord): string {
  const showsFallback = field.kind === 'choice' || field.emptyAs !== undefined;
  const value = getValueAtPath(record, field.path) ?? (showsFallback ? field.fallback : undefined);
  if (value === undefined || value === false || value === field.emptyAs) return '';
  const formatItem = (part: unknown): string =>
    String(typeof part === 'number' ? Number((part / unitFactor(field)).toFixed(3)) : part);
  return [value]
    .flat()
    .map(formatItem)
    .join(field.kind === 'lines' ? '\n' : ', ');
}

export const toFieldTexts = (fields: readonly Field[], record: ConfigRecord): FieldTexts =>
  Object.fromEntries(fields.map((field) => [fieldId(field), toFieldText(field, record)]));

function splitItems({ kind }: Field, text: string): string[] {
  if (kind === 'list' || kind === 'numbers') return splitList(text);
  return (kind === 'lines' ? text.split('\n') : [text]).map((item) => item.trim()).filter(Boolean);
}

function parseValue(field: Field, text: string): unknown {
  const items = splitItems(field, text);
  if (items.length === 0) return field.emptyAs;
  const numbers = items.map((item) => Math.round(Number(item) * unitFactor(field)));
  const values = { list: items, lines: items, numbers, number: numbers[0], switch: true };
  return field.kind in values ? values[field.kind as keyof typeof values] : items[0];
}

export const changedFields = (fields: readonly Field[], record: ConfigRecord, texts: FieldTexts): Field[] =>
  fields.filter((field) => texts[fieldId(field)] !== toFieldText(field, record));

/** Applies only the fields that were edited, so that every other key stays exactly as it is. */
export const applyFieldTexts = (
  fields: readonly Field[],
  record: ConfigRecord,
  texts: FieldTexts,
): ConfigRecord =>
  changedFields(fields, record, texts)
    .filter(({ kind }) => kind !== 'password' && kind !== 'file')
    .reduce(
      (result, field) => withValue(result, field.path, parseValue(field, texts[fieldId(field)] ?? '')),
      record,
    );

function validateField(field: Field, text: string, t: TFunction): string | undefined {
  const { kind, syntax, min = 1, max = Number.MAX_SAFE_INTEGER } = field;
  const items = splitItems(field, text);
  if (items.length === 0) return field.required ? t('record.problem.required') : undefined;
  const invalid = syntax && items.find((item) => !SYNTAXES[syntax](item));
  if (invalid) return t(`record.problem.${syntax}`, { value: invalid });
  if (kind !== 'number' && kind !== 'numbers') return undefined;
  const numbers = items.map(Number);
  if (numbers.some(Number.isNaN)) return t('record.problem.number');
  if (numbers.some((number) => number < min)) return t('record.problem.min', { min: formatNumber(min) });
  return numbers.some((number) => number > max)
    ? t('record.problem.max', { max: formatNumber(max) })
    : undefined;
}

/** A value that the gateway already has is accepted, even outside the form's bounds. */
export function validateFields(
  fields: readonly Field[],
  record: ConfigRecord,
  texts: FieldTexts,
  t: TFunction,
) {
  const changed = changedFields(fields, record, texts);
  const fieldsToValidate = fields.filter((field) => changed.includes(field) || texts[fieldId(field)] === '');
  return Object.fromEntries(
    fieldsToValidate.map((field) => [fieldId(field), validateField(field, texts[fieldId(field)] ?? '', t)]),
  );
}

/** Assigns lines such as `send.routes.2.host: …` to fields. `prefix` precedes the path, such as the row's index. */
export function parseServerProblems(
  fields: readonly Field[],
  prefix: string | undefined,
  report: string,
): FieldTexts {
  const problems = fields.flatMap((field) => {
    const path = prefix === undefined ? field.path : `${prefix}.${field.path}`;
    const line = new RegExp(`(?:^|[ .])${path}(?:\\.\\d+)?: (.+)$`, 'm').exec(report);
    return line ? [[fieldId(field), line[1]]] : [];
  });
  return Object.fromEntries(problems);
}
