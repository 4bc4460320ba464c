/**
 * Distinguished names (RFC 4514). The directory is one flat tree that appears under any requested base, so a partner
 * with a different search base finds the same users.
 */

/** The base used if the client gives none. */
export const SUFFIX = 'o=keys';

export interface Rdn {
  /** Lower case. */
  readonly type: string;
  readonly value: string;
  /** The rest of the name. */
  readonly parent: string;
}

/** Null for the root. */
export function parseFirstRdn(name: string): Rdn | null {
  const [match, type = '', raw = ''] = /^\s*([\w.-]+)\s*=\s*((?:\\.|[^\\,])*)/su.exec(name) ?? [];
  if (match === undefined) return null;
  const parent = name.slice(match.length).replace(/^,\s*/, '');
  return { type: type.toLowerCase(), value: unescapeValue(raw.trim()), parent };
}

/** §3: an escaped character, or the hexadecimal digits of an octet of UTF-8. */
const unescapeValue = (raw: string): string =>
  raw.replace(/(?:\\[0-9a-f]{2})+|\\(.)/gisu, (match, character: string | undefined) =>
    character === undefined ? Buffer.from(match.replaceAll('\\', ''), 'hex').toString('utf8') : character,
  );

export const childDn = (type: string, value: string, parent: string): string =>
  `${type}=${value.replace(/^[ #]|[ ]$|[\\,+"<>;=]/g, '\\$&')},${parent === '' ? SUFFIX : parent}`;
