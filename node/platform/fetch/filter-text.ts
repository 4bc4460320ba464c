/** Escapes a value for use in an LDAP filter (RFC 4515 §3). */
export const escapeFilterValue = (text: string): string =>
  text.replace(/[*()\\\0]/g, (letter) => `\\${letter.charCodeAt(0).toString(16).padStart(2, '0')}`);
