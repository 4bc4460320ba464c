/**
 * Patterns of addresses as rules hold them: a list as people write it, each in the form that mail addresses have here.
 *
 * An address in a mail is canonical (`address.ts`): domain in lower case as A-labels. A pattern that is written otherwise
 * would never match, and the rule that it stands in would never hold.
 */
import { canonicalDomain, parseMailbox } from '#domain/formats/address/address.ts';
import { writtenAddresses } from '#domain/formats/address/written-addresses.ts';
import { isRegExp, regExpProblem } from './regexp-pattern.ts';

/** `/one/, /two/`: no address holds a comma behind a slash and a slash behind that. */
const BETWEEN_REGEXPS = /(?<=\/)\s*[,;]\s*(?=\/)/;

/** Each pattern of a list in canonical form; regular expressions as they are. */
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

/** Label by label, since a name with `*` or `?` in it is none as a whole. */
function canonicalDomainPattern(domain: string): string {
  const lower = domain.toLowerCase();
  if (/^[\x00-\x7f]*$/.test(lower)) return lower;
  return lower
    .split('.')
    .map((label) => canonicalDomain(label) ?? label)
    .join('.');
}

/** Some address matches a pattern from `addressPatterns`: one is made of it and asked of the strict parser. */
function canMatch(pattern: string): boolean {
  // `%` and `!` are refused in some places only.
  const filled = pattern.replace(/[*?%!]/g, 'a');
  if (filled.startsWith('.')) return parseMailbox(`a@a${filled}`).ok;
  if (filled.startsWith('@')) return parseMailbox(`a${filled}`).ok;
  return parseMailbox(filled.includes('@') ? filled : `a@${filled}`).ok;
}

/** Of a list as it is written: what is no regular expression, and what no address can match. */
export function addressPatternProblems(written: string | readonly string[]): string[] {
  const patterns = addressPatterns(written);
  if (patterns.length === 0) return ['an address or a domain is missing'];
  return patterns.flatMap((pattern) => {
    if (isRegExp(pattern)) return [regExpProblem(pattern) ?? []].flat();
    return canMatch(pattern) ? [] : [`'${pattern}' can never match: ${FORMS}`];
  });
}

const FORMS = 'write jo@example.org, example.org for a whole domain, or .example.org for its subdomains';
