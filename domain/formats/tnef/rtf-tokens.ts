/** Tokenises RTF into groups, control words and text ([MSFT-RTF], "Conventions of an RTF reader"). */
import type { Buffer } from 'node:buffer';

export type RtfToken =
  | { readonly kind: 'open' | 'close' }
  /** `parameter` is null when none was written; `\'e4` and `\~` are control words, too. */
  | { readonly kind: 'word'; readonly word: string; readonly parameter: number | null }
  | { readonly kind: 'text' | 'binary'; readonly octets: Buffer };

const BACKSLASH = 0x5c;
const OPEN = 0x7b;
const CLOSE = 0x7d;
const CR = 0x0d;
const LF = 0x0a;
const SPACE = 0x20;
const MINUS = 0x2d;
const QUESTION_MARK = 0x3f;

const isLetter = (octet: number | undefined): boolean =>
  octet !== undefined && ((octet >= 0x61 && octet <= 0x7a) || (octet >= 0x41 && octet <= 0x5a));
const isDigit = (octet: number | undefined): boolean => octet !== undefined && octet >= 0x30 && octet <= 0x39;

/** Control words are short; anything longer is not valid RTF. */
const WORD_LETTERS_MAX = 32;
const DIGITS_MAX = 10;

export function* tokenizeRtf(rtf: Buffer): Generator<RtfToken> {
  let offset = 0;
  while (offset < rtf.length) {
    const octet = rtf[offset]!;
    if (octet === OPEN || octet === CLOSE) {
      yield { kind: octet === OPEN ? 'open' : 'close' };
      offset += 1;
    } else if (octet === CR || octet === LF) offset += 1;
    else if (octet === BACKSLASH) {
      const { token, end } = readControlWord(rtf, offset + 1);
      yield token;
      offset = end;
      if (token.kind === 'word' && token.word === 'bin') {
        offset += Math.max(0, token.parameter ?? 0);
        yield { kind: 'binary', octets: rtf.subarray(end, offset) };
      }
    } else {
      const start = offset;
      while (offset < rtf.length && !isSpecial(rtf[offset]!)) offset += 1;
      yield { kind: 'text', octets: rtf.subarray(start, offset) };
    }
  }
}

const isSpecial = (octet: number): boolean =>
  octet === BACKSLASH || octet === OPEN || octet === CLOSE || octet === CR || octet === LF;

/** `offset` is the position after the backslash. */
function readControlWord(rtf: Buffer, offset: number): { readonly token: RtfToken; readonly end: number } {
  if (!isLetter(rtf[offset])) return readControlSymbol(rtf, offset);
  let end = offset;
  while (isLetter(rtf[end]) && end - offset < WORD_LETTERS_MAX) end += 1;
  const word = rtf.toString('latin1', offset, end);
  const numberStart = end;
  if (rtf[end] === MINUS && isDigit(rtf[end + 1])) end += 1;
  while (isDigit(rtf[end]) && end - numberStart < DIGITS_MAX) end += 1;
  const parameter = end === numberStart ? null : Number(rtf.toString('latin1', numberStart, end));
  if (rtf[end] === SPACE) end += 1; // The space is part of the control word.
  return { token: { kind: 'word', word, parameter }, end };
}

function readControlSymbol(rtf: Buffer, offset: number): { readonly token: RtfToken; readonly end: number } {
  const symbol = rtf.toString('latin1', offset, offset + 1);
  if (symbol === '\\' || symbol === '{' || symbol === '}')
    return { token: { kind: 'text', octets: rtf.subarray(offset, offset + 1) }, end: offset + 1 };
  if (symbol === "'") {
    const octet = Number.parseInt(rtf.toString('latin1', offset + 1, offset + 3), 16);
    return {
      token: { kind: 'word', word: "'", parameter: Number.isNaN(octet) ? QUESTION_MARK : octet },
      end: offset + 3,
    };
  }
  const word = symbol === '\r' || symbol === '\n' ? 'par' : symbol;
  return { token: { kind: 'word', word, parameter: null }, end: offset + 1 };
}
