/** Finds and replaces email addresses and personal names in any text, including the strings within a JSON value. */

import { addressKey, canonicalDomain, getDomain } from '#domain/formats/address/address.ts';
import { compileRegExp, isRegExp, regExpProblem } from '#domain/formats/patterns/regexp-pattern.ts';

const LOCAL_CHARACTER = /[\p{L}\p{N}\p{M}\p{Cs}!#$%&'*+/=?^_`{|}~.-]/u;
const DOMAIN = /[\p{L}\p{N}\p{M}.-]{1,255}/uy;
/** These characters are valid in an address, but far more often precede one: in a stream name, a URL or a BATV tag. */
const SEPARATORS = '/=?&|#';
const FILE_EXTENSION = /\.(?:pem|cer|crt|der|p12|pfx|p7[bc]|asc|pgp|gpg|key|csr|txt|csv|eml)$/i;
const PREFIX_CHARS_MAX = 200;

/** The form in which spellings of an address are compared: its `addressKey`, with the domain in A-labels. */
export function mentionKey(address: string): string {
  if (!/[^\x00-\x7f]/.test(address)) return address.toLowerCase();
  const domain = getDomain(address);
  return addressKey(address.slice(0, address.length - domain.length) + (canonicalDomain(domain) ?? domain));
}

/** The address behind a subaddress (RFC 5233), or behind the return path of a forwarder (SRS) or mailing list (VERP). */
export function baseMailbox(address: string): string {
  if (!/[+=]/.test(address)) return address;
  const srs = /^srs0[=+-][^=]*=[^=]*=([^=]+)=(.+)@[^@]*$/i.exec(address);
  const verp = /\+([^=]+)=([^=]+\.[^=]+)@[^@]*$/.exec(address);
  let inner = address;
  if (srs) inner = `${srs[2]}@${srs[1]}`;
  else if (verp) inner = `${verp[1]}@${verp[2]}`;
  return inner.replace(/^([^+"]+)\+[^@]*@/, '$1@');
}

/**
 * Returns the replacement, the `original` text to keep an address, or null if the address is not known. `address` is
 * a `mentionKey`.
 */
export type AddressReplacer = (address: string, original: string) => string | null;

/** Only whole addresses match: `ann@example.org` is neither in `joann@example.org` nor in `ann@example.org.uk`. */
export function replaceAddresses(text: string, replacer: AddressReplacer): string {
  let result = '';
  let copiedUntil = 0;
  let earliest = 0;
  for (const { 0: atSign, index: atIndex } of text.matchAll(/@|%40/g)) {
    DOMAIN.lastIndex = atIndex + atSign.length;
    const domain = (DOMAIN.exec(text)?.[0] ?? '').replace(/[.-]+$/, '').replace(FILE_EXTENSION, '');
    const end = atIndex + atSign.length + domain.length;
    const searchStart = Math.max(earliest, atIndex - PREFIX_CHARS_MAX);
    const starts = domain === '' ? [] : findLocalPartStarts(text, searchStart, atIndex);
    for (const start of starts) {
      const local = text.slice(start, atIndex);
      const address = mentionKey(`${atSign === '@' ? local : local.replace(/%2b/gi, '+')}@${domain}`);
      const replacement = replacer(address, text.slice(start, end));
      if (replacement === null) continue;
      result += text.slice(copiedUntil, start) + replacement;
      copiedUntil = end;
      break;
    }
    earliest = end;
  }
  return copiedUntil === 0 ? text : result + text.slice(copiedUntil);
}

/** Where the local part that ends at `atIndex` may begin, longest first. */
function findLocalPartStarts(text: string, earliest: number, atIndex: number): number[] {
  if (text[atIndex - 1] === '"') {
    const quote = text.lastIndexOf('"', atIndex - 2);
    return quote >= earliest ? [quote] : [];
  }
  let start = atIndex;
  while (start > earliest && LOCAL_CHARACTER.test(text[start - 1]!)) start -= 1;
  const starts: number[] = [];
  for (let canStart = true; start < atIndex; start++) {
    if (canStart) starts.push(start);
    const isEscape: boolean = text[start - 1] === '\\' && 'nrt'.includes(text[start]!); // In nested JSON.
    // Quotes and wildcards may surround an address.
    canStart = isEscape || SEPARATORS.includes(text[start]!) || (canStart && "'`{*.".includes(text[start]!));
  }
  return starts;
}

/** An address with escaped punctuation. The first alternative skips a class or an anchor, such as `\b`. */
const ESCAPED_ADDRESS =
  /\\[a-z]|(?:[\p{L}\p{N}\p{M}_'.+-]|\\+[.+'_-]|\[[.+]\]){1,128}\\*@(?:[\p{L}\p{N}\p{M}-]|(?:\\*\.|\[\.\]|\\+-)(?=[\p{L}\p{N}-])){1,255}/giu;
const ESCAPES = /\\+|[[\]]/g;

/** Replaces addresses that are escaped for a regular expression: `ann\.berg@example\.org` or `ann[.]berg@example[.]org`. */
export function replaceEscapedAddresses(text: string, replacer: AddressReplacer): string {
  if (!text.includes('@') || !/\\|\[[.+]\]/.test(text)) return text;
  return text.replace(ESCAPED_ADDRESS, (original) => {
    const plain = original.replace(ESCAPES, '');
    const replaced = replaceAddresses(plain, replacer);
    return replaced === plain ? original : replaced;
  });
}

/**
 * Replaces the local part in a regular expression that matches the address and spells out its two parts separately, as
 * `/^(ann|bob)@example\.org$/` does.
 */
export function replaceInRegExp(text: string, address: string, replacement: string): string {
  if (!isRegExp(text)) return text;
  const toEscapedPattern = (part: string): RegExp => {
    const source = part.replace(
      /[^\p{L}\p{N}]/gu,
      (character) => `[\\\\[]?\\u{${character.codePointAt(0)!.toString(16)}}\\]?`,
    );
    return new RegExp(`(?<![\\p{L}\\p{N}._\\\\-])${source}(?![\\p{L}\\p{N}_-]|\\\\\\.)`, 'giu');
  };
  const getLocalPart = (mailbox: string): string => mailbox.slice(0, mailbox.lastIndexOf('@'));
  if (!toEscapedPattern(getDomain(address)).test(text) || regExpProblem(text) !== null) return text;
  if (!compileRegExp(text)?.(address)) return text;
  return text.replace(toEscapedPattern(getLocalPart(address)), getLocalPart(replacement));
}

/** The words of a personal name, or of a phone number. */
export const splitNameWords = (name: string): string[] =>
  name.normalize('NFC').match(/[\p{L}\p{N}\p{M}'’+]+/gu) ?? [];

/**
 * Matches the names as whole words, with the surname first or last, and as file names spell them. It does not match
 * within an email address or a double name, which are someone else's. Null if there is nothing to match.
 */
export function namePattern(names: readonly string[]): RegExp | null {
  const forms = names
    .map(splitNameWords)
    .filter((words) => words.join('').length > 2)
    .flatMap((words) => [words, [...words.slice(-1), ...words.slice(0, -1)], [...words.slice(1), words[0]!]])
    .map((words) => words.map((word) => word.replaceAll('+', '\\+')).join('[\\s.,_\\\\-]{1,3}'))
    .flatMap((form) => [form, form.normalize('NFD')])
    .sort((a, b) => b.length - a.length);
  if (forms.length === 0) return null;
  const alternatives = [...new Set(forms)].join('|');
  return new RegExp(
    `(?<![\\p{L}\\p{N}]-?|@[\\w.-]{0,255})(?:${alternatives})(?!-?[\\p{L}\\p{N}]|[\\w.+-]{0,64}@)`,
    'giu',
  );
}

/** The name, and the same without academic titles and without an addition such as `(Oncology)`. */
export function nameVariants(name: string): string[] {
  const bare = name.replace(/\s*[(|].*/s, '');
  return [name, bare, bare.replace(/\b(?:prof|dr|drs|med|ir|ing|dipl|mr|mrs|ms)\.[\s-]*/gi, '')];
}

/**
 * Whether a match of `namePattern` is written as a person's name or names a file. `ann.berg` and `user-operator` may be a
 * host, an ID or a keyword.
 */
export const looksLikePersonalName = (match: string, following: string): boolean =>
  (/\s/.test(match) && !/\.\S|\n/.test(match)) || FILE_EXTENSION.test(/^\.\w+/.exec(following)?.[0] ?? '');

/** Copies a JSON value with each string changed. `field` is the name of the nearest enclosing field. */
export function mapStrings<T>(value: T, transform: (text: string, field: string) => string, field = ''): T {
  if (typeof value === 'string') return transform(value, field) as T;
  if (Array.isArray(value)) return value.map((item) => mapStrings(item, transform, field)) as T;
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).map(([name, item]) => [name, mapStrings(item, transform, name)]);
  return Object.fromEntries(fields) as T;
}

/** Whether any string within a value passes the test, including those in maps and sets. */
export function someString(value: unknown, test: (text: string) => boolean): boolean {
  if (typeof value === 'string') return test(value);
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return false;
  const items = value instanceof Map || value instanceof Set ? [...value] : Object.values(value);
  return items.some((item) => someString(item, test));
}
