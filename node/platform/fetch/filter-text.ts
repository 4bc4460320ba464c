/** A text as a value in a filter of LDAP: what it may not hold as it is (RFC 4515 §3). */
export const filterText = (text: string): string =>
  text.replace(/[*()\\\0]/g, (letter) => `\\${letter.charCodeAt(0).toString(16).padStart(2, '0')}`);
