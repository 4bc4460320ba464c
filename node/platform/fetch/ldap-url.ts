/** LDAP URLs (RFC 4516), as certificates use them for CRLs and issuers (RFC 5280 §4.2.1.13, §4.2.2.1). */
import type { DirectorySearch } from './port.ts';

/** Parses `ldap://host:port/dn?attributes?scope?filter` (RFC 4516 §2). Returns null if it is invalid or names no attribute. */
export function parseLdapUrl(
  text: string,
): Pick<DirectorySearch, 'server' | 'base' | 'scope' | 'filter' | 'attributes'> | null {
  const parts = /^(ldaps?:\/\/[^/?#]+)\/([^?]*)(?:\?([^?]*))?(?:\?([^?]*))?(?:\?([^?]*))?/i.exec(text);
  if (!parts) return null;
  try {
    const [, server = '', base, attributes, scope, filter] = parts.map((part) =>
      decodeURIComponent(part ?? ''),
    );
    const names = (attributes ?? '').split(',').filter((name) => name !== '');
    const condition = filter || 'objectClass=*';
    if (names.length === 0) return null;
    return {
      server: server.toLowerCase(),
      base: base ?? '',
      scope: scope === 'one' || scope === 'sub' ? scope : 'base',
      filter: condition.startsWith('(') ? condition : `(${condition})`,
      attributes: names,
    };
  } catch {
    return null; // Invalid percent-encoding.
  }
}
