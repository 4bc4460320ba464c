/** Words that the reports of an import share. */
import type { Ability, KeyAbilities } from '#node/formats/crypto/openpgp/key-capabilities.ts';

/** The day in UTC, as all times of the command line are. */
export const formatDate = (ms: number): string => new Date(ms).toISOString().slice(0, 10);

/** What one of our OpenPGP keys is good for, where that is not everything. */
export function ownKeyNote({ sign, encrypt }: KeyAbilities): string {
  if (!sign.can && !encrypt.can) return `It is used only to decrypt messages. ${whyNot('sign', sign)}`;
  if (!sign.can) return `It can decrypt but not sign. ${whyNot('sign', sign)}`;
  if (!encrypt.can)
    return `It can sign, but recipients cannot send encrypted replies. ${whyNot('encrypt', encrypt)}`;
  return '';
}

/** The same for a partner's key, with what to do. */
export function partnerKeyNote({ sign, encrypt }: KeyAbilities): string {
  if (encrypt.can) return '';
  const use = sign.can
    ? 'It is used to verify signatures, but not for encryption.'
    : 'It cannot be used for new mail.';
  return `${use} ${whyNot('encrypt', encrypt)} Ask its owner for a newer one.`;
}

function whyNot(usage: 'sign' | 'encrypt', ability: Ability): string {
  const part = usage === 'sign' ? 'signatures' : 'encryption';
  if (ability.can) return '';
  switch (ability.why) {
    case 'ended':
      return `Its key for ${part} expired on ${formatDate(ability.atMs)}.`;
    case 'weak':
      return `Its key for ${part} uses ${ability.algorithm}, which is no longer used for new mail.`;
    case 'elsewhere':
      return `Its private key for ${part} is not in the file: it is on a smartcard or kept offline.`;
    case 'none':
      return `It has no valid key for ${part}.`;
  }
}

/** Of a CA certificate that looks like a person's: many programs mark each self-signed certificate as a CA. */
export const AUTHORITY_WITH_ADDRESS =
  'It is marked as a CA certificate, so it is not used for encryption. If it belongs to a user, ask for a certificate without the CA flag.';

/** Of an authority of somebody else: to import it is no word for everything that it issues. */
export const UNTRUSTED_AUTHORITY =
  'Certificates from this CA are not trusted until you trust it or a CA above it.';

/** Of a partner's certificate or key that binds nobody by itself. */
export const NO_ADDRESS =
  'It contains no email address, so it is not used yet. Assign it to the addresses or domains that it is for.';
