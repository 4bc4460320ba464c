/** How much external users may send through webmail, the reply portal, the contact page and upload links. */
import { z } from 'zod';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';

const MEGABYTE = 1024 * 1024;

/** 0 means no limit. */
const limit = (defaultValue: number) => z.number().int().min(0).max(1_000_000).default(defaultValue);

export const sendingLimitsSchema = z.strictObject({
  /** Per external user. */
  messagesPerHour: limit(30),
  megabytesPerDay: limit(250),
  /** The sent messages and drafts in one webmail mailbox. */
  storedMegabytes: limit(2000),
  /** Per IPv4 address or IPv6 /64, which a whole company may share. */
  networkMessagesPerHour: limit(200),
  /** Per internal address, from the contact page and upload links. */
  recipientMessagesPerHour: limit(100),
  /** The verification codes that the contact page sends, to all addresses together. */
  codesPerHour: limit(100),
});

export type SendingLimits = z.infer<typeof sendingLimitsSchema>;

/** Webmail and the reply portal have no limits until some are set. A new installation sets them. */
export const UNSET_SENDING_LIMITS: SendingLimits = sendingLimitsSchema.parse({
  messagesPerHour: 0,
  megabytesPerDay: 0,
  storedMegabytes: 0,
  networkMessagesPerHour: 0,
});

export const limitReachedSchema = z.object({
  limit: z.enum(['messages', 'size', 'network', 'recipient', 'stored']),
  /** The time until the message would be accepted. 0 for `stored`, where waiting does not help. */
  waitMs: z.number().nonnegative(),
});

export type LimitReached = z.infer<typeof limitReachedSchema>;

export interface Usage {
  readonly atMs: number;
  readonly sizeBytes: number;
}

/**
 * The time until `next` fits into a sliding window; 0 if it fits now. It always fits into an empty window, so
 * that no message is permanently too large.
 */
function slidingWindowWaitMs(
  history: readonly Usage[],
  next: Usage,
  { max, windowMs }: { readonly max: number; readonly windowMs: number },
  weight: (usage: Usage) => number,
): number {
  if (max === 0) return 0;
  let total = weight(next);
  for (const usage of history.toSorted((a, b) => b.atMs - a.atMs)) {
    total += weight(usage);
    // A time in the future, left by a wrong clock, counts as now.
    if (total > max) return Math.max(0, Math.min(usage.atMs, next.atMs) + windowMs - next.atMs);
  }
  return 0;
}

/** The time until another event is allowed, if there may be `max` of them in `windowMs`. */
export const rateWaitMs = (history: readonly Usage[], max: number, windowMs: number, atMs: number): number =>
  slidingWindowWaitMs(history, { atMs, sizeBytes: 0 }, { max, windowMs }, () => 1);

export interface UsageHistory {
  readonly fromSender: readonly Usage[];
  readonly fromNetwork: readonly Usage[];
  readonly toRecipient?: readonly Usage[];
}

/** Returns the limit with the longest wait, or null if the message may be sent. */
export function findReachedLimit(
  limits: SendingLimits,
  { fromSender, fromNetwork, toRecipient = [] }: UsageHistory,
  next: Usage,
): LimitReached | null {
  const perHour = (history: readonly Usage[], max: number): number =>
    rateWaitMs(history, max, HOUR_MS, next.atMs);
  const perDay = { max: limits.megabytesPerDay * MEGABYTE, windowMs: DAY_MS };
  const waits: LimitReached[] = [
    { limit: 'messages', waitMs: perHour(fromSender, limits.messagesPerHour) },
    { limit: 'size', waitMs: slidingWindowWaitMs(fromSender, next, perDay, ({ sizeBytes }) => sizeBytes) },
    { limit: 'network', waitMs: perHour(fromNetwork, limits.networkMessagesPerHour) },
    { limit: 'recipient', waitMs: perHour(toRecipient, limits.recipientMessagesPerHour) },
  ];
  return waits.filter(({ waitMs }) => waitMs > 0).sort((a, b) => b.waitMs - a.waitMs)[0] ?? null;
}

/** Whether a mailbox that holds `storedBytes` of its owner's own messages has no room for another. */
export const isMailboxFull = ({ storedMegabytes }: SendingLimits, storedBytes: number): boolean =>
  storedMegabytes > 0 && storedBytes >= storedMegabytes * MEGABYTE;
