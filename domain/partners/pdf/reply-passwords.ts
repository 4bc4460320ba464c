/**
 * Which passwords of a pair let a partner answer a letter: the one that opens its PDF, and the one in force now. Pure.
 *
 * A partner who answers an old letter has just opened it with its own password and may not have the newer one at hand.
 * What the partner has chosen since ends all earlier ones: he knows the new one, and perhaps chose it because another
 * person knew the old one.
 */
import type { Instant } from '#domain/kernel/decider.ts';
import { currentPassword, type PdfPair, type PdfPassword } from './pdf-pair.ts';

const endOf = ({ until, expiresAt }: PdfPassword): Instant =>
  Math.min(until ?? Number.POSITIVE_INFINITY, expiresAt ?? Number.POSITIVE_INFINITY);

/** Newest first. A letter may have waited for its PDF, so that whatever was in force since it was written counts. */
export function replyPasswords(pair: PdfPair, writtenAt: Instant): readonly PdfPassword[] {
  const chosen = pair.passwords.findLastIndex(({ origin }) => origin === 'chosen');
  return pair.passwords
    .slice(Math.max(chosen, 0))
    .filter((password) => endOf(password) > writtenAt)
    .reverse();
}

/** When the partner chose the password that a letter of before is answered with; null for one that has its own. */
export function chosenSince(pair: PdfPair, writtenAt: Instant, at: Instant): Instant | null {
  const current = currentPassword(pair, at);
  return current?.origin === 'chosen' && current.since > writtenAt ? current.since : null;
}

/** Whether a session that began at `openedAt` with this password goes on: it ends when its password does. */
export function isSessionValid(
  pair: PdfPair,
  session: { readonly password: number; readonly writtenAt: Instant; readonly openedAt: Instant },
  at: Instant,
): boolean {
  const password = replyPasswords(pair, session.writtenAt).find(
    ({ version }) => version === session.password,
  );
  if (!password) return false;
  return endOf(password) > at || endOf(password) <= session.openedAt;
}
