/** Inspects a token for `sealgate hsm setup` and `hsm trust`, which run without the gateway. All errors are `unavailable`. */
import pkcs11, { type PKCS11 } from 'pkcs11js';
import { HsmError } from '#node/pki/hsm/port.ts';
import { type LoginResult, logIn, OPERATIONS, type TokenInfo } from './operations.ts';
import { pkcs11ErrorCode } from './pkcs11-errors.ts';
import { findSoftHsmFolder, syncSoftHsm } from './softhsm-files.ts';
import {
  listTokens,
  loadModule,
  ModuleLoadError,
  openSession,
  TokenAbsentError,
  type TokenSelector,
} from './token-session.ts';

export interface FoundToken extends TokenSelector {
  readonly serial: string;
  /** Where SoftHSM stores this token. Undefined for other modules. */
  readonly folder: string | undefined;
}

/** Without `name`, the module must have exactly one token. Needs no PIN. */
export function locateToken(module: string, name: string | undefined): FoundToken {
  return withModule(module, (p11) => {
    const token = name ?? getSoleTokenName(p11);
    const details = openSession(p11, { module, token }).token;
    return { module, token, serial: details.serial, folder: findSoftHsmFolder(details) };
  });
}

function getSoleTokenName(p11: PKCS11): string {
  const tokens = listTokens(p11).map(({ token }) => token);
  const [first, second] = tokens;
  if (!first) throw new TokenAbsentError('the module has no initialised token that this user can access');
  if (!second) return first.label || first.serial;
  const names = tokens.map(({ label, serial }) => `"${label}" (${serial})`).join(', ');
  throw new TokenAbsentError(`the module has several tokens; choose one with --token: ${names}`);
}

const LOGIN_PROBLEMS: Readonly<Record<Exclude<LoginResult, 'done'>, string>> = {
  refused: 'the token rejected this PIN, and locks after a few failed attempts',
  'last-try': 'only one PIN attempt is left',
  locked: 'the token has locked the PIN: its security officer must set a new one',
};

export interface TestedToken extends TokenInfo {
  /** SubjectPublicKeyInfo. */
  readonly wrappingKey: Uint8Array;
}

/** Tries the user's PIN once, and generates the token's wrapping key unless it has one. */
export function testToken(selector: TokenSelector, pin: string): TestedToken {
  return withModule(selector.module, (p11) => {
    const session = openSession(p11, selector);
    const result = logIn(session, { pin, isManual: true });
    if (result !== 'done') throw new HsmError('unavailable', LOGIN_PROBLEMS[result]);
    const wrappingKey = OPERATIONS.wrappingKey(session);
    syncSoftHsm(session.token);
    return { ...OPERATIONS.tokenInfo(session), wrappingKey };
  });
}

/** A library that cannot start returns only CKR_GENERAL_ERROR and no vendor name, so SoftHSM is recognised by its path. */
function adviseOnConfiguration(module: string): string {
  return /softhsm/i.test(module)
    ? "Check SoftHSM's configuration file (softhsm2.conf, or the one that SOFTHSM2_CONF names): this user must be able to read it and the token folder in directories.tokendir, which must exist."
    : "Check the library's configuration, and that this user can read it.";
}

function withModule<Result>(module: string, action: (p11: PKCS11) => Result): Result {
  try {
    const p11 = loadModule(module);
    const result = action(p11);
    p11.C_Finalize();
    return result;
  } catch (error) {
    if (error instanceof TokenAbsentError || error instanceof ModuleLoadError)
      throw new HsmError('unavailable', error.message);
    if (pkcs11ErrorCode(error) === null) throw error;
    const problem = `the module failed: ${(error as Error).message}`;
    const isGeneral = pkcs11ErrorCode(error) === pkcs11.CKR_GENERAL_ERROR;
    throw new HsmError('unavailable', isGeneral ? `${problem}\n${adviseOnConfiguration(module)}` : problem);
  }
}
