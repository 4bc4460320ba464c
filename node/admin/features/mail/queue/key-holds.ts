/** Puts the queued messages that are encrypted to an external recipient's key on hold when an operator withdraws that key. */

import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { PAGE_ROWS_MAX } from '#node/admin/server/api/page-input.ts';
import type { ClusterTraces } from '#node/history/traces/queries/cluster-traces.ts';
import { classifyProtection } from '#node/storage/trace/protection-label.ts';
import type { ClusterQueueList, QueuedRow, QueueService } from './queue-types.ts';
import { NO_QUEUE_FILTERS } from './queued-messages.ts';

/** The result of putting the queued messages that are encrypted to a key on hold. */
export interface KeyHolds {
  /** The queue IDs of the messages that are now on hold. */
  readonly onHold: readonly string[];
  /** The messages whose hold failed or is unconfirmed. */
  readonly failed: readonly { readonly id: string; readonly problem: string }[];
  /** The number of messages that could not be checked, because the sending process has not read them yet. */
  readonly unread: number;
  /** Gateways whose queue could not be checked in full. */
  readonly silent: readonly string[];
}

export interface WithdrawnKey {
  readonly id: string;
  /** The addresses and domains that use it. */
  readonly owners: readonly string[];
}

export async function holdMessagesForKey(
  queue: Pick<QueueService, 'listQueuedEverywhere' | 'actOnMany'>,
  traces: Pick<ClusterTraces, 'get'>,
  key: WithdrawnKey,
  actor: Actor,
): Promise<KeyHolds> {
  const pages = await searchQueue(queue, [key.id, ...key.owners]);
  const rowsById = new Map(pages.flatMap(({ rows }) => rows.map((row) => [row.queueId, row])));
  const ids: string[] = [];
  for (const row of rowsById.values()) if (await isEncryptedTo(row, key, traces)) ids.push(row.queueId);
  const results = await queue.actOnMany({ location: 'queue', action: 'hold', ids }, actor);
  return {
    onHold: results.flatMap(({ id, problem }) => (problem === null ? [id] : [])),
    failed: results.flatMap(({ id, problem }) => (problem === null ? [] : [{ id, problem }])),
    unread: pages[0]!.fresh,
    silent: [...new Set(pages.flatMap(({ silent, partial }) => [...silent, ...partial]))],
  };
}

/** Returns all pages of all searches. A message may appear in several. */
async function searchQueue(
  queue: Pick<QueueService, 'listQueuedEverywhere'>,
  searches: readonly string[],
): Promise<ClusterQueueList[]> {
  const pages: ClusterQueueList[] = [];
  for (const search of searches) {
    let after: string | null = null;
    do {
      const page = await queue.listQueuedEverywhere({
        ...NO_QUEUE_FILTERS,
        search,
        after,
        limit: PAGE_ROWS_MAX,
      });
      pages.push(page);
      after = page.next;
    } while (after !== null);
  }
  return pages;
}

/** An entry of an earlier version does not name its keys, so the recipient and the technology decide. */
async function isEncryptedTo(
  { queueId, spoolId, encryptedTo, isUnprocessed }: QueuedRow,
  key: WithdrawnKey,
  traces: Pick<ClusterTraces, 'get'>,
): Promise<boolean> {
  if (encryptedTo) return encryptedTo.includes(key.id);
  if (isUnprocessed) return false;
  const { mail: trace } = await traces.get(spoolId);
  const copies = trace?.decision?.recipients.flatMap((recipient) => recipient.copies) ?? [];
  return copies.some(
    (copy) => copy.queueId === queueId && key.id.startsWith(`${classifyProtection(copy.protection)}/`),
  );
}
