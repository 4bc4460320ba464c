/** Decodes subject lines and finds and removes the commands that senders write in braces, in brackets or as hashtags. */

import { stripBidiControls } from '#domain/kernel/text/bidi.ts';
import { decodeEncodedWords, decodeLeniently } from './encoded-word.ts';
import { firstValue, type Header } from './header.ts';

/** The decoded subject with control characters replaced by spaces; empty if there is none. */
export function decodeSubject(header: Header): string {
  return sanitizeLine(decodeEncodedWords(firstValue(header, 'subject') ?? ''));
}

/** For rules, which must find a command or a keyword even in an unknown charset. Other characters may then be wrong. */
export function decodeSubjectLeniently(header: Header): string {
  return sanitizeLine(decodeEncodedWords(firstValue(header, 'subject') ?? '', decodeLeniently));
}

/** Makes text safe for one line of a header field or a page, where it cannot change the direction of the text around it. */
export function sanitizeLine(text: string): string {
  return stripBidiControls(text)
    .replace(/[\u0000-\u001f\u007f-\u009f\u2028\u2029]+/g, ' ')
    .trim();
}

/**
 * A word of at most 60 characters in braces (including full-width ones), optionally followed by `=` and a value of at
 * most 130 characters. Braces do not nest.
 */
const COMMAND = /[{｛]\s*([^{}\s](?:[^{}]{0,59}?|[^{}=]{0,59}=[^{}]{1,130}?))\s*[}｝]/gu;

/** The words in braces, in order and normalised by `normalizeCommand`. The rule set decides which of them are commands. */
export function wordsInBraces(subject: string): string[] {
  return textsInBraces(subject).map(normalizeCommand);
}

/** `{confirm:CODE}`, which does not depend on the rule set. Other text after the colon is not a command. */
const CONFIRMATION = /[{｛]\s*confirm\s*[:=]\s*(\d[a-z\d]{7})\s*[}｝]/giu;

export function findConfirmationCodes(subject: string): string[] {
  return [...subject.matchAll(CONFIRMATION)].map((match) => match[1]!);
}

export const withoutConfirmationCodes = (subject: string): string => subject.replace(CONFIRMATION, '');

/** Text in square brackets, which may be a list of words or carry a value. */
const BRACKETED = /[[［]([^[\]［］]{1,200})[\]］]/gu;
/** An opening square bracket whose text ends at another, or never. A password can contain one: `[pw:ab[c]`. */
const UNCLOSED = /[[［]([^[\]［］]{1,200})(?=[[［]|$)/gu;
/** A word such as `#secure` or `#secure#`. */
const HASHTAG = /#(\p{L}[\p{L}\p{M}\p{N}_]*)(?:#(?!\p{L}))?/gu;
/** A word of which one brace is missing or mistyped, as in `{secure` and `[secure}`. */
const HALF_BRACED = /\{ ?(\p{L}{1,60})|(?<!\p{L})(\p{L}{1,60}) ?\}/gu;
/** The same for square brackets, as in `[secure` and `(secure]`. A Chinese keyboard types them as `【】`. */
const HALF_BRACKETED = /[[［【] ?(\p{L}{1,60})(?![\p{L}\p{N}-])|(?<![\p{L}-])(\p{L}{1,60}) ?[\]］】]/gu;

const bracketedWord = (text: string): string => `[${normalizeCommand(text)}]`;
/** `pw:secret` is the word `[pw:]`. */
const itemWord = (item: string): string => bracketedWord(item.replace(/(?<!\s)\s*:.*/su, ':'));
const valueWords = (text: string): string[] =>
  text
    .split(',')
    .filter((item) => item.includes(':'))
    .map(itemWord);
const hashtagWord = (text: string): string => `#${normalizeCommand(text)}`;

/**
 * Everything in a subject that may be meant as a command: `{a}` as `a`, `[b]` as `[b]`, `{c` or `c}` as `{c`, and `#d` as
 * `#d`. `[e, f:value]` also counts as `[e]` and `[f:]`, and `[g` or `g]` as `[g`. Confirmation codes are left out.
 */
export function findCommandCandidates(subject: string): string[] {
  const halfBraced = subject.normalize('NFC').replace(COMMAND, ' ').matchAll(HALF_BRACED);
  const halfBracketed = subject.normalize('NFC').replace(BRACKETED, '|').matchAll(HALF_BRACKETED);
  return [
    ...wordsInBraces(withoutConfirmationCodes(subject)),
    ...[...subject.matchAll(BRACKETED)].flatMap(([, text = '']) => [
      ...new Set([bracketedWord(text), ...text.split(',').map(itemWord)]),
    ]),
    ...[...subject.matchAll(UNCLOSED)].flatMap(([, text = '']) => valueWords(text)),
    ...[...subject.matchAll(HASHTAG)].map(([, text = '']) => hashtagWord(text)),
    ...[...halfBraced].map(([, opened, closed = '']) => `{${normalizeCommand(opened ?? closed)}`),
    ...[...halfBracketed].map(([, opened, closed = '']) => `[${normalizeCommand(opened ?? closed)}`),
  ];
}

/** Normalises case, Unicode composition (macOS decomposes ü) and the white space of folded lines. */
export function normalizeCommand(text: string): string {
  return text.normalize('NFC').toLowerCase().replace(/\s+/g, ' ').trim();
}

/** Like `wordsInBraces`, but not normalised, because a command may carry a value. */
export function textsInBraces(subject: string): string[] {
  return [...subject.matchAll(COMMAND)].map((match) => match[1]!);
}

/**
 * Removes the given commands from a subject, or returns it unchanged if it has none. `commands` are normalised by
 * `normalizeCommand` and have no braces. One that ends with `=` is removed along with its value; one in square brackets
 * or after `#` is written that way instead of in braces. Confirmation codes are always removed.
 */
export function removeCommands(subject: string, commands: ReadonlySet<string>): string {
  let rest = subject;
  // `{sec{secure}ure}` becomes a command once the inner one is removed.
  for (let depth = 0; depth < DEPTH_MAX; depth += 1) {
    const next = removeCommandsOnce(rest, commands);
    if (next === rest) return rest;
    rest = next;
  }
  return rest.replace(/[{}[\]｛｝［］#]/g, '');
}

const DEPTH_MAX = 10; // Deeper nesting can only be an attempt to smuggle a command through.

function removeCommandsOnce(subject: string, commands: ReadonlySet<string>): string {
  const rest = removeUnclosedValue(subject, commands)
    .replace(CONFIRMATION, '')
    .replace(COMMAND, (match, word: string) => (isCommand(normalizeCommand(word), commands) ? '' : match))
    .replace(BRACKETED, (match, text: string) => removeListItems(match, text, commands))
    .replace(HASHTAG, (match, word: string) => (commands.has(hashtagWord(word)) ? '' : match));
  return rest === subject ? subject : rest.replace(/ {2,}/g, ' ').trim();
}

/** The value ends at the next closing bracket, or with the subject. */
function removeUnclosedValue(subject: string, commands: ReadonlySet<string>): string {
  const found = [...subject.matchAll(UNCLOSED)].find(([, text = '']) =>
    valueWords(text).some((word) => commands.has(word)),
  );
  if (!found) return subject;
  return subject.slice(0, found.index) + subject.slice(found.index).replace(/^[^\]］]*[\]］]?/u, '');
}

/** A value, which may be a password, can contain commas, so nothing after it is kept. */
function removeListItems(match: string, text: string, commands: ReadonlySet<string>): string {
  if (commands.has(bracketedWord(text))) return '';
  const items = text.split(',');
  const valueIndex = items.findIndex((item) => item.includes(':') && commands.has(itemWord(item)));
  const remaining = items
    .slice(0, valueIndex < 0 ? undefined : valueIndex)
    .filter((item) => !commands.has(itemWord(item)));
  if (remaining.length === items.length) return match;
  return remaining.length === 0 ? '' : `[${remaining.join(',').trim()}]`;
}

function isCommand(word: string, commands: ReadonlySet<string>): boolean {
  const equals = word.indexOf('=');
  return commands.has(word) || (equals !== -1 && commands.has(`${word.slice(0, equals).trim()}=`));
}
