/**
 * What people were told by mail to end soon: each thing once. Whoever records it sends the mail.
 *
 * Stream `ending-notice`.
 */
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';

export const EXPIRY_NOTICE_STREAM = 'ending-notice';

interface ExpiringItem {
  /** Id of the certificate or key, or the setting that names it. */
  readonly thing: string;
  /** The next one of the same name ends later: it is told, too. */
  readonly endsAt: Instant;
}

export interface RecordExpiryNotices {
  readonly type: 'TellEndings';
  readonly things: readonly ExpiringItem[];
  readonly at: Instant;
}

export interface ExpiryNoticesRecorded {
  readonly type: 'EndingsTold';
  readonly things: readonly ExpiringItem[];
  readonly at: Instant;
}

const nameOf = ({ thing, endsAt }: ExpiringItem): string => `${thing} ${endsAt}`;

/** State: what was told. */
export const expiryNoticeDecider: Decider<
  RecordExpiryNotices,
  ExpiryNoticesRecorded,
  ReadonlySet<string>,
  never
> = {
  zero: new Set(),
  decide({ things, at }, notified) {
    const fresh = things.filter((item) => !notified.has(nameOf(item)));
    return fresh.length === 0 ? accept() : accept({ type: 'EndingsTold', things: fresh, at });
  },
  evolve: (notified, { things }) => new Set([...notified, ...things.map(nameOf)]),
  schemas: { EndingsTold: 1 },
};
