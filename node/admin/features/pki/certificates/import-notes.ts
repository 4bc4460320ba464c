/** Texts shared by the import reports. */
import type { Ability, KeyAbilities } from '#node/formats/crypto/openpgp/key-capabilities.ts';

/** The date in UTC, like all times on the command line. */
export const formatDate = (ms: number): string => new Date(ms).toISOString().slice(0, 10);

/** Describes the limitations of one of our OpenPGP keys, if any. */
export function ownKeyNote({ sign, encrypt }: KeyAbilities): string {
  if (!sign.can && !encrypt.can)
    return `It is used only to decrypt messages. ${explainInability('sign', sign)}`;
  if (!sign.can) return `It can decrypt but not sign. ${explainInability('sign', sign)}`;
  if (!encrypt.can)
    return `It can sign, but recipients cannot send encrypted replies. ${explainInability('encrypt', encrypt)}`;
  return '';
}

/** Describes the limitations of an external user's key, and what to do about them. */
export function partnerKeyNote({ sign, encrypt }: KeyAbilities): string {
  if (encrypt.can) return '';
  const use = sign.can
    ? 'It is used to verify signatures, but not for encryption.'
    : 'It cannot be used for new mail.';
  return `${use} ${explainInability('encrypt', encrypt)} Ask its owner for a newer one.`;
}

function explainInability(usage: 'sign' | 'encrypt', ability: Ability): string {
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

/** For a CA certificate that looks like a user's. Many programs mark every self-signed certificate as a CA. */
export const AUTHORITY_WITH_ADDRESS =
  'It is marked as a CA certificate, so it is not used for encryption. If it belongs to a user, ask for a certificate without the CA flag.';

/** For an external CA. Importing it does not make its certificates trusted. */
export const UNTRUSTED_AUTHORITY =
  'Certificates from this CA are not trusted until you trust it or a CA above it.';

/** For an external certificate or key that contains no address. */
export const NO_ADDRESS =
  'It contains no email address, so it is not used yet. Assign it to the addresses or domains that it is for.';
