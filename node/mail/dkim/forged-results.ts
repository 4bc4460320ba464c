/** Detects forged Authentication-Results fields that name this gateway (RFC 8601 §5). The internal mail server would trust them. */

import { fieldsNamed, type Header, type HeaderField } from '#domain/formats/mime/header.ts';
import { type CheckResults, parseAuthResult } from '#domain/policy/mail-authentication.ts';

export const findForgedResults = (header: Header, hostname: string): HeaderField[] =>
  fieldsNamed(header, 'authentication-results').filter(({ value }) => hasAuthservId(value, hostname));

/**
 * Reads the results that a message attributes to this gateway, or returns null. Only the dry run uses this, to evaluate
 * a saved or hypothetical message. It is never trusted for live mail.
 */
export function readClaimedResults(header: Header, hostname: string): CheckResults | null {
  const [field] = findForgedResults(header, hostname);
  if (!field) return null;
  const methodResults = (method: string): string[] =>
    [...field.value.matchAll(new RegExp(`;\\s*${method}=([a-z]+)`, 'g'))].map(([, result = '']) => result);
  const firstResult = (method: string) => parseAuthResult(methodResults(method)[0] ?? 'none');
  const dkim = methodResults('dkim').includes('pass') ? 'pass' : firstResult('dkim');
  return { spf: firstResult('spf'), dkim, dmarc: firstResult('dmarc'), arc: firstResult('arc') };
}

/**
 * The authserv-id comes first, possibly quoted or after comments (§2.2). An unparsable field counts if it mentions the
 * host name anywhere.
 */
function hasAuthservId(value: string, hostname: string): boolean {
  const text = withoutComments(value);
  if (text === null) return value.toLowerCase().includes(hostname.toLowerCase());
  const quoted = /^\s*"((?:[^"\\]|\\.)*)"/.exec(text)?.[1]?.replace(/\\(.)/g, '$1');
  const name = quoted ?? /^[^\s;]*/.exec(text.trimStart())?.[0] ?? '';
  return name.trim().toLowerCase().replace(/\.$/, '') === hostname.toLowerCase();
}

/** Returns null if a comment or quoted string is unterminated. */
function withoutComments(value: string): string | null {
  let out = '';
  let depth = 0;
  let isQuoted = false;
  for (let i = 0; i < value.length; i += 1) {
    const character = value[i] ?? '';
    if (character === '\\') {
      if (depth === 0) out += value.slice(i, i + 2);
      i += 1;
    } else if (isQuoted || (character === '"' && depth === 0)) {
      if (character === '"') isQuoted = !isQuoted;
      out += character;
    } else if (character === '(') depth += 1;
    else if (character === ')' && depth > 0) depth -= 1;
    else if (depth === 0) out += character;
  }
  return depth > 0 || isQuoted ? null : out;
}
