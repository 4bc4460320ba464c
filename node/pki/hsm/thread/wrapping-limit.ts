/**
 * Tests whether the token can pass a type of private key to trusted tokens, and to no one else. Like key-protection.ts,
 * it checks behaviour, with session keys that disappear with the session.
 */
import pkcs11, { type Handle, type Template } from 'pkcs11js';
import { HsmError, type HsmKeyType } from '#node/pki/hsm/port.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import { generatePair, privateKeyAttributes } from './key-pairs.ts';
import { findSealingLimit, findUnenforcedProtection } from './key-protection.ts';
import { listMissingMechanisms } from './mechanisms.ts';
import { isRefusal, tokenRefuses } from './pkcs11-errors.ts';
import { readAttributes, type TokenSession } from './token-session.ts';
import { getKeyWrapMechanism, testTransportKey } from './transport-keys.ts';
import { unwrapPrivateKey, WRAPPED_BYTES_MAX } from './wrap-key.ts';

const TEST_ID = Buffer.from('sealgate-wrapping-test');

const TEST_KEYS: Readonly<Record<HsmKeyType, { readonly name: string; readonly algorithm: KeyAlgorithm }>> = {
  rsa: { name: 'RSA', algorithm: { type: 'rsa', bits: 2048 } },
  ec: { name: 'NIST curve', algorithm: { type: 'ec', curve: 'P-256' } },
  ed25519: { name: 'Ed25519', algorithm: { type: 'ed25519' } },
  x25519: { name: 'X25519', algorithm: { type: 'x25519' } },
};

/** See `HsmPort.findWrappingLimit`. */
export function findWrappingLimit(session: TokenSession, { type }: { type: HsmKeyType }): string | null {
  const limit = findSecretKeyLimit(session);
  if (limit !== null) return limit;
  const created: Handle[] = [];
  const destroyLater = (object: Handle): Handle => {
    created.push(object);
    return object;
  };
  try {
    testTransportKey(session);
    return testPrivateKeys(session, type, destroyLater);
  } catch (error) {
    if (error instanceof HsmError && error.code === 'not-supported') return error.message;
    if (!isRefusal(error)) throw error;
    return `the token cannot wrap ${TEST_KEYS[type].name} keys (${(error as Error).message})`;
  } finally {
    for (const object of created) session.p11.C_DestroyObject(session.handle, object);
  }
}

/** The transport key is exported in the same way as a sealing key, so the same limits apply. */
function findSecretKeyLimit(session: TokenSession): string | null {
  const missing = listMissingMechanisms(session).find(
    ({ use }) => use === 'seal' || use === 'move-sealing-key',
  );
  if (missing) return `the token lacks ${missing.mechanism}`;
  const restriction = findSealingLimit(session);
  if (restriction) return `the token rejects ${restriction.rejected}`;
  const unenforced = findUnenforcedProtection(session);
  return unenforced && `the token ignores ${unenforced}`;
}

/** Passes each object that it creates through `destroyLater`. */
function testPrivateKeys(
  session: TokenSession,
  type: HsmKeyType,
  destroyLater: (object: Handle) => Handle,
): string | null {
  const { p11, handle } = session;
  const generate = (attributes: Template): Handle => {
    const pair = generatePair(session, TEST_KEYS[type].algorithm, [inSession], attributes);
    destroyLater(pair.publicKey);
    return destroyLater(pair.privateKey);
  };
  const inSession = { type: pkcs11.CKA_TOKEN, value: false };
  const restricted = privateKeyAttributes(TEST_ID, { wrappable: true }).map((attribute) =>
    attribute.type === pkcs11.CKA_TOKEN ? inSession : attribute,
  );
  const unrestricted = restricted.filter((attribute) => attribute.type !== pkcs11.CKA_WRAP_WITH_TRUSTED);
  const generateAesKey = (...attributes: Template): Handle =>
    destroyLater(
      p11.C_GenerateKey(handle, { mechanism: pkcs11.CKM_AES_KEY_GEN }, [
        inSession,
        { type: pkcs11.CKA_VALUE_LEN, value: 32 },
        { type: pkcs11.CKA_WRAP, value: true },
        { type: pkcs11.CKA_UNWRAP, value: true },
        ...attributes,
      ]),
    );
  const untrustedKey = generateAesKey();
  const wrap = (key: Handle, wrappingKey = untrustedKey): Buffer =>
    p11.C_WrapKey(handle, getKeyWrapMechanism(session), wrappingKey, key, Buffer.alloc(WRAPPED_BYTES_MAX));

  // Only the security officer can create a trusted key, so the transfer is tested with a key that needs none.
  const wrapped = wrap(generate(unrestricted));
  const imported = destroyLater(
    unwrapPrivateKey(session, { type, transportKey: untrustedKey, wrapped, attributes: restricted }),
  );
  const secret = type === 'rsa' ? pkcs11.CKA_PRIVATE_EXPONENT : pkcs11.CKA_VALUE;
  const trusted = { type: pkcs11.CKA_TRUSTED, value: true };
  const withoutWrapRestriction = { type: pkcs11.CKA_WRAP_WITH_TRUSTED, value: false };
  for (const key of [imported, generate(restricted)]) {
    if (!tokenRefuses(() => readAttributes(session, key, [secret]))) return 'the token ignores CKA_SENSITIVE';
    if (!tokenRefuses(() => wrap(key, generateAesKey(trusted))))
      return 'the token lets its user create trusted keys';
    // A token may accept these changes and ignore them, so only the wrapping counts.
    tokenRefuses(() => p11.C_SetAttributeValue(handle, key, [withoutWrapRestriction]));
    const attempts = [
      () => wrap(key),
      () => wrap(destroyLater(p11.C_CopyObject(handle, key, [withoutWrapRestriction]))),
    ];
    if (!attempts.every(tokenRefuses)) return 'the token ignores CKA_WRAP_WITH_TRUSTED';
  }
  return null;
}
