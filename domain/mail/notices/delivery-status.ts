/** The delivery status that the author of a message sees for one recipient. Pure. */
import { z } from 'zod';
import { FAILURE_CAUSES } from './failure-cause.ts';

/** Part of the protocol with webmail servers, so a cause from a later release reads as the general one. */
export const deliveryStatusSchema = z.discriminatedUnion('state', [
  z.object({ state: z.enum(['delivered', 'waiting']) }),
  z.object({ state: z.literal('failed'), cause: z.enum(FAILURE_CAUSES).catch('notAccepted') }),
]);

export type DeliveryStatus = z.infer<typeof deliveryStatusSchema>;

export const DELIVERY_SUMMARIES = ['delivered', 'waiting', 'failed', 'partlyFailed'] as const;
export type DeliverySummary = (typeof DELIVERY_SUMMARIES)[number];

/** A message without recipients was unreadable, and so has failed. */
export function summarizeStatuses(statuses: readonly DeliveryStatus[]): DeliverySummary {
  const states = new Set(statuses.map(({ state }) => state));
  if (!states.has('delivered') && !states.has('waiting')) return 'failed';
  if (states.has('failed')) return 'partlyFailed';
  return states.has('waiting') ? 'waiting' : 'delivered';
}

/** Why a message is waiting. Only our own users are told. */
export const WAIT_CAUSES = ['administrator', 'invitation', 'sender', 'ownAccount', 'nextServer'] as const;
export type WaitCause = (typeof WAIT_CAUSES)[number];
