/**
 * A worker thread with one session. It runs operations one at a time, and can hang in the module without affecting
 * other threads.
 *
 * If the token has dropped the session, it is reopened and the operation retried once; all operations are safe to
 * repeat. The login belongs to the whole process, so a missing one is reported to the pool's owner (token.ts).
 */

import { parentPort, threadId, workerData } from 'node:worker_threads';
import pkcs11, { type PKCS11 } from 'pkcs11js';
import { HsmError, type HsmErrorCode } from '#node/pki/hsm/port.ts';
import type { ErrorSubcode } from '#node/platform/ipc/error-subcode.ts';
import type { Method, Request } from '#node/platform/ipc/port.ts';
import { CKR_CURVE_NOT_SUPPORTED } from './constants.ts';
import { logIn, OPERATIONS, type ThreadPort } from './operations.ts';
import { pkcs11ErrorCode } from './pkcs11-errors.ts';
import { syncSoftHsm } from './softhsm-files.ts';
import {
  isPublicSession,
  loadModule,
  NotLoggedInError,
  openSession,
  TokenAbsentError,
  type TokenSelector,
  type TokenSession,
} from './token-session.ts';

export interface ThreadData {
  readonly selector: TokenSelector;
  /** Shared by the threads of a pool: 1 while one of them opens a session. */
  readonly openLock: Int32Array;
}

export type ThreadJob = {
  [Name in Method<ThreadPort>]: { readonly operation: Name; readonly request: Request<ThreadPort[Name]> };
}[Method<ThreadPort>];

export type ThreadResult =
  | { readonly kind: 'done'; readonly value: unknown }
  | {
      readonly kind: 'refused';
      readonly code: HsmErrorCode;
      readonly message: string;
      readonly subcode?: ErrorSubcode;
    }
  | { readonly kind: 'login-required'; readonly threadId: number }
  | { readonly kind: 'absent'; readonly message: string }
  | { readonly kind: 'no-session'; readonly message: string }
  /** The module's own error, `CKR_…`. */
  | { readonly kind: 'failed'; readonly message: string };

/** Errors from opening a session on an absent token. */
const TOKEN_ABSENT_ERRORS: readonly number[] = [
  pkcs11.CKR_DEVICE_REMOVED,
  pkcs11.CKR_DEVICE_ERROR,
  pkcs11.CKR_TOKEN_NOT_PRESENT,
  pkcs11.CKR_TOKEN_NOT_RECOGNIZED,
  pkcs11.CKR_SLOT_ID_INVALID,
];
/** Errors that invalidate the session or its cached handles. */
const SESSION_LOST_ERRORS: readonly number[] = [
  pkcs11.CKR_SESSION_HANDLE_INVALID,
  pkcs11.CKR_SESSION_CLOSED,
  pkcs11.CKR_OBJECT_HANDLE_INVALID,
  pkcs11.CKR_KEY_HANDLE_INVALID,
  ...TOKEN_ABSENT_ERRORS,
  pkcs11.CKR_CRYPTOKI_NOT_INITIALIZED,
  pkcs11.CKR_OPERATION_ACTIVE, // An earlier failure left an operation open.
];
const NOT_SUPPORTED: readonly number[] = [
  pkcs11.CKR_MECHANISM_INVALID,
  pkcs11.CKR_MECHANISM_PARAM_INVALID,
  pkcs11.CKR_FUNCTION_NOT_SUPPORTED,
  CKR_CURVE_NOT_SUPPORTED,
];
const WRONG_KEY: readonly number[] = [
  pkcs11.CKR_KEY_TYPE_INCONSISTENT,
  pkcs11.CKR_KEY_FUNCTION_NOT_PERMITTED,
  pkcs11.CKR_ATTRIBUTE_TYPE_INVALID,
];

/** Hints for errors that an administrator can fix. */
const ERROR_HINTS: Readonly<Record<number, string>> = {
  [pkcs11.CKR_SESSION_READ_ONLY]: 'the token is write-protected',
  [pkcs11.CKR_TOKEN_WRITE_PROTECTED]: 'the token is write-protected',
  [pkcs11.CKR_DEVICE_MEMORY]: 'the token is full',
  [pkcs11.CKR_USER_PIN_NOT_INITIALIZED]: 'the token has no user PIN yet: its security officer must set one',
  [pkcs11.CKR_PIN_EXPIRED]: "the PIN has expired: change it with the vendor's tool",
};

/**
 * Operations whose result implies that a key is stored durably. A login rewrites the file that all keys of a SoftHSM
 * token depend on.
 */
const PERSISTENT_OPERATIONS: readonly ThreadJob['operation'][] = [
  'logIn',
  'wrappingKey',
  'generateSealingKey',
  'importSealingKey',
  'sealingKeys',
  'generate',
  'importKey',
  'importWrappedKey',
];

const { selector, openLock } = workerData as ThreadData;
let p11: PKCS11 | null = null;
let session: TokenSession | null = null;

/** One thread at a time: a module has no locks of its own until C_Initialize returns, and concurrent calls crash SoftHSM. */
function open(): TokenSession {
  while (Atomics.compareExchange(openLock, 0, 0, 1) !== 0) Atomics.wait(openLock, 0, 1);
  try {
    p11 ??= loadModule(selector.module);
    return openSession(p11, selector);
  } finally {
    Atomics.store(openLock, 0, 0);
    Atomics.notify(openLock, 0);
  }
}

function dropSession(): void {
  const lost = session;
  session = null;
  try {
    lost?.p11.C_CloseSession(lost.handle);
  } catch {
    // Already closed.
  }
}

/** Modules reuse handles afterwards, so an old handle could refer to another key or another thread's session. */
function finalize(): void {
  try {
    p11?.C_Finalize();
  } catch (error) {
    if (pkcs11ErrorCode(error) !== pkcs11.CKR_CRYPTOKI_NOT_INITIALIZED) throw error; // Another thread has finalised it.
  }
  session = null;
}

function isKnownLoggedOut(): boolean {
  try {
    return session !== null && isPublicSession(session);
  } catch {
    return false;
  }
}

function perform({ operation, request }: ThreadJob): ThreadResult {
  if (operation === 'finalize') {
    finalize();
    return { kind: 'done', value: null };
  }
  session ??= open();
  const value = (operation === 'logIn' ? logIn : OPERATIONS[operation])(session, request as never);
  if (PERSISTENT_OPERATIONS.includes(operation)) syncSoftHsm(session.token);
  return { kind: 'done', value };
}

const refused = (code: HsmErrorCode, message: string, subcode?: ErrorSubcode): ThreadResult => ({
  kind: 'refused',
  code,
  message,
  subcode,
});

function runJob(job: ThreadJob): ThreadResult {
  for (let attempt = 1; ; attempt++) {
    try {
      return perform(job);
    } catch (error) {
      const rv = pkcs11ErrorCode(error);
      if (error instanceof NotLoggedInError) return { kind: 'login-required', threadId };
      if (error instanceof TokenAbsentError) return { kind: 'absent', message: error.message };
      if (error instanceof HsmError) return refused(error.code, error.message, error.subcode);
      const { message } = error as Error;
      if (rv === null) return { kind: 'failed', message };
      const result = explainRejection(rv, message) ?? abandonSession(job, rv, message, attempt === 1);
      if (result !== 'retry') return result;
    }
  }
}

/** The result for an error code that leaves the session usable; null for any other. */
function explainRejection(rv: number, message: string): ThreadResult | null {
  if (rv === pkcs11.CKR_USER_NOT_LOGGED_IN) return { kind: 'login-required', threadId };
  if (rv === pkcs11.CKR_SESSION_COUNT)
    return {
      kind: 'no-session',
      message: `all sessions of the token are in use by other programs (${message})`,
    };
  if (NOT_SUPPORTED.includes(rv))
    return refused('not-supported', `the module does not support this operation: ${message}`);
  if (WRONG_KEY.includes(rv))
    return refused('wrong-key-type', `the key does not permit this operation: ${message}`);
  return null;
}

/** Closes a session that can no longer be relied on. */
function abandonSession(
  job: ThreadJob,
  rv: number,
  message: string,
  mayRetry: boolean,
): ThreadResult | 'retry' {
  // NSS returns CKR_HOST_MEMORY for a key whose login has ended.
  const lacksLogin = job.operation !== 'logIn' && job.operation !== 'tokenInfo' && isKnownLoggedOut();
  dropSession();
  if (mayRetry && SESSION_LOST_ERRORS.includes(rv)) return 'retry';
  if (TOKEN_ABSENT_ERRORS.includes(rv))
    return { kind: 'absent', message: `the token is not responding: ${message}` };
  if (lacksLogin) return { kind: 'login-required', threadId };
  return { kind: 'failed', message: ERROR_HINTS[rv] ? `${ERROR_HINTS[rv]} (${message})` : message };
}

parentPort?.on('message', (job: ThreadJob) => {
  parentPort?.postMessage(runJob(job));
});
