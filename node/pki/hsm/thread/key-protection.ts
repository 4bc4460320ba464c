/**
 * Tests that the token protects sealing keys: they can be neither read nor wrapped with an untrusted key.
 *
 * The test checks behaviour, not reported attributes. A token that supports neither trust nor wrapping also passes.
 */
import pkcs11, { type Handle, type Template } from 'pkcs11js';
import type { ProtectionAttribute, SealingRestriction } from '#node/pki/hsm/port.ts';
import { isTemplateError, pkcs11ErrorCode, tokenRefuses } from './pkcs11-errors.ts';
import {
  type Protection,
  SHAREABLE,
  sealingKeyTemplate,
  toAttributes,
  UNEXTRACTABLE,
  withProtection,
} from './sealing-keys.ts';
import { findObject, readAttributes, type TokenSession } from './token-session.ts';
import { OAEP, wrappingKey, wrappingKeyTemplate } from './wrapping-key.ts';

const TEST_KEY_BYTES = 32;
const WRAPPED_BYTES_MAX = 1024; // Enough for a test key under any wrapping key.

const LEAK_MESSAGES: Readonly<Record<ProtectionAttribute, string>> = {
  CKA_SENSITIVE: 'the token reveals the key in plaintext',
  CKA_WRAP_WITH_TRUSTED: 'the token wraps the key for any other key, trusted or not',
};

/** Returns null if the key is protected, otherwise a description of the leak. */
export function checkKeyProtection(session: TokenSession, { id }: { id: string }): string | null {
  const unenforced = findUnenforcedAttribute(
    session,
    findObject(session, sealingKeyTemplate(id), `sealing key ${id}`),
  );
  return unenforced && LEAK_MESSAGES[unenforced];
}

/** See `HsmPort.findUnenforcedProtection`. */
export function findUnenforcedProtection(session: TokenSession): ProtectionAttribute | null {
  const key = withProtection((attributes) => generateTestKey(session, attributes));
  try {
    return findUnenforcedAttribute(session, key);
  } finally {
    session.p11.C_DestroyObject(session.handle, key);
  }
}

/** See `HsmPort.findSealingLimit`. */
export function findSealingLimit(session: TokenSession): SealingRestriction | null {
  const tryProtection = (protection: Protection): string | null => {
    try {
      session.p11.C_DestroyObject(session.handle, generateTestKey(session, toAttributes(protection)));
      return null;
    } catch (error) {
      if (!isTemplateError(error)) throw error;
      return (error as Error).message;
    }
  };
  if (tryProtection(SHAREABLE) === null) return null;
  const error = tryProtection(UNEXTRACTABLE);
  if (error === null) return { operation: 'share', rejected: 'CKA_WRAP_WITH_TRUSTED' };
  const without = (name: string): Protection =>
    Object.fromEntries(Object.entries(UNEXTRACTABLE).filter(([other]) => other !== name));
  const attribute = Object.keys(UNEXTRACTABLE).find((name) => tryProtection(without(name)) === null);
  return { operation: 'seal', rejected: attribute ?? `the attributes of a sealing key (${error})` };
}

/** Uses a session key if the token supports them, so that nothing is written and a crash leaves nothing behind. */
function generateTestKey({ p11, handle }: TokenSession, attributes: Template): Handle {
  const generate = ({ isStored }: { isStored: boolean }): Handle =>
    p11.C_GenerateKey(handle, { mechanism: pkcs11.CKM_AES_KEY_GEN }, [
      { type: pkcs11.CKA_CLASS, value: pkcs11.CKO_SECRET_KEY },
      { type: pkcs11.CKA_LABEL, value: 'Sealgate trial key' },
      { type: pkcs11.CKA_TOKEN, value: isStored },
      { type: pkcs11.CKA_VALUE_LEN, value: TEST_KEY_BYTES },
      ...attributes,
    ]);
  try {
    return generate({ isStored: false });
  } catch (error) {
    if (pkcs11ErrorCode(error) === null) throw error;
    return generate({ isStored: true });
  }
}

function findUnenforcedAttribute(session: TokenSession, key: Handle): ProtectionAttribute | null {
  const { p11, handle } = session;
  wrappingKey(session); // Generated locally, and not marked as trusted.
  const untrusted = findObject(session, wrappingKeyTemplate(pkcs11.CKO_PUBLIC_KEY), 'wrapping key');
  if (!tokenRefuses(() => readAttributes(session, key, [pkcs11.CKA_VALUE]))) return 'CKA_SENSITIVE';
  const variants = [
    () => wrapWithNewKey(session, key),
    () => p11.C_WrapKey(handle, OAEP, untrusted, key, Buffer.alloc(WRAPPED_BYTES_MAX)),
    () =>
      p11.C_WrapKey(
        handle,
        { mechanism: pkcs11.CKM_RSA_PKCS },
        untrusted,
        key,
        Buffer.alloc(WRAPPED_BYTES_MAX),
      ),
  ];
  if (!variants.every(tokenRefuses)) return 'CKA_WRAP_WITH_TRUSTED';
  // A token that has disappeared would also refuse everything. This throws in that case.
  for (const object of [key, untrusted]) readAttributes(session, object, [pkcs11.CKA_LABEL]);
  return null;
}

/** Tries to wrap with an AES key, which anyone who has the PIN could create and know. */
function wrapWithNewKey({ p11, handle }: TokenSession, key: Handle): void {
  const other = p11.C_GenerateKey(handle, { mechanism: pkcs11.CKM_AES_KEY_GEN }, [
    { type: pkcs11.CKA_TOKEN, value: false },
    { type: pkcs11.CKA_VALUE_LEN, value: TEST_KEY_BYTES },
    { type: pkcs11.CKA_WRAP, value: true },
  ]);
  try {
    p11.C_WrapKey(
      handle,
      { mechanism: pkcs11.CKM_AES_KEY_WRAP },
      other,
      key,
      Buffer.alloc(WRAPPED_BYTES_MAX),
    );
  } finally {
    p11.C_DestroyObject(handle, other);
  }
}
