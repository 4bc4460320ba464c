/**
 * Parses the address patterns of rules from a free-form list into canonical form.
 *
 * Addresses in a message are canonical (`address.ts`), with the domain in lower-case A-labels. A pattern in any other
 * form would never match, so its rule would never apply.
 */
import { canonicalDomain, parseMailbox } from '#domain/formats/address/address.ts';
import { writtenAddresses } from '#domain/formats/address/written-addresses.ts';
import { isRegExp, regExpProblem } from './regexp-pattern.ts';

/** Splits `/one/, /two/`. No address contains a slash, a comma and another slash in sequence. */
const BETWEEN_REGEXPS = /(?<=\/)\s*[,;]\s*(?=\/)/;

/** The canonical form of each pattern in a list. Regular expressions are left unchanged. */
export function addressPatterns(written: string | readonly string[]): string[] {
  return [written].flat().flatMap((text) => {
    const trimmed = text.trim();
    if (isRegExp(trimmed)) return trimmed.split(BETWEEN_REGEXPS);
    return writtenAddresses(text).map(canonicalPattern);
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

/** Whether any address can match a pattern from `addressPatterns`. Builds a sample address and runs the strict parser on it. */
function canMatch(pattern: string): boolean {
  // `%` and `!` are rejected only in some contexts.
  const filled = pattern.replace(/[*?%!]/g, 'a');
  if (filled.startsWith('.')) return parseMailbox(`a@a${filled}`).ok;
  if (filled.startsWith('@')) return parseMailbox(`a${filled}`).ok;
  return parseMailbox(filled.includes('@') ? filled : `a@${filled}`).ok;
}

/** Reports the invalid regular expressions in a list, and the patterns that no address can match. */
export const addressPatternProblems = (written: string | readonly string[]): string[] =>
  addressPatternProblemsAs(written, (pattern) => `'${pattern}' can never match: ${SYNTAX_HINT}`);

/** `unmatchable` describes a pattern that no address can match. */
export function addressPatternProblemsAs<Problem>(
  written: string | readonly string[],
  unmatchable: (pattern: string) => Problem,
): (Problem | string)[] {
  const patterns = addressPatterns(written);
  if (patterns.length === 0) return ['an address or a domain is missing'];
  return patterns.flatMap((pattern): (Problem | string)[] => {
    if (isRegExp(pattern)) return [regExpProblem(pattern) ?? []].flat();
    return canMatch(pattern) ? [] : [unmatchable(pattern)];
  });
}

const SYNTAX_HINT =
  'write jo@example.org, example.org for a whole domain, or .example.org for its subdomains';
