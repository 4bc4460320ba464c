/** Finds the groups of digits in a text. This is the number detectors' only pass over all of it. */
import type { TextWindow } from './text-windows.ts';

/** A group of digits. One object serves for all groups of a window. */
export interface DigitGroup {
  start: number;
  length: number;
  /** The end of the letters before it, or -1 if there are none close to it. */
  lettersEnd: number;
  /** If it begins a run of groups, or follows a slash in one, the digits from here to the end of the run. Otherwise 0. */
  runDigits: number;
}

/** No number has a longer group. */
const GROUP_DIGITS_MAX = 31;
/** The longest `GROUP_SEPARATOR`. */
const SEPARATOR_CHARS_MAX = 9;
/** A run continues over this many spaces, hyphens, dots or slashes. */
const RUN_SEPARATORS_MAX = 3;

const NEAR_CHARS = 8;
const DIGIT = /\d/g;

const TAB = 9;
const SPACE = 32;
const COMMA = 44;
const HYPHEN = 45;
const SLASH = 47;
const ZERO = 48;
const NINE = 57;
const SMALL_A = 97;
const SMALL_Z = 122;
const LOWER_CASE_BIT = 32;

const isBlank = (code: number): boolean => code === SPACE || code === TAB;
const isDigit = (code: number): boolean => code >= ZERO && code <= NINE;
const isLetter = (code: number): boolean =>
  (code | LOWER_CASE_BIT) >= SMALL_A && (code | LOWER_CASE_BIT) <= SMALL_Z;

/** Visits the groups that may begin a number. */
export function forEachGroup(
  { text, codes, from, to }: TextWindow,
  visit: (group: DigitGroup) => void,
): void {
  const group: DigitGroup = { start: 0, length: 0, lettersEnd: -1, runDigits: 0 };
  let digitsLeftInRun = 0;
  let index = from;
  while (isDigit(codes[index - 1]!) && index < to && isDigit(codes[index]!)) index += 1;
  for (; index < to; index += 1) {
    index = findDigit(text, codes, index);
    if (index >= to) break;
    const start = index;
    while (index < codes.length && isDigit(codes[index]!)) index += 1;
    const isRunStart = digitsLeftInRun <= 0;
    if (isRunStart) digitsLeftInRun = index - start + countDigitsInRun(codes, index);
    group.runDigits = isRunStart || followsSlash(codes, start) ? digitsLeftInRun : 0;
    digitsLeftInRun -= index - start;
    if (index - start > GROUP_DIGITS_MAX) continue;
    const isSingle = index - start === 1 && group.runDigits <= 1;
    if (isSingle && !mayBeginBoxes(codes, start) && !mayBeginThousands(codes, start)) continue;
    group.start = start;
    group.length = index - start;
    group.lettersEnd = findLettersEnd(codes, start);
    visit(group);
  }
}

/** The index of the next digit, or the end of the text. A regular expression is faster than a loop only over some distance. */
function findDigit(text: string, codes: Uint16Array, from: number): number {
  const nearEnd = Math.min(text.length, from + NEAR_CHARS);
  for (let index = from; index < nearEnd; index += 1) if (isDigit(codes[index]!)) return index;
  DIGIT.lastIndex = nearEnd;
  return DIGIT.test(text) ? DIGIT.lastIndex - 1 : text.length;
}

function followsSlash(codes: Uint16Array, start: number): boolean {
  const code = codes[start - 1]!;
  return code === SLASH || (code === SPACE && codes[start - 2]! === SLASH);
}

/** Whether a single digit may be the first of a form that has one in each box. */
const mayBeginBoxes = (codes: Uint16Array, start: number): boolean =>
  isBlank(codes[start + 1]!) && !(isBlank(codes[start - 1]!) && isDigit(codes[start - 2]!));

const mayBeginThousands = (codes: Uint16Array, start: number): boolean =>
  codes[start + 1]! === COMMA && codes[start + 5]! === COMMA;

function countDigitsInRun(codes: Uint16Array, from: number): number {
  let digits = 0;
  let separators = 0;
  for (let index = from; index < codes.length && separators <= RUN_SEPARATORS_MAX; index += 1) {
    const code = codes[index]!;
    if (isDigit(code)) {
      digits += 1;
      separators = 0;
    } else if (code === SPACE || (code >= HYPHEN && code <= SLASH)) separators += 1;
    else break;
  }
  return digits;
}

function findLettersEnd(codes: Uint16Array, start: number): number {
  for (let end = start; end > 0 && end >= start - SEPARATOR_CHARS_MAX; end -= 1) {
    const code = codes[end - 1]!;
    if (isLetter(code)) return end;
    if (isDigit(code)) break;
  }
  return -1;
}

/** Returns the digits and letters of a number, in upper case. Scientific notation is written out. */
export function toCompact(raw: string): string {
  if (raw[1] === '.' && /^\d\.\d+e\+?\d\d?$/i.test(raw)) return String(Number(raw));
  const codes: number[] = [];
  for (let index = 0; index < raw.length; index += 1) {
    const code = raw.charCodeAt(index);
    if (isDigit(code)) codes.push(code);
    else if (isLetter(code)) codes.push(code & ~LOWER_CASE_BIT);
  }
  return String.fromCharCode(...codes);
}
