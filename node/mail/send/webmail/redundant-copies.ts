/**
 * Of the copies of one mail for several webmail servers, the first that is taken is the sender's: the partner can read it then. The others
 * wait for their servers as long as the mail is of use, and their delay is told to operators, not to the sender. Pure.
 */

import type { Delivery } from '#node/partners/webmail/protocol/delivery.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import type { QueuedState } from '#node/storage/queue/queue-state.ts';

/** `known`: what was noted at an earlier try; that another one was taken stands in its end. */
export function asTaken(
  header: QueueHeader,
  known: Pick<QueuedState, 'expiresAtMs'> | null,
  hasLeft: (queueId: string) => boolean,
): QueueHeader {
  const { webmail } = header;
  const expiresAtMs = (webmail?.delivery as Delivery | undefined)?.item?.expiresAtMs ?? null;
  if (!webmail || expiresAtMs === null) return header;
  if (known?.expiresAtMs !== expiresAtMs && !webmail.beside?.some(hasLeft)) return header;
  return { ...header, kind: 'copy', expiresAtMs };
}
