/**
 * The expiry notices that have been sent, one per certificate or key. The gateway that records a notice also sends it.
 *
 * Stream `ending-notice`.
 */
import { accept, type Decider, type Instant, type Timed } from '#domain/kernel/decider.ts';

export const EXPIRY_NOTICE_STREAM = 'ending-notice';

interface ExpiringItem {
  /** Id of the certificate or key, or the setting that names it. */
  readonly thing: string;
  /** The expiry time. A successor with the same name expires later, so it gets a notice of its own. */
  readonly endsAt: Instant;
}

/** Records the expiring items for which a notice is being sent. */
export type RecordExpiryNotices = Timed<{ type: 'RecordExpiryNotices'; things: readonly ExpiringItem[] }>;

export type ExpiryNoticesRecorded = Timed<{ type: 'EndingsTold'; things: readonly ExpiringItem[] }>;

const noticeKey = ({ thing, endsAt }: ExpiringItem): string => `${thing} ${endsAt}`;

/** The state is the set of notices already sent. */
export const expiryNoticeDecider: Decider<RecordExpiryNotices, ExpiryNoticesRecorded, ReadonlySet<string>> = {
  initialState: new Set(),
  decide({ things, at }, notified) {
    const unsent = things.filter((item) => !notified.has(noticeKey(item)));
    return unsent.length === 0 ? accept() : accept({ type: 'EndingsTold', things: unsent, at });
  },
  evolve: (notified, { things }) => new Set([...notified, ...things.map(noticeKey)]),
  schemas: { EndingsTold: 1 }, // The stored name means "expiry notices sent" (legacy name).
};
