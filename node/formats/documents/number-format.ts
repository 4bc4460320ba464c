/**
 * Applies the number formats of Excel (ECMA-376 Part 1 §18.8.31) that turn a number into an identifier or a date. Amounts
 * keep their plain digits.
 */
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { normalizeCellNumber } from './sheet-cells.ts';

export type NumberFormat = (stored: string) => string;

interface Section {
  readonly appliesTo: (value: number) => boolean;
  /** The text around the digit placeholders, so one more than there are of those. */
  readonly literals: readonly string[];
  readonly placeholders: readonly string[];
  readonly kind: 'digits' | 'date' | 'other';
}

const TOKEN = /"[^"]*"|\[[^\]]*\]|[\\_*].|General|./gis;
const CONDITION = /^\[(<>|[<>]?=|[<>])\s*(-?[\d.]+)\]$/;
const CODE_CHARACTERS_MAX = 255;
const BUILT_IN_DATES = new Set([14, 15, 16, 17, 22]);
/** The serial numbers of 1 January 1970 in both date systems, and of the year 10000. */
const UNIX_EPOCH = { from1900: 25_569, from1904: 24_107 };
const SERIAL_MAX = 2_957_004;

/** Writes integers in full, without an exponent. */
export const formatPlainNumber: NumberFormat = (stored) =>
  /[.e]/i.test(stored) && Number.isInteger(Number(stored))
    ? String(Number(stored))
    : normalizeCellNumber(stored);

/** `code` is undefined for a built-in format. Excel stores its "Special" formats, such as `000-00-0000`, as codes. */
export function createNumberFormat(id: number, code: string | undefined, is1904: boolean): NumberFormat {
  const source = code ?? (BUILT_IN_DATES.has(id) ? 'yyyy-mm-dd' : '');
  if (source === '' || source.length > CODE_CHARACTERS_MAX) return formatPlainNumber;
  let sections: Section[] | undefined;
  return (stored) => {
    const text = formatPlainNumber(stored);
    const value = Number(text);
    if (!(value > 0)) return text;
    sections ??= splitSections(source).map(parseSection);
    const section = sections.find(({ appliesTo }) => appliesTo(value));
    if (section?.kind === 'date' && value >= 1 && value < SERIAL_MAX) return formatDate(value, is1904);
    return section?.kind === 'digits' && /^\d+$/.test(text) ? fillPlaceholders(section, text) : text;
  };
}

function splitSections(code: string): string[][] {
  const sections: string[][] = [[]];
  for (const [token] of code.matchAll(TOKEN)) {
    if (token === ';') sections.push([]);
    else sections.at(-1)!.push(token);
  }
  return sections;
}

function parseSection(tokens: readonly string[]): Section {
  const literals = [''];
  const placeholders: string[] = [];
  let appliesTo = (_: number): boolean => true;
  let symbols = '';
  for (const token of tokens) {
    const [, operator, limit] = CONDITION.exec(token) ?? [];
    // The condition holds if its operator contains the relation (`<`, `=` or `>`) of the value to the limit.
    if (operator) appliesTo = (value) => operator.includes('<=>'[Math.sign(value - Number(limit)) + 1] ?? '');
    else if (/^(?:[0#?]|General)$/i.test(token)) {
      placeholders.push(token);
      literals.push('');
    } else literals[literals.length - 1] += toLiteral(token);
    if (token.length === 1) symbols += token;
  }
  // A single point is the decimal point. Several of them separate groups, as in `0000.00.000`.
  const isQuantity = /[,%hms]|e[+-]|\?\/|\/\?|^[^.]*\.[^.]*$/i.test(symbols);
  // The brackets of the format for phone numbers would hide any other number that was given it.
  const hasUsualSeparators = literals
    .slice(1, -1)
    .every((literal) => /^[ ./-]?(?:\p{L}+[ ./-]?)?$/u.test(literal));
  if (placeholders.length === 0 && /[dy]/i.test(symbols))
    return { appliesTo, literals, placeholders, kind: 'date' };
  return {
    appliesTo,
    literals,
    placeholders,
    kind: placeholders.length === 0 || isQuantity || !hasUsualSeparators ? 'other' : 'digits',
  };
}

/** Colours and locales show nothing, and padding shows as a space. */
function toLiteral(token: string): string {
  if (token.length === 1) return token;
  if (token.startsWith('"')) return token.slice(1, -1);
  if (token.startsWith('[')) return /^\[\$([^\]-]*)/.exec(token)?.[1] ?? '';
  return token.startsWith('\\') ? token.slice(1) : ' ';
}

/** Digits fill the placeholders from the right, and the first one takes the rest. */
function fillPlaceholders({ literals, placeholders }: Section, digits: string): string {
  let text = literals[0]!;
  for (const [index, placeholder] of placeholders.entries()) {
    const end = digits.length - placeholders.length + index + 1;
    if (end > 0) text += digits.slice(index === 0 ? 0 : end - 1, end);
    else if (placeholder === '0') text += '0';
    text += literals[index + 1];
  }
  return text.trim();
}

/** Always in ISO 8601, because the usual date formats depend on the reader's regional settings. */
function formatDate(serial: number, is1904: boolean): string {
  const days = Math.floor(serial) - (is1904 ? UNIX_EPOCH.from1904 : UNIX_EPOCH.from1900);
  return new Date(days * DAY_MS).toISOString().slice(0, 10);
}
