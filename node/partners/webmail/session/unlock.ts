/** Turns a password or a code into a mailbox key. Short secrets are verified by a gateway, which then releases the key. */
import { randomBytes } from 'node:crypto';
import type { PasswordLock } from '#domain/partners/webmail/password-lock.ts';
import { isShortPassword } from '#domain/partners/webmail/short-password.ts';
import { decryptWithPassword, encryptWithPassword } from '#node/formats/crypto/password-lock.ts';
import { callGateway } from '#node/partners/webmail/protocol/gateway-request.ts';
import {
  type EnteredCode,
  VERIFY_ADDRESS_CODE,
  VERIFY_CODE,
  VERIFY_SHORT_PASSWORD,
  type Verdict,
} from '#node/partners/webmail/protocol/sign-in-requests.ts';
import type { SignInRefusal } from './session.ts';
import type { SessionConfig, SessionParent } from './session-calls.ts';

/** Used for a nonexistent account, so that it takes as long as a wrong password. */
const DUMMY_LOCK = encryptWithPassword(randomBytes(16).toString('hex'), randomBytes(48), false);

/** `lock` lets the session recognise the password again. For a short password, it exists only in memory. */
export async function unlockWithPassword(
  parent: SessionParent,
  { lock, shared, mailbox, mustChangePassword }: SessionConfig,
  password: string,
): Promise<{ readonly key: Buffer; readonly lock: PasswordLock } | SignInRefusal> {
  const key = await decryptWithPassword(password, lock ?? (await DUMMY_LOCK));
  if (key !== null && lock !== null) return { key, lock };
  if (!shared.hasShortPasswords || !isShortPassword(password)) return 'wrong';
  // A gateway is asked for every account, so that the response does not reveal which ones have a short password.
  const params = { mailbox: mustChangePassword && lock === null ? mailbox : '', password };
  const releasedKey = keyFromVerdict(await callGateway(parent, shared, VERIFY_SHORT_PASSWORD, params));
  if (typeof releasedKey === 'string') return releasedKey;
  return { key: releasedKey, lock: await encryptWithPassword(password, releasedKey, true) };
}

export async function unlockWithCode(
  parent: SessionParent,
  { shared, mailbox }: SessionConfig,
  enteredCode: EnteredCode,
): Promise<Buffer | SignInRefusal> {
  if (enteredCode.grant.mailbox !== mailbox) return 'wrong';
  return keyFromVerdict(await callGateway(parent, shared, VERIFY_CODE, enteredCode));
}

/** A gateway is asked for every address, so that the response does not reveal which ones have a message. */
export async function unlockWithAddressCode(
  parent: SessionParent,
  { shared, sealedSecondFactor, codeMessage }: SessionConfig,
  address: string,
  code: string,
): Promise<Buffer | SignInRefusal> {
  const message = sealedSecondFactor === null ? codeMessage : null;
  return keyFromVerdict(await callGateway(parent, shared, VERIFY_ADDRESS_CODE, { address, message, code }));
}

function keyFromVerdict(verdict: Verdict | null): Buffer | SignInRefusal {
  if (verdict === null) return 'unavailable';
  return verdict.kind === 'right' ? Buffer.from(verdict.key, 'base64url') : verdict.kind;
}
