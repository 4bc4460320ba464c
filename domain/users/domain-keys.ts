/**
 * The names that the keys of a whole mail domain have: those of a gateway that signs for everybody there, and opens mail for
 * everybody (RFC 3183, "domain signing authority" and "domain confidentiality authority"). No person has them.
 */
const OPENS = 'domain-confidentiality-authority';
const SIGNS = 'domain-signing-authority';

/** Under which the keys are recorded. `domain`: canonical. */
export const domainKeysAddress = (domain: string): string => `${OPENS}@${domain}`;

export const domainSignerAddress = (domain: string): string => `${SIGNS}@${domain}`;

/** The domain that a name of these stands for; null: a person's address. `address`: canonical. */
export function domainOfKeys(address: string): string | null {
  const at = address.lastIndexOf('@');
  const local = address.slice(0, at).toLowerCase();
  return local === OPENS || local === SIGNS ? address.slice(at + 1) : null;
}
