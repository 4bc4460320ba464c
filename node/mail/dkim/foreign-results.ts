/**
 * Fields of strangers that claim to be results of this gateway (RFC 8601 §5): the own mail server would believe them.
 */

import { fieldsNamed, type Header, type HeaderField } from '#domain/formats/mime/header.ts';
import { type CheckResults, parseAuthResult } from '#domain/policy/mail-authentication.ts';

export const forgedResults = (header: Header, hostname: string): HeaderField[] =>
  fieldsNamed(header, 'authentication-results').filter(({ value }) => claims(value, hostname));

/**
 * What a mail says that this gateway has found out. For the dry run alone, where a mail that was saved, or is only stated, is
 * decided as it was: of a mail that comes in, nothing of it is believed. Null: nothing.
 */
export function writtenResults(header: Header, hostname: string): CheckResults | null {
  const [field] = forgedResults(header, hostname);
  if (!field) return null;
  const words = (method: string): string[] =>
    [...field.value.matchAll(new RegExp(`;\\s*${method}=([a-z]+)`, 'g'))].map(([, word = '']) => word);
  const first = (method: string) => parseAuthResult(words(method)[0] ?? 'none');
  const dkim = words('dkim').includes('pass') ? 'pass' : first('dkim');
  return { spf: first('spf'), dkim, dmarc: first('dmarc'), arc: first('arc') };
}

/** The name stands first, perhaps behind comments and in quotation marks (§2.2). What cannot be read is read as the worst. */
function claims(value: string, hostname: string): boolean {
  const text = withoutComments(value);
  if (text === null) return value.toLowerCase().includes(hostname.toLowerCase());
  const quoted = /^\s*"((?:[^"\\]|\\.)*)"/.exec(text)?.[1]?.replace(/\\(.)/g, '$1');
  const name = quoted ?? /^[^\s;]*/.exec(text.trimStart())?.[0] ?? '';
  return name.trim().toLowerCase().replace(/\.$/, '') === hostname.toLowerCase();
}

/** Null: one is never closed. */
function withoutComments(value: string): string | null {
  let out = '';
  let depth = 0;
  let isQuoted = false;
  for (let at = 0; at < value.length; at += 1) {
    const character = value[at] ?? '';
    if (character === '\\') {
      if (depth === 0) out += value.slice(at, at + 2);
      at += 1;
    } else if (isQuoted || (character === '"' && depth === 0)) {
      if (character === '"') isQuoted = !isQuoted;
      out += character;
    } else if (character === '(') depth += 1;
    else if (character === ')' && depth > 0) depth -= 1;
    else if (depth === 0) out += character;
  }
  return depth > 0 || isQuoted ? null : out;
}
