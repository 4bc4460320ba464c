/** Escapes a value for use in an LDAP filter (RFC 4515 §3). */
export const escapeFilterValue = (text: string): string =>
  text.replace(/[*()\\\0]/g, (character) => `\\${character.charCodeAt(0).toString(16).padStart(2, '0')}`);
