/**
 * The security officer's operations: storing another gateway's wrapping key on the token as trusted (CKA_TRUSTED),
 * together with a transport key for that gateway, and removing both.
 *
 * The token allows no other user to do this. It runs in the CLI process, because the gateway must never hold the security
 * officer's PIN, and a process can log in as only one kind of user at a time.
 */
import pkcs11 from 'pkcs11js';
import { keyFingerprint } from '#node/pki/hsm/key-fingerprint.ts';
import { HsmError } from '#node/pki/hsm/port.ts';
import { isRefusal, pkcs11ErrorCode } from './pkcs11-errors.ts';
import { readPublicKey, rsaComponents, thumbprint } from './public-key.ts';
import { syncSoftHsm } from './softhsm-files.ts';
import {
  loadModule,
  ModuleLoadError,
  openSession,
  TokenAbsentError,
  type TokenSelector,
  type TokenSession,
} from './token-session.ts';
import { findTransportKeys, generateTransportKey } from './transport-keys.ts';
import { isTrusted, listTrustedObjects } from './wrapping-key.ts';

const LABEL = 'Sealgate trusted key';

export interface TrustResult {
  /** False if nothing had to be added. */
  readonly isNew: boolean;
  /** Why the token cannot wrap private keys for the recipient, or null. It can still pass on the cluster key. */
  readonly wrappingLimit: string | null;
}

/** Throws `unavailable` for a wrong PIN, which is tried only once. */
export function trustKey(selector: TokenSelector, soPin: string, spki: Uint8Array): TrustResult {
  const components = rsaComponents(spki);
  return asSecurityOfficer(selector, soPin, (session) => {
    const isNew = !isTrusted(session, { publicKey: spki });
    if (isNew) storeTrustedKey(session, thumbprint(spki), components);
    if (findTransportKeys(session, spki).length > 0) return { isNew, wrappingLimit: null };
    try {
      generateTransportKey(session, spki);
      return { isNew: true, wrappingLimit: null };
    } catch (error) {
      if (error instanceof HsmError) return { isNew, wrappingLimit: error.message };
      if (!isRefusal(error)) throw error;
      return { isNew, wrappingLimit: `the token rejects the transport key (${(error as Error).message})` };
    }
  });
}

function storeTrustedKey(
  { p11, handle }: TokenSession,
  id: Buffer,
  { modulus, exponent }: ReturnType<typeof rsaComponents>,
): void {
  p11.C_CreateObject(handle, [
    { type: pkcs11.CKA_CLASS, value: pkcs11.CKO_PUBLIC_KEY },
    { type: pkcs11.CKA_ID, value: id },
    { type: pkcs11.CKA_TRUSTED, value: true },
    { type: pkcs11.CKA_KEY_TYPE, value: pkcs11.CKK_RSA },
    { type: pkcs11.CKA_LABEL, value: LABEL },
    { type: pkcs11.CKA_TOKEN, value: true },
    { type: pkcs11.CKA_PRIVATE, value: false },
    { type: pkcs11.CKA_WRAP, value: true },
    { type: pkcs11.CKA_ENCRYPT, value: false },
    { type: pkcs11.CKA_VERIFY, value: false },
    { type: pkcs11.CKA_MODULUS, value: modulus },
    { type: pkcs11.CKA_PUBLIC_EXPONENT, value: exponent },
  ]);
}

/** `sha256` is in the format of `keyFingerprint`. Returns false if the key was not trusted. Throws like `trustKey`. */
export function distrustKey(selector: TokenSelector, soPin: string, sha256: string): boolean {
  return asSecurityOfficer(selector, soPin, (session) => {
    const matches = listTrustedObjects(session).filter(
      (item) => keyFingerprint(readPublicKey(session, item)) === sha256,
    );
    // The recipient may know its transport key, so that goes first.
    const transportKeys = matches.flatMap((item) => findTransportKeys(session, readPublicKey(session, item)));
    for (const object of new Set([...transportKeys, ...matches]))
      session.p11.C_DestroyObject(session.handle, object);
    return matches.length > 0;
  });
}

function asSecurityOfficer<T>(
  selector: TokenSelector,
  soPin: string,
  action: (session: TokenSession) => T,
): T {
  try {
    const session = openSession(loadModule(selector.module), selector);
    const { p11, handle } = session;
    p11.C_Login(handle, pkcs11.CKU_SO, soPin);
    try {
      return action(session);
    } finally {
      p11.C_Logout(handle);
      p11.C_Finalize();
      syncSoftHsm(session.token);
    }
  } catch (error) {
    if (error instanceof TokenAbsentError || error instanceof ModuleLoadError)
      throw new HsmError('unavailable', error.message);
    const rv = pkcs11ErrorCode(error);
    if (rv === null) throw error;
    const isPinError = [pkcs11.CKR_PIN_INCORRECT, pkcs11.CKR_PIN_LOCKED, pkcs11.CKR_PIN_LEN_RANGE].includes(
      rv,
    );
    const { message } = error as Error;
    if (!isPinError) throw new HsmError('unavailable', `the token rejected the operation: ${message}`);
    throw new HsmError(
      'unavailable',
      `the token rejected the security officer PIN (${message}). A few failures can lock or erase it.`,
    );
  }
}
