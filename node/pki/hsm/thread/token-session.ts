/**
 * One token session and its caches. Calls block only the calling thread.
 *
 * Objects are found by class, `CKA_ID` and label. Handles are cached for the life of the session, which is reopened if
 * the token drops them (session-thread.ts).
 */
import pkcs11, { type Handle, type PKCS11, type Template } from 'pkcs11js';
import { HsmError, type HsmStatus } from '#node/pki/hsm/port.ts';
import {
  CKS_RO_PUBLIC_SESSION,
  CKS_RO_USER_FUNCTIONS,
  CKS_RW_PUBLIC_SESSION,
  CKS_RW_USER_FUNCTIONS,
} from './constants.ts';
import { pkcs11ErrorCode } from './pkcs11-errors.ts';

export interface TokenSelector {
  readonly module: string;
  /** Its label or its serial number. */
  readonly token: string;
}

export interface TokenDetails extends NonNullable<HsmStatus['token']> {
  /** CKF_… */
  readonly flags: number;
}

/** The token is not currently present. */
export class TokenAbsentError extends Error {}

/** The library cannot be loaded or initialised. */
export class ModuleLoadError extends Error {}

export interface PrivateKey {
  readonly handle: Handle;
  readonly kind: 'rsa' | 'curve';
  /** The modulus of an RSA key, or `CKA_EC_PARAMS` of an elliptic-curve key. */
  readonly publicParameters: Buffer;
}

export interface TokenSession {
  readonly p11: PKCS11;
  readonly handle: Handle;
  readonly slot: Handle;
  readonly token: TokenDetails;
  /** Handles, keyed by search template. */
  readonly handleCache: Map<string, Handle>;
  /** Keyed by URI. */
  readonly privateKeys: Map<string, PrivateKey>;
  /** The flags of the mechanisms queried so far. */
  readonly mechanisms: Map<number, number>;
}

const OBJECTS_MAX = 1000;

/** Loads the module into this process unless it is already loaded. Threads share it. */
export function loadModule(path: string): PKCS11 {
  const p11 = new pkcs11.PKCS11();
  try {
    p11.load(path);
  } catch (error) {
    throw new ModuleLoadError(
      `hsm.module cannot be loaded as a PKCS#11 library (${(error as Error).message})`,
    );
  }
  return p11;
}

export function openSession(p11: PKCS11, selector: TokenSelector): TokenSession {
  const { slot, token } = findToken(p11, selector);
  const handle = openSlotSession(p11, slot);
  return { p11, handle, slot, token, handleCache: new Map(), privateKeys: new Map(), mechanisms: new Map() };
}

/** A token that is write-protected still signs and decrypts. */
function openSlotSession(p11: PKCS11, slot: Handle): Handle {
  try {
    return p11.C_OpenSession(slot, pkcs11.CKF_SERIAL_SESSION | pkcs11.CKF_RW_SESSION);
  } catch (error) {
    if (pkcs11ErrorCode(error) !== pkcs11.CKR_TOKEN_WRITE_PROTECTED) throw error;
    return p11.C_OpenSession(slot, pkcs11.CKF_SERIAL_SESSION);
  }
}

function initialize(p11: PKCS11): void {
  try {
    p11.C_Initialize({ flags: pkcs11.CKF_OS_LOCKING_OK }); // Several threads use it.
  } catch (error) {
    if (pkcs11ErrorCode(error) === pkcs11.CKR_ARGUMENTS_BAD)
      throw new ModuleLoadError(
        'the library does not start (CKR_ARGUMENTS_BAD): its configuration is missing, or it requires initialisation parameters (as NSS does), which Sealgate does not pass',
      );
    if (pkcs11ErrorCode(error) !== pkcs11.CKR_CRYPTOKI_ALREADY_INITIALIZED) throw error;
  }
}

/** `ü` may be composed or decomposed, depending on how it was typed. */
const normalise = (text: string): string => text.normalize('NFC');

/** The initialised tokens. */
export function listTokens(p11: PKCS11): { slot: Handle; token: TokenDetails }[] {
  initialize(p11);
  return p11.C_GetSlotList(true).flatMap((slot) => {
    const token = readTokenDetails(p11, slot);
    return token === null ? [] : [{ slot, token }];
  });
}

function findToken(p11: PKCS11, { token }: TokenSelector): { slot: Handle; token: TokenDetails } {
  const requested = normalise(token.trimEnd());
  const tokens = listTokens(p11);
  const matches = tokens.filter(({ token }) => [token.label, token.serial].includes(requested));
  const [first, second] = matches;
  if (!first) {
    const labels = tokens.map(({ token }) => `"${token.label}"`).join(', ') || 'none';
    throw new TokenAbsentError(
      `the module has no token with the label or serial number "${requested}"; it has ${labels}`,
    );
  }
  if (second) {
    const serials = matches.map(({ token }) => token.serial).join(', ');
    throw new TokenAbsentError(
      `two tokens are called "${requested}": select one by its serial number (${serials})`,
    );
  }
  return first;
}

/** Returns null for a token that is uninitialised or has just disappeared. */
function readTokenDetails(p11: PKCS11, slot: Handle): TokenDetails | null {
  try {
    const info = p11.C_GetTokenInfo(slot);
    if ((info.flags & pkcs11.CKF_TOKEN_INITIALIZED) === 0) return null;
    const text = (padded: string): string => normalise(padded.replace(/[\0 ]+$/, ''));
    return {
      label: text(info.label),
      serial: text(info.serialNumber),
      manufacturer: text(info.manufacturerID),
      model: text(info.model),
      firmware: `${info.firmwareVersion.major}.${info.firmwareVersion.minor}`,
      flags: info.flags,
    };
  } catch (error) {
    if (pkcs11ErrorCode(error) === null) throw error;
    return null;
  }
}

const PUBLIC_STATES: readonly number[] = [CKS_RO_PUBLIC_SESSION, CKS_RW_PUBLIC_SESSION];
const LOGGED_IN_STATES = [CKS_RO_USER_FUNCTIONS, CKS_RW_USER_FUNCTIONS];

export const isLoggedIn = ({ p11, handle }: TokenSession): boolean =>
  LOGGED_IN_STATES.includes(p11.C_GetSessionInfo(handle).state);

/** Not the opposite of `isLoggedIn`: the security officer is neither. */
export const isPublicSession = ({ p11, handle }: TokenSession): boolean =>
  PUBLIC_STATES.includes(p11.C_GetSessionInfo(handle).state);

/** The session is not logged in, so private objects are hidden and the token appears empty. */
export class NotLoggedInError extends Error {}

export function findObjects(session: TokenSession, template: Template): Handle[] {
  const { p11, handle } = session;
  const wasPublic = isPublicSession(session); // Another thread may log in during the search.
  p11.C_FindObjectsInit(handle, template);
  let found: Handle[];
  try {
    found = p11.C_FindObjects(handle, OBJECTS_MAX);
  } finally {
    p11.C_FindObjectsFinal(handle);
  }
  if (found.length > 0) return found;
  // If its folder goes missing, SoftHSM silently finds nothing until the module is reloaded, even after the folder
  // returns.
  if (readTokenDetails(p11, session.slot) === null) throw new TokenAbsentError('the token is not responding');
  if (wasPublic || isPublicSession(session)) throw new NotLoggedInError();
  return found;
}

/** Returns the first match. `label` names the object in the `no-such-key` error. */
export function findObject(session: TokenSession, template: Template, label: string): Handle {
  const key = template
    .map(({ type, value }) => `${type}=${Buffer.from(String(value)).toString('hex')}`)
    .join();
  const cached = session.handleCache.get(key);
  if (cached) return cached;
  const [object] = findObjects(session, template);
  if (!object) throw new HsmError('no-such-key', `the token has no ${label}`);
  session.handleCache.set(key, object);
  return object;
}

export function readAttributes(
  { p11, handle }: TokenSession,
  object: Handle,
  types: readonly number[],
): Buffer[] {
  const template = types.map((type) => ({ type }));
  return p11.C_GetAttributeValue(handle, object, template).map(({ value }) => value);
}
