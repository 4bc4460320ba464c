/** Words that the reports of an import share. */
import type { Ability, KeyAbilities } from '#node/formats/crypto/openpgp/key-capabilities.ts';

/** The day in UTC, as all times of the command line are. */
export const formatDate = (ms: number): string => new Date(ms).toISOString().slice(0, 10);

/** What one of our OpenPGP keys is good for, where that is not everything. */
export function ownKeyNote({ sign, encrypt }: KeyAbilities): string {
  if (!sign.can && !encrypt.can)
    return `It only opens mail that was encrypted to it. ${whyNot('sign', sign)}`;
  if (!sign.can) return `It opens mail, and does not sign. ${whyNot('sign', sign)}`;
  if (!encrypt.can) return `It signs; partners cannot answer encrypted. ${whyNot('encrypt', encrypt)}`;
  return '';
}

/** The same for a partner's key, with what to do. */
export function partnerKeyNote({ sign, encrypt }: KeyAbilities): string {
  if (encrypt.can) return '';
  const use = sign.can
    ? 'It checks signatures; no mail is encrypted to it.'
    : 'It cannot be used for new mail.';
  return `${use} ${whyNot('encrypt', encrypt)} Ask the partner for a newer one.`;
}

function whyNot(usage: 'sign' | 'encrypt', ability: Ability): string {
  const part = usage === 'sign' ? 'signatures' : 'encryption';
  if (ability.can) return '';
  switch (ability.why) {
    case 'ended':
      return `Its part for ${part} ended on ${formatDate(ability.atMs)}.`;
    case 'weak':
      return `Its part for ${part} is ${ability.algorithm}, which is not used for new mail any more.`;
    case 'elsewhere':
      return `The secret of its part for ${part} is not in the file: it is on a smartcard, or kept offline.`;
    case 'none':
      return `It has no valid part for ${part}.`;
  }
}

/** Of a CA certificate that looks like a person's: many programs mark each self-signed certificate as a CA. */
export const AUTHORITY_WITH_ADDRESS =
  'It is marked as an authority (CA): no mail is encrypted to it. If it belongs to a person, ask for one without that mark.';

/** Of an authority of somebody else: to import it is no word for everything that it issues. */
export const UNTRUSTED_AUTHORITY =
  'What this authority issues does not count until you trust it, or one above it.';

/** Of a partner's certificate or key that binds nobody by itself. */
export const NO_ADDRESS =
  'It names no mail address, so no mail uses it yet: assign it to the addresses or domains that it is for.';
