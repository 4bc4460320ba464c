/**
 * The reserved addresses for domain keys, with which a gateway signs and decrypts for a whole mail domain (RFC 3183,
 * "domain signing authority" and "domain confidentiality authority"). No user has them.
 */
const DECRYPTION_LOCAL_PART = 'domain-confidentiality-authority';
const SIGNING_LOCAL_PART = 'domain-signing-authority';

/** The address under which a domain's keys are recorded. `domain` must be canonical. */
export const domainKeysAddress = (domain: string): string => `${DECRYPTION_LOCAL_PART}@${domain}`;

export const domainSignerAddress = (domain: string): string => `${SIGNING_LOCAL_PART}@${domain}`;

/** The domain for one of these reserved addresses, or null for a user's address. `address` must be canonical. */
export function parseDomainKeysAddress(address: string): string | null {
  const atSignIndex = address.lastIndexOf('@');
  const local = address.slice(0, atSignIndex).toLowerCase();
  return local === DECRYPTION_LOCAL_PART || local === SIGNING_LOCAL_PART
    ? address.slice(atSignIndex + 1)
    : null;
}
