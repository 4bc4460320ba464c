/** Matchers for the address and text patterns of rules: exact, wildcard, domain, subdomains and regular expression. */
import { getDomain } from '#domain/formats/address/address.ts';
import { toComparable } from '#domain/kernel/text/comparable.ts';
import { parseAddressPatterns } from './address-pattern.ts';
import { compileRegExp } from './regexp-pattern.ts';

export type Matcher = (value: string) => boolean;

/** Compiles patterns that `parseRuleSet` accepted; the value matches when any of them does. Case is ignored. */
export function compilePatterns(patterns: string | readonly string[], kind: 'address' | 'text'): Matcher {
  return kind === 'address' ? compileAddresses(patterns) : compileTexts([patterns].flat());
}

/** Whether a pattern from `parseAddressPatterns` matches exactly one address, ignoring case. */
export const isWholeAddress = (pattern: string): boolean =>
  !/^[./]|[*?]/.test(pattern) && pattern.lastIndexOf('@') > 0;

/**
 * Plain addresses and domains cost one set lookup, even by the thousand. Only patterns with `*`, `?` or slashes are
 * tried in turn.
 */
function compileAddresses(input: string | readonly string[]): Matcher {
  const patterns = parseAddressPatterns(input);
  const [first] = patterns;
  return first !== undefined && patterns.length === 1 ? compileAddress(first) : compileAddressList(patterns);
}

let lowerCaseCache = { original: '', lower: '' };

/** Caches the last result, because one address is tested against many rules in a row. */
function lowerCase(address: string): string {
  if (address !== lowerCaseCache.original)
    lowerCaseCache = { original: address, lower: address.toLowerCase() };
  return lowerCaseCache.lower;
}

/** The fast path for a single pattern. Most conditions have only one, and there may be a thousand conditions. */
function compileAddress(pattern: string): Matcher {
  const regexp = compileRegExp(pattern);
  if (regexp) return regexp;
  if (/[*?]/.test(pattern)) {
    const matches = compileWildcardAddress(pattern);
    return (value) => matches(lowerCase(value));
  }
  if (pattern.lastIndexOf('@') > 0) return (value) => lowerCase(value) === pattern;
  const suffix = pattern.startsWith('.') || pattern.startsWith('@') ? pattern : `@${pattern}`;
  return (value) => lowerCase(value).endsWith(suffix);
}

function compileAddressList(patterns: readonly string[]): Matcher {
  const exact = new Set<string>();
  const domains = new Set<string>();
  const parents = new Set<string>();
  const matchers: Matcher[] = [];
  for (const pattern of patterns) {
    const regexp = compileRegExp(pattern);
    if (regexp) matchers.push(regexp);
    else if (/[*?]/.test(pattern)) matchers.push(compileWildcardAddress(pattern));
    else if (pattern.startsWith('.')) parents.add(pattern);
    else if (pattern.lastIndexOf('@') > 0) exact.add(pattern);
    else domains.add(pattern.slice(pattern.indexOf('@') + 1));
  }
  return (value) => {
    const address = lowerCase(value);
    if (exact.has(address)) return true;
    const domain = getDomain(address);
    return (
      domains.has(domain) || isSubdomainOf(domain, parents) || matchers.some((matches) => matches(address))
    );
  };
}

/** `parents` begin with a dot. */
function isSubdomainOf(domain: string, parents: ReadonlySet<string>): boolean {
  if (parents.size === 0) return false;
  for (let dot = domain.indexOf('.'); dot !== -1; dot = domain.indexOf('.', dot + 1))
    if (parents.has(domain.slice(dot))) return true;
  return false;
}

function compileWildcardAddress(pattern: string): Matcher {
  if (pattern.startsWith('.')) return compileDomain(`*${pattern}`);
  if (!pattern.includes('@')) return compileDomain(pattern);
  return pattern.startsWith('@') ? compileDomain(pattern.slice(1)) : compileWildcard(pattern);
}

/** Matches the whole value. */
function compileTexts(patterns: readonly string[]): Matcher {
  const exact = new Set<string>();
  const matchers: Matcher[] = [];
  for (const pattern of patterns) {
    const regexp = compileTextRegExp(pattern);
    if (regexp) matchers.push(regexp);
    else if (/[*?]/.test(pattern)) matchers.push(compileText(pattern));
    else exact.add(toComparable(pattern));
  }
  const [first] = matchers;
  if (first !== undefined && patterns.length === 1) return first;
  return (value) => exact.has(toComparable(value)) || matchers.some((matches) => matches(value));
}

/** Matches anywhere in the value. */
export function compileSubstrings(patterns: readonly string[]): Matcher {
  const matchers = patterns.map(
    (pattern): Matcher =>
      compileTextRegExp(pattern) ??
      (/[*?]/.test(pattern) ? compileText(`*${pattern}*`) : compileSubstring(pattern)),
  );
  return (value) => matchers.some((matches) => matches(value));
}

/** Matches a literal substring, without wildcards. */
export function compileSubstring(text: string): Matcher {
  const part = toComparable(text);
  return (value) => toComparable(value).includes(part);
}

function compileText(pattern: string): Matcher {
  const matches = compileWildcard(toComparable(pattern));
  return (value) => matches(toComparable(value));
}

/** Also tests the original value, because an expression may look for characters that `toComparable` removes. */
function compileTextRegExp(pattern: string): Matcher | null {
  const matches = compileRegExp(pattern);
  if (!matches) return null;
  return (value) => {
    if (matches(value)) return true;
    const normalised = toComparable(value);
    return normalised !== value.toLowerCase() && matches(normalised);
  };
}

function compileDomain(domain: string): Matcher {
  const matches = compileWildcard(domain);
  return (value) => matches(getDomain(value));
}

const STAR = 0x2a;
const QUESTION = 0x3f;

/**
 * Supports only `*` and `?`. Runs in linear time, because the administrator's pattern is never turned into a regular
 * expression.
 */
function compileWildcard(pattern: string): Matcher {
  if (!/[*?]/.test(pattern)) return (value) => value === pattern;
  // Comparing the literal prefix and suffix is cheap and nearly always decides the match.
  const head = /^[^*?]*/.exec(pattern)?.[0] ?? '';
  const tail = /[^*?]*$/.exec(pattern)?.[0] ?? '';
  return (value) => value.endsWith(tail) && value.startsWith(head) && matchesWildcard(pattern, value);
}

/** On a mismatch, the last `*` takes one more character of the value, and matching resumes after it. */
function matchesWildcard(pattern: string, value: string): boolean {
  let patternIndex = 0;
  let valueIndex = 0;
  let lastStar = -1;
  let resumeAt = 0;
  while (valueIndex < value.length) {
    const code = patternIndex < pattern.length ? pattern.charCodeAt(patternIndex) : -1;
    if (code === STAR) {
      lastStar = patternIndex;
      patternIndex += 1;
      resumeAt = valueIndex;
    } else if (code === QUESTION || code === value.charCodeAt(valueIndex)) {
      patternIndex += 1;
      valueIndex += 1;
    } else if (lastStar >= 0) {
      patternIndex = lastStar + 1;
      resumeAt += 1;
      valueIndex = resumeAt;
    } else return false;
  }
  while (pattern.charCodeAt(patternIndex) === STAR) patternIndex += 1;
  return patternIndex === pattern.length;
}
