/** The types of key that Sealgate stores in tokens, and what a token needs in order to use each. */
import type { KeyObject } from 'node:crypto';
import type { HsmCapability } from './port.ts';

export type HsmKeyType = 'rsa' | 'ec' | 'ed25519' | 'x25519';

const NIST_CURVES: readonly string[] = ['prime256v1', 'secp384r1', 'secp521r1'];

/** Null for a key that cannot be stored in a token. */
export function hsmKeyType({ asymmetricKeyType: type, asymmetricKeyDetails }: KeyObject): HsmKeyType | null {
  if (type === 'ec') return NIST_CURVES.includes(asymmetricKeyDetails?.namedCurve ?? '') ? type : null;
  return type === 'rsa' || type === 'ed25519' || type === 'x25519' ? type : null;
}

type Uses = Readonly<Record<string, HsmCapability | undefined>>;

export const SIGNING_USES: Uses = { rsa: 'rsa-sign', ec: 'ecdsa-sign', ed25519: 'ed25519-sign' };
export const DECRYPTION_USES: Uses = { rsa: 'rsa-decrypt', ec: 'ecdh', x25519: 'ecdh' };
