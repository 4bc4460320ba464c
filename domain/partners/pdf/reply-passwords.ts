/**
 * Decides which passwords of a pair (one sender and one recipient, who share a PDF password) let the recipient (the partner)
 * reply to a message: the one that opens its PDF, and the current one. Pure.
 *
 * A partner who replies to an old message has just opened it with the old password and may not have the newer one. A
 * password that the partner chose invalidates all earlier ones, since they may have changed it because it was
 * compromised.
 */
import type { Instant } from '#domain/kernel/decider.ts';
import { currentPassword, type PdfPair, type PdfPassword } from './pdf-pair.ts';

const endOf = ({ until, expiresAt }: PdfPassword): Instant =>
  Math.min(until ?? Number.POSITIVE_INFINITY, expiresAt ?? Number.POSITIVE_INFINITY);

/** Newest first. A message may have waited for its PDF, so every password that was valid since it was written counts. */
export function replyPasswords(pair: PdfPair, writtenAt: Instant): readonly PdfPassword[] {
  const chosen = pair.passwords.findLastIndex(({ origin }) => origin === 'chosen');
  return pair.passwords
    .slice(Math.max(chosen, 0))
    .filter((password) => endOf(password) > writtenAt)
    .reverse();
}

/** When the partner chose the password that now applies to this older message, or null if its original password applies. */
export function chosenSince(pair: PdfPair, writtenAt: Instant, at: Instant): Instant | null {
  const current = currentPassword(pair, at);
  return current?.origin === 'chosen' && current.since > writtenAt ? current.since : null;
}

/** A session ends when the password that opened it expires or is replaced. */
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
