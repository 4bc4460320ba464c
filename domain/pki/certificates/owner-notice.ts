/**
 * Notices to users about expiring certificates and keys that the gateway cannot renew, sent once per stage. The gateway
 * that records a notice also sends it. An operator can disable them.
 *
 * Stream `owner-notice`.
 */
import { z } from 'zod';
import { accept, type Decider, type Instant, type Timed } from '#domain/kernel/decider.ts';
import { defineSetting } from '#domain/kernel/setting.ts';

export const OWNER_NOTICE_STREAM = 'owner-notice';

/** Days before expiry. The first notice leaves time to order a certificate; the last is a reminder. */
export const OWNER_STAGES = [30, 7] as const;

const ITEMS_MAX = 500; // Per event. The next hourly poll handles the rest.

export interface OwnerItem {
  readonly owner: string;
  /** Id of the certificate or key. */
  readonly thing: string;
  /** When it expires. */
  readonly endsAt: Instant;
  /** Days before expiry: one of `OWNER_STAGES`. */
  readonly days: number;
}

export const ownerNoticesSetting = defineSetting({
  name: 'ownerNotices',
  stream: OWNER_NOTICE_STREAM,
  event: 'OwnerNoticesChosen',
  field: 'wanted',
  schema: z.boolean(),
  initial: true,
  otherEvents: { OwnersTold: 1 }, // "Told" means notified (legacy name).
  admin: {
    read: {
      name: 'certificates.ownerNotices',
      access: 'certificates',
      roles: ['user-operator', 'ca-operator'],
      additionalAreas: ['trust'],
    },
    change: { name: 'certificates.chooseOwnerNotices', access: 'certificates' },
    page: 'expiring',
    audit: 'row',
  },
});

/** Records the expiring items whose owners are being notified. */
export type OwnerNoticeCommand = Timed<{ type: 'RecordOwnerNotices'; things: readonly OwnerItem[] }>;

export type OwnerNoticeEvent = Timed<
  { type: 'OwnerNoticesChosen'; wanted: boolean } | { type: 'OwnersTold'; things: readonly OwnerItem[] }
>;

export interface OwnerNotices {
  /** The notices are enabled. */
  readonly wanted: boolean;
  readonly notified: ReadonlySet<string>;
}

const noticeKey = ({ owner, thing, days }: OwnerItem): string => `${owner} ${thing} ${days}`;

export const ownerNoticeDecider: Decider<OwnerNoticeCommand, OwnerNoticeEvent, OwnerNotices> = {
  initialState: { wanted: ownerNoticesSetting.initialState, notified: new Set() },
  schemas: { OwnerNoticesChosen: 1, OwnersTold: 1 }, // legacy name

  decide(command, { wanted, notified }) {
    const { at } = command;
    const unsent = wanted ? command.things.filter((item) => !notified.has(noticeKey(item))) : [];
    return unsent.length === 0
      ? accept()
      : accept({ type: 'OwnersTold', things: unsent.slice(0, ITEMS_MAX), at });
  },

  evolve(state, event) {
    if (event.type === 'OwnerNoticesChosen') return { ...state, wanted: event.wanted };
    return { ...state, notified: new Set([...state.notified, ...event.things.map(noticeKey)]) };
  },
};
