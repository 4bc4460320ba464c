/** What the status says of webmail: how its servers are, and what waits for them. */
import type { Layout } from '#node/platform/config/layout.ts';
import type { QueueListing } from '#node/storage/queue/queue-listing.ts';
import { readWebmailState, type WebmailServerState } from '#node/storage/queue/webmail-state.ts';

export interface WebmailHealth {
  readonly servers: readonly WebmailServerState[];
  /** Mails that no server has taken yet. */
  readonly mails: number;
  /** What partners have written, and could not be taken into the mail line. */
  readonly refusedPosts: number;
}

/** Null: no gateway knows a webmail server. */
export function webmailHealth(
  layout: Pick<Layout, 'webmailState'>,
  { deferred }: Pick<QueueListing, 'deferred'>,
): WebmailHealth | null {
  const { servers, refusedPosts } = readWebmailState(layout);
  if (servers.length === 0 && refusedPosts === 0) return null;
  const mails = deferred.filter(({ unreachable }) => unreachable?.startsWith('webmail/')).length;
  return { servers, mails, refusedPosts };
}
