/**
 * Transport keys: the AES keys with which a token wraps private keys for another token (docs/development/adr/0013).
 *
 * A private key is too long for RSA-OAEP, and `CKA_WRAP_WITH_TRUSTED` lets it leave only under a key that the security
 * officer has marked as trusted. The officer therefore generates one trusted AES key for each trusted recipient. It wraps
 * and does nothing else, and itself leaves the token only under a trusted key.
 */
import pkcs11, { type Handle, type Mechanism, type Template } from 'pkcs11js';
import { HsmError } from '#node/pki/hsm/port.ts';
import { CKM_AES_KEY_WRAP_KWP, CKM_AES_KEY_WRAP_PAD } from './constants.ts';
import { supportsMechanism } from './mechanisms.ts';
import { isRefusal, tokenRefuses, tryVariants } from './pkcs11-errors.ts';
import { thumbprint } from './public-key.ts';
import { findObjects, readAttributes, type TokenSession } from './token-session.ts';

const KEY_BYTES = 32;
const AES_BLOCK_BYTES = 16;
const CK_ULONG_BYTES = 8;

const identity = (recipientKey: Uint8Array): Template => [
  { type: pkcs11.CKA_CLASS, value: pkcs11.CKO_SECRET_KEY },
  { type: pkcs11.CKA_LABEL, value: 'Sealgate transport key' },
  { type: pkcs11.CKA_ID, value: thumbprint(recipientKey) },
  { type: pkcs11.CKA_TRUSTED, value: true },
];

export const findTransportKeys = (session: TokenSession, recipientKey: Uint8Array): Handle[] =>
  findObjects(session, identity(recipientKey));

/** AES key wrap with padding (RFC 5649), which most modules implement under the older of these names. */
export function getKeyWrapMechanism(session: TokenSession): Mechanism {
  const mechanism = [CKM_AES_KEY_WRAP_KWP, CKM_AES_KEY_WRAP_PAD].find((candidate) =>
    supportsMechanism(session, { mechanism: candidate, flag: pkcs11.CKF_WRAP }),
  );
  if (mechanism === undefined) throw new HsmError('not-supported', 'the token lacks CKM_AES_KEY_WRAP_KWP');
  return { mechanism };
}

/** Needs the security officer's login. Throws, and leaves nothing behind, unless the token enforces the key's restrictions. */
export function generateTransportKey(session: TokenSession, recipientKey: Uint8Array): void {
  generateRestrictedKey(session, [...identity(recipientKey), { type: pkcs11.CKA_TOKEN, value: true }]);
}

/** Throws like `generateTransportKey`, but needs only the user's login. */
export function testTransportKey(session: TokenSession): void {
  const key = generateRestrictedKey(session, [{ type: pkcs11.CKA_TOKEN, value: false }]);
  session.p11.C_DestroyObject(session.handle, key);
}

function generateRestrictedKey(session: TokenSession, attributes: Template): Handle {
  const { p11, handle } = session;
  // With a stream mode, wrapping a known key would reveal the keystream that protects another.
  const allowedMechanisms = Buffer.alloc(CK_ULONG_BYTES);
  allowedMechanisms.writeUInt32LE(getKeyWrapMechanism(session).mechanism);
  const forbidden = [
    pkcs11.CKA_UNWRAP,
    pkcs11.CKA_ENCRYPT,
    pkcs11.CKA_DECRYPT,
    pkcs11.CKA_SIGN,
    pkcs11.CKA_VERIFY,
    pkcs11.CKA_DERIVE,
    pkcs11.CKA_MODIFIABLE,
    pkcs11.CKA_COPYABLE,
  ];
  const key = p11.C_GenerateKey(handle, { mechanism: pkcs11.CKM_AES_KEY_GEN }, [
    ...attributes,
    { type: pkcs11.CKA_VALUE_LEN, value: KEY_BYTES },
    { type: pkcs11.CKA_PRIVATE, value: false }, // The security officer has no access to private objects.
    { type: pkcs11.CKA_SENSITIVE, value: true },
    { type: pkcs11.CKA_EXTRACTABLE, value: true },
    { type: pkcs11.CKA_WRAP_WITH_TRUSTED, value: true },
    { type: pkcs11.CKA_WRAP, value: true },
    { type: pkcs11.CKA_ALLOWED_MECHANISMS, value: allowedMechanisms },
    ...forbidden.map((type) => ({ type, value: false })),
  ]);
  try {
    assertRestricted(session, key);
    return key;
  } catch (error) {
    p11.C_DestroyObject(handle, key);
    throw error;
  }
}

/** Whoever could read this key, or make it unwrap, could obtain every key that it may wrap. */
function assertRestricted(session: TokenSession, key: Handle): void {
  const { p11, handle } = session;
  const unwraps = { type: pkcs11.CKA_UNWRAP, value: true };
  const attempts = {
    CKA_SENSITIVE: () => readAttributes(session, key, [pkcs11.CKA_VALUE]),
    CKA_MODIFIABLE: () => p11.C_SetAttributeValue(handle, key, [unwraps]),
    CKA_COPYABLE: () => p11.C_DestroyObject(handle, p11.C_CopyObject(handle, key, [])),
    CKA_ALLOWED_MECHANISMS: () => wrapWithOtherMechanism(session, key),
  };
  for (const [attribute, attempt] of Object.entries(attempts))
    if (!tokenRefuses(attempt)) throw new HsmError('not-supported', `the token ignores ${attribute}`);
}

/** Throws unless one of the common mechanisms works. */
function wrapWithOtherMechanism({ p11, handle }: TokenSession, key: Handle): void {
  const known = p11.C_GenerateKey(handle, { mechanism: pkcs11.CKM_AES_KEY_GEN }, [
    { type: pkcs11.CKA_TOKEN, value: false },
    { type: pkcs11.CKA_PRIVATE, value: false },
    { type: pkcs11.CKA_VALUE_LEN, value: KEY_BYTES },
    { type: pkcs11.CKA_EXTRACTABLE, value: true },
  ]);
  const iv = Buffer.alloc(AES_BLOCK_BYTES);
  const mechanisms = [
    { mechanism: pkcs11.CKM_AES_KEY_WRAP },
    { mechanism: pkcs11.CKM_AES_ECB },
    { mechanism: pkcs11.CKM_AES_CBC_PAD, parameter: iv },
    { mechanism: pkcs11.CKM_AES_OFB, parameter: iv },
  ];
  try {
    tryVariants(mechanisms, isRefusal, (mechanism) =>
      p11.C_WrapKey(handle, mechanism, key, known, Buffer.alloc(1024)),
    );
  } finally {
    p11.C_DestroyObject(handle, known);
  }
}
