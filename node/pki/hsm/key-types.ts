/** The types of key that Sealgate stores in tokens, and what a token needs in order to use each. */
import type { KeyObject } from 'node:crypto';
import { HSM_KEY_TYPES, type HsmCapability, type HsmKeyType } from './port.ts';

const NIST_CURVES: readonly string[] = ['prime256v1', 'secp384r1', 'secp521r1'];

/** Null for a key that cannot be stored in a token. */
export function hsmKeyType({ asymmetricKeyType: type, asymmetricKeyDetails }: KeyObject): HsmKeyType | null {
  if (type === 'ec') return NIST_CURVES.includes(asymmetricKeyDetails?.namedCurve ?? '') ? type : null;
  return toHsmKeyType(type);
}

export const toHsmKeyType = (type: string | undefined): HsmKeyType | null =>
  HSM_KEY_TYPES.find((known) => known === type) ?? null;

type Uses = Readonly<Record<string, HsmCapability | undefined>>;

export const SIGNING_USES: Uses = { rsa: 'rsa-sign', ec: 'ecdsa-sign', ed25519: 'ed25519-sign' };
export const DECRYPTION_USES: Uses = { rsa: 'rsa-decrypt', ec: 'ecdh', x25519: 'ecdh' };
