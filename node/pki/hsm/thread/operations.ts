/** The operations that a thread can perform on its session. */

import pkcs11 from 'pkcs11js';
import type { HsmStatus } from '#node/pki/hsm/port.ts';
import { deriveSharedSecret, unwrapRsa } from './decrypt.ts';
import { importKey } from './import-key.ts';
import { findKey, generate, remove } from './key-pairs.ts';
import { checkKeyProtection, findSealingLimit, findUnenforcedProtection } from './key-protection.ts';
import { listMissingMechanisms } from './mechanisms.ts';
import { pkcs11ErrorCode } from './pkcs11-errors.ts';
import {
  generateSealingKey,
  importSealingKey,
  open,
  removeSealingKey,
  seal,
  sealingKeys,
  wrapSealingKey,
} from './sealing-keys.ts';
import { sign } from './sign.ts';
import { isLoggedIn, type TokenSession } from './token-session.ts';
import { importWrappedKey, lacksTransportKey, wrapKey } from './wrap-key.ts';
import { isTrusted, trustedKeys, wrappingKey } from './wrapping-key.ts';
import { findWrappingLimit } from './wrapping-limit.ts';

export type TokenInfo = Pick<HsmStatus, 'token' | 'lacks'>;

/** Needs no PIN. */
function tokenInfo(session: TokenSession): TokenInfo {
  const { flags: _, ...token } = session.token;
  return { token, lacks: listMissingMechanisms(session) };
}

export const OPERATIONS = {
  tokenInfo,
  wrappingKey,
  isTrusted,
  trustedKeys,
  generateSealingKey,
  sealingKeys,
  seal,
  open,
  wrapSealingKey,
  importSealingKey,
  removeSealingKey,
  checkKeyProtection,
  findUnenforcedProtection,
  findSealingLimit,
  generate,
  importKey,
  findWrappingLimit,
  lacksTransportKey,
  wrapKey,
  importWrappedKey,
  findKey,
  sign,
  unwrapRsa,
  deriveSharedSecret,
  remove,
};

export type OperationName = keyof typeof OPERATIONS;

/** An operation without a request is called with an empty object. */
type WithoutSession<Operation> = Operation extends (session: TokenSession, ...rest: infer Rest) => infer Value
  ? (request: Rest extends [] ? Record<never, never> : Rest[0]) => Value
  : never;

/** The calls that a session's thread serves. */
export type ThreadPort = { [Name in OperationName]: WithoutSession<(typeof OPERATIONS)[Name]> } & {
  logIn: WithoutSession<typeof logIn>;
  finalize(): null;
};

/** The result of one login attempt. pin.ts decides whether to allow another, since tokens lock after three wrong PINs. */
export type LoginResult = 'done' | 'refused' | 'locked' | 'last-try';

const WRONG_PIN_ERRORS = [pkcs11.CKR_PIN_INCORRECT, pkcs11.CKR_PIN_INVALID, pkcs11.CKR_PIN_LEN_RANGE];

/** `isManual`: an administrator has just entered the PIN. Only then is the token's final attempt used. */
export function logIn(
  session: TokenSession,
  { pin, isManual }: { pin: string; isManual: boolean },
): LoginResult {
  const { p11, handle, slot } = session;
  if (isLoggedIn(session)) {
    if (!isManual) return 'done';
    p11.C_Logout(handle); // Log out first, or a wrong PIN would appear to work.
  }
  const { flags } = p11.C_GetTokenInfo(slot);
  if (flags & pkcs11.CKF_USER_PIN_LOCKED) return 'locked';
  if (flags & pkcs11.CKF_USER_PIN_FINAL_TRY && !isManual) return 'last-try';
  try {
    p11.C_Login(handle, pkcs11.CKU_USER, pin);
    return 'done';
  } catch (error) {
    const rv = pkcs11ErrorCode(error) ?? -1;
    if (rv === pkcs11.CKR_USER_ALREADY_LOGGED_IN) return 'done';
    if (rv === pkcs11.CKR_PIN_LOCKED) return 'locked';
    if (WRONG_PIN_ERRORS.includes(rv)) return 'refused';
    throw error;
  }
}
