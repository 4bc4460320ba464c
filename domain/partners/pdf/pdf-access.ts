/**
 * Account lockout for an external recipient in the PDF reply portal: each wrong password increases the delay
 * before the next attempt, up to a day. An attempt is recorded before its result is revealed and counts as failed until it
 * succeeds, so concurrent attempts do not yield extra guesses.
 *
 * Stream `pdf-access/<sender>/<recipient>`, so a failure on one gateway counts on all. An attempt during the lockout
 * records nothing, so an attacker cannot fill the event log.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';

export const pdfAccessStream = (sender: string, recipient: string): string =>
  `pdf-access/${addressKey(sender)}/${addressKey(recipient)}`;

const FREE_FAILURES = 3; // Passwords passed on by phone get mistyped.
const FIRST_WAIT_MS = 5_000;
const WAIT_MS_MAX = DAY_MS; // Allows about 20 guesses on the first day, then one a day.

export type PdfAccessCommand = Timed<
  { type: 'AttemptPdfLogin' } | { type: 'CompletePdfLogin' } | { type: 'UnlockPdfAccount' }
>;

export type PdfAccessEvent = Timed<
  { type: 'PdfLoginAttempted' } | { type: 'PdfLoginSucceeded' } | { type: 'PdfAccountUnlocked' }
>;

export interface PdfAccess {
  /** Attempts since the last success. */
  readonly failures: number;
  /** Attempts before this time are rejected unchecked. */
  readonly lockedUntil: Instant;
  readonly lastLogin: Instant | null;
  /** When an operator last unlocked the account. This also lifts any lockout of the client's network address for it. */
  readonly unlockedAt?: Instant;
}

export const pdfAccessDecider: Decider<PdfAccessCommand, PdfAccessEvent, PdfAccess, 'locked'> = {
  initialState: { failures: 0, lockedUntil: 0, lastLogin: null },
  schemas: { PdfLoginAttempted: 1, PdfLoginSucceeded: 1, PdfAccountUnlocked: 1 },

  decide(command, access) {
    const { at } = command;
    switch (command.type) {
      case 'AttemptPdfLogin':
        return at < access.lockedUntil ? refuse('locked') : accept({ type: 'PdfLoginAttempted', at });
      case 'CompletePdfLogin':
        return access.failures === 0 ? accept() : accept({ type: 'PdfLoginSucceeded', at });
      case 'UnlockPdfAccount':
        return accept({ type: 'PdfAccountUnlocked', at }); // Even without failures: the address may be locked.
    }
  },

  evolve(access, event) {
    switch (event.type) {
      case 'PdfLoginAttempted': {
        const failures = access.failures + 1;
        // Events that were made offline arrive late, so times never move backwards.
        return {
          ...access,
          failures,
          lockedUntil: Math.max(access.lockedUntil, event.at + lockoutDelayMs(failures)),
        };
      }
      case 'PdfLoginSucceeded':
        return {
          ...access,
          failures: 0,
          lockedUntil: 0,
          lastLogin: Math.max(access.lastLogin ?? 0, event.at),
        };
      case 'PdfAccountUnlocked':
        return {
          ...access,
          failures: 0,
          lockedUntil: 0,
          unlockedAt: Math.max(access.unlockedAt ?? 0, event.at),
        };
    }
  },
};

/** The delay in milliseconds after this many consecutive failures. */
function lockoutDelayMs(failures: number): number {
  if (failures < FREE_FAILURES) return 0;
  return Math.min(FIRST_WAIT_MS * 2 ** (failures - FREE_FAILURES), WAIT_MS_MAX);
}
