/**
 * Parses the address patterns of rules from a free-form list into canonical form.
 *
 * Addresses in a message are canonical (`address.ts`), with the domain in lower-case A-labels. A pattern in any other
 * form would never match, so its rule would never apply.
 */
import { canonicalDomain, parseMailbox } from '#domain/formats/address/address.ts';
import { splitAddressInput } from '#domain/formats/address/address-input.ts';
import { isRegExp, regExpProblem } from './regexp-pattern.ts';

/** Splits `/one/, /two/`. No address contains a slash, a comma and another slash in sequence. */
const BETWEEN_REGEXPS = /(?<=\/)\s*[,;]\s*(?=\/)/;

/** The canonical form of each pattern in a list. Regular expressions are left unchanged. */
export function parseAddressPatterns(input: string | readonly string[]): string[] {
  return [input].flat().flatMap((text) => {
    const trimmed = text.trim();
    if (isRegExp(trimmed)) return trimmed.split(BETWEEN_REGEXPS);
    return splitAddressInput(text).map(canonicalPattern);
  });
}

function canonicalPattern(pattern: string): string {
  const address = parseMailbox(pattern);
  if (address.ok) return address.address.text.toLowerCase();
  const at = pattern.lastIndexOf('@');
  return pattern.slice(0, at + 1).toLowerCase() + canonicalDomainPattern(pattern.slice(at + 1));
}

/** Converts label by label, because a name that contains `*` or `?` is not a valid domain. */
function canonicalDomainPattern(domain: string): string {
  const lower = domain.toLowerCase();
  if (/^[\x00-\x7f]*$/.test(lower)) return lower;
  return lower
    .split('.')
    .map((label) => canonicalDomain(label) ?? label)
    .join('.');
}

/** Whether any address can match a pattern from `parseAddressPatterns`. Builds a sample address and runs the strict parser on it. */
function canMatch(pattern: string): boolean {
  // `%` and `!` are rejected only in some contexts.
  const sample = pattern.replace(/[*?%!]/g, 'a');
  if (sample.startsWith('.')) return parseMailbox(`a@a${sample}`).ok;
  if (sample.startsWith('@')) return parseMailbox(`a${sample}`).ok;
  return parseMailbox(sample.includes('@') ? sample : `a@${sample}`).ok;
}

/** Reports the invalid regular expressions in a list, and the patterns that no address can match. */
export const addressPatternProblems = (input: string | readonly string[]): string[] =>
  checkAddressPatterns(input, (pattern) => `'${pattern}' can never match: ${SYNTAX_HINT}`);

/** `describeUnmatchable` describes a pattern that no address can match. */
export function checkAddressPatterns<Problem>(
  input: string | readonly string[],
  describeUnmatchable: (pattern: string) => Problem,
): (Problem | string)[] {
  const patterns = parseAddressPatterns(input);
  if (patterns.length === 0) return ['an address or a domain is missing'];
  return patterns.flatMap((pattern): (Problem | string)[] => {
    if (isRegExp(pattern)) return [regExpProblem(pattern) ?? []].flat();
    return canMatch(pattern) ? [] : [describeUnmatchable(pattern)];
  });
}

const SYNTAX_HINT =
  'write jo@example.org, example.org for a whole domain, or .example.org for its subdomains';
