/**
 * Lockout of a network address after wrong passwords in the PDF reply portal, across all accounts and gateways. Beyond a
 * threshold, each failure increases the delay. A correct password, or a day without failures, resets the count.
 *
 * Stream `pdf-address/<digest>`, so the address itself is not in the event log. Only failures are recorded, and none
 * during a lockout, so an attacker cannot fill the event log.
 */
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';

/** `digest` is that of the address or its network. */
export const pdfAddressStream = (digest: string): string => `pdf-address/${digest}`;

const FREE_FAILURES = 10; // A whole company may share one address.
const FIRST_WAIT_MS = 5_000;
const WAIT_MS_MAX = 30 * MINUTE_MS; // Longer would lock out a whole company.
const RESET_AFTER_MS = DAY_MS;

export type PdfAddressCommand = Timed<{ type: 'RecordIpFailure' } | { type: 'ClearIpFailures' }>;

export type PdfAddressEvent = Timed<{ type: 'PdfAddressFailed' } | { type: 'PdfAddressCleared' }>;

export interface IpLockout {
  readonly failures: number;
  readonly lastEventAt: Instant;
  /** Attempts before this time are rejected unchecked. */
  readonly lockedUntil: Instant;
}

export const pdfAddressDecider: Decider<PdfAddressCommand, PdfAddressEvent, IpLockout, 'locked'> = {
  initialState: { failures: 0, lastEventAt: 0, lockedUntil: 0 },
  schemas: { PdfAddressFailed: 1, PdfAddressCleared: 1 },

  decide(command, address) {
    const { at } = command;
    switch (command.type) {
      case 'RecordIpFailure':
        return at < address.lockedUntil ? refuse('locked') : accept({ type: 'PdfAddressFailed', at });
      case 'ClearIpFailures':
        return address.failures === 0 ? accept() : accept({ type: 'PdfAddressCleared', at });
    }
  },

  evolve(address, event) {
    if (event.type === 'PdfAddressCleared')
      return { ...pdfAddressDecider.initialState, lastEventAt: event.at };
    const recentFailures = event.at - address.lastEventAt < RESET_AFTER_MS ? address.failures : 0;
    const failures = recentFailures + 1;
    const excess = failures - FREE_FAILURES;
    const waitMs = excess < 0 ? 0 : Math.min(FIRST_WAIT_MS * 2 ** excess, WAIT_MS_MAX);
    return { failures, lastEventAt: event.at, lockedUntil: event.at + waitMs };
  },
};
