/**
 * Subject lines: decoded text, and the commands in braces that senders give in them.
 */

import { stripBidiControls } from '#domain/kernel/text/bidi.ts';
import { decodeEncodedWords, decodeLeniently } from './encoded-word.ts';
import { firstValue, type Header } from './header.ts';

/** Decoded, controls as spaces; empty when there is none. */
export function subjectOf(header: Header): string {
  return cleanLine(decodeEncodedWords(firstValue(header, 'subject') ?? ''));
}

/** For rules, which must find a command or a keyword even in an unknown charset. Other characters may then be wrong. */
export function subjectForRules(header: Header): string {
  return cleanLine(decodeEncodedWords(firstValue(header, 'subject') ?? '', decodeLeniently));
}

/** Text that fits into one line of a header field or a page, and turns nothing around that stands beside it there. */
export function cleanLine(text: string): string {
  return stripBidiControls(text)
    .replace(/[\u0000-\u001f\u007f-\u009f\u2028\u2029]+/g, ' ')
    .trim();
}

/** A word of at most 60 characters in braces (also full-width), perhaps with `=` and a value of at most 130 behind it; nothing nested. */
const COMMAND = /[{｛]\s*([^{}\s](?:[^{}]{0,59}?|[^{}=]{0,59}=[^{}]{1,130}?))\s*[}｝]/gu;

/** What stands in braces, as `commandWord` has it, in order; whether it is a command is the rule book's to say. */
export function wordsInBraces(subject: string): string[] {
  return textsInBraces(subject).map(commandWord);
}

/** A word of at most 58 characters in square brackets. */
const BRACKETED = /[[［]([^[\]［］]{1,58})[\]］]/gu;
/** A word of which one brace is missing or mistyped, as in `{secure` and `[secure}`. */
const HALF_BRACED = /\{ ?(\p{L}{1,60})|(?<!\p{L})(\p{L}{1,60}) ?\}/gu;

const bracketedWord = (text: string): string => `[${commandWord(text)}]`;

/** Everything in a subject that may be meant as a command: `{a}` as `a`, `[b]` as `[b]`, and `{c` or `c}` as `{c`. */
export function markedWords(subject: string): string[] {
  const halves = subject.normalize('NFC').replace(COMMAND, ' ').matchAll(HALF_BRACED);
  return [
    ...wordsInBraces(subject),
    ...[...subject.matchAll(BRACKETED)].map(([, text = '']) => bracketedWord(text)),
    ...[...halves].map(([, opened, closed = '']) => `{${commandWord(opened ?? closed)}`),
  ];
}

/** The same for each way to write it: letters of any case and composition (macOS takes ü apart), and spaces of a folded line. */
export function commandWord(text: string): string {
  return text.normalize('NFC').toLowerCase().replace(/\s+/g, ' ').trim();
}

/** The same as it was written: a command may carry a value. */
export function textsInBraces(subject: string): string[] {
  return [...subject.matchAll(COMMAND)].map((match) => match[1]!);
}

/**
 * The subject without those commands; unchanged when it has none of them. `commands` by `commandWord`, no braces; one
 * that ends with `=` takes its value along, and one in square brackets is written with those instead of braces.
 */
export function withoutCommands(subject: string, commands: ReadonlySet<string>): string {
  let rest = subject;
  // `{sec{secure}ure}` is one only when the inner one is gone.
  for (let depth = 0; depth < DEPTH_MAX; depth += 1) {
    const next = withoutWhole(rest, commands);
    if (next === rest) return rest;
    rest = next;
  }
  return rest.replace(/[{}[\]｛｝［］]/g, '');
}

const DEPTH_MAX = 10; // Nobody writes them like this but to get one through.

function withoutWhole(subject: string, commands: ReadonlySet<string>): string {
  const rest = subject
    .replace(COMMAND, (whole, word: string) => (isCommand(commandWord(word), commands) ? '' : whole))
    .replace(BRACKETED, (whole, word: string) => (commands.has(bracketedWord(word)) ? '' : whole));
  return rest === subject ? subject : rest.replace(/ {2,}/g, ' ').trim();
}

function isCommand(word: string, commands: ReadonlySet<string>): boolean {
  const equals = word.indexOf('=');
  return commands.has(word) || (equals !== -1 && commands.has(`${word.slice(0, equals).trim()}=`));
}
