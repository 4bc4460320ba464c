/** Wraps a private key for a trusted token, and imports one that another token has wrapped. */
import pkcs11, { type Handle, type Template } from 'pkcs11js';
import { HsmError, type HsmKeyType } from '#node/pki/hsm/port.ts';
import type { WrappedKey } from '#node/pki/keys/port.ts';
import { CKK_EC_EDWARDS, CKK_EC_MONTGOMERY } from './constants.ts';
import { findKey, getPrivateKey, isCurveError, KEY_USES, privateKeyAttributes } from './key-pairs.ts';
import { pkcs11ErrorCode, tryVariants } from './pkcs11-errors.ts';
import type { TokenSession } from './token-session.ts';
import { findTransportKeys, getKeyWrapMechanism } from './transport-keys.ts';
import { isTrusted, withUnwrappingKey, wrapForTrustedToken } from './wrapping-key.ts';

/** Enough for an imported RSA key of 16384 bits. */
export const WRAPPED_BYTES_MAX = 16_384;

/** SoftHSM treats X25519 as an Edwards curve. */
const KEY_TYPES: Readonly<Record<HsmKeyType, readonly number[]>> = {
  rsa: [pkcs11.CKK_RSA],
  ec: [pkcs11.CKK_EC],
  ed25519: [CKK_EC_EDWARDS],
  x25519: [CKK_EC_MONTGOMERY, CKK_EC_EDWARDS],
};

const NOT_WRAPPABLE: readonly number[] = [pkcs11.CKR_KEY_UNEXTRACTABLE, pkcs11.CKR_KEY_NOT_WRAPPABLE];

export const lacksTransportKey = (
  session: TokenSession,
  { recipientKey }: { recipientKey: Uint8Array },
): boolean =>
  isTrusted(session, { publicKey: recipientKey }) && findTransportKeys(session, recipientKey).length === 0;

export function wrapKey(
  session: TokenSession,
  { uri, type, recipientKey }: { uri: string; type: HsmKeyType; recipientKey: Uint8Array },
): WrappedKey {
  const { p11, handle } = session;
  const [transportKey] = findTransportKeys(session, recipientKey);
  if (!transportKey)
    throw new HsmError(
      'not-trusted',
      'the security officer has not trusted that token with private keys: sealgate hsm trust',
    );
  const key = getPrivateKey(session, uri, type === 'rsa' ? 'rsa' : 'curve').handle;
  const mechanism = getKeyWrapMechanism(session);
  try {
    const privateKey = p11.C_WrapKey(handle, mechanism, transportKey, key, Buffer.alloc(WRAPPED_BYTES_MAX));
    return {
      privateKey: Buffer.from(privateKey),
      transportKey: wrapForTrustedToken(session, transportKey, recipientKey),
    };
  } catch (error) {
    if (!NOT_WRAPPABLE.includes(pkcs11ErrorCode(error) ?? -1)) throw error;
    throw new HsmError('wrong-key-type', 'the key cannot leave this token');
  }
}

export function importWrappedKey(
  session: TokenSession,
  { id, type, wrapped }: { id: string; type: HsmKeyType; wrapped: WrappedKey },
): string {
  const existing = findKey(session, { id });
  if (existing !== null) return existing;
  const attributes = privateKeyAttributes(Buffer.from(id), { wrappable: true });
  withUnwrappingKey(session, wrapped.transportKey, (transportKey) =>
    unwrapPrivateKey(session, { type, transportKey, wrapped: wrapped.privateKey, attributes }),
  );
  return findKey(session, { id })!;
}

interface UnwrapRequest {
  readonly type: HsmKeyType;
  readonly transportKey: Handle;
  readonly wrapped: Uint8Array;
  readonly attributes: Template;
}

export function unwrapPrivateKey(
  session: TokenSession,
  { type, transportKey, wrapped, attributes }: UnwrapRequest,
): Handle {
  const mechanism = getKeyWrapMechanism(session);
  return tryVariants(KEY_TYPES[type], isCurveError, (keyType) =>
    session.p11.C_UnwrapKey(session.handle, mechanism, transportKey, Buffer.from(wrapped), [
      ...attributes,
      { type: pkcs11.CKA_KEY_TYPE, value: keyType },
      ...KEY_USES[type],
    ]),
  );
}
