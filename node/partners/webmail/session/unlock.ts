/** Turns a password or a code into a mailbox key. Short secrets are verified by a gateway, which then releases the key. */
import { randomBytes } from 'node:crypto';
import { looksGenerated } from '#domain/partners/pdf/password-form.ts';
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

/**
 * `lock` lets the session recognise the password again. For a short password, it exists only in memory.
 *
 * `unavailable` is not counted as a failure, so it must never reveal that a guess at a chosen password was wrong.
 */
export async function unlockWithPassword(
  parent: SessionParent,
  { lock, shared, mailbox, mustChangePassword, stored }: SessionConfig,
  password: string,
): Promise<{ readonly key: Buffer; readonly lock: PasswordLock } | SignInRefusal> {
  const key = await decryptWithPassword(password, lock ?? (await DUMMY_LOCK));
  const unlocked = key !== null && lock !== null ? { key, lock } : null;
  const isShort = isShortPassword(password);
  const mayBeIssued = shared.hasShortPasswords === true && (isShort || looksGenerated(password));
  if (!mayBeIssued || (unlocked?.lock.isMade && !isShort)) return unlocked ?? 'wrong';
  if (unlocked) {
    // A chosen password that looks like an issued one. A wrong guess would call a gateway, so the correct one must too.
    const verdict = await callGateway(parent, shared, VERIFY_SHORT_PASSWORD, { mailbox: '', password: '' });
    return verdict === null ? 'unavailable' : unlocked;
  }
  // A gateway is asked for every account, so that the response does not reveal which ones have a short or a new password.
  const params = { mailbox: isShort && mustChangePassword && lock === null ? mailbox : '', password, stored };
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
