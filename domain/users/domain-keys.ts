/**
 * The reserved addresses for domain keys, with which a gateway signs and decrypts for a whole mail domain (RFC 3183,
 * "domain signing authority" and "domain confidentiality authority"). No user has them.
 */
const OPENS = 'domain-confidentiality-authority';
const SIGNS = 'domain-signing-authority';

/** The address under which a domain's keys are recorded. `domain` must be canonical. */
export const domainKeysAddress = (domain: string): string => `${OPENS}@${domain}`;

export const domainSignerAddress = (domain: string): string => `${SIGNS}@${domain}`;

/** The domain for one of these reserved addresses, or null for a user's address. `address` must be canonical. */
export function domainOfKeys(address: string): string | null {
  const at = address.lastIndexOf('@');
  const local = address.slice(0, at).toLowerCase();
  return local === OPENS || local === SIGNS ? address.slice(at + 1) : null;
}
