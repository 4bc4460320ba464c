/** Webmail's part of the status: the state of its servers and the messages waiting for them. */
import type { Layout } from '#node/platform/config/layout.ts';
import type { QueueListing } from '#node/storage/queue/queue-listing.ts';
import { readWebmailState, type WebmailServerState } from '#node/storage/queue/webmail-state.ts';

export interface WebmailHealth {
  readonly servers: readonly WebmailServerState[];
  /** Messages that no server has accepted yet. */
  readonly mails: number;
  /** Messages written by external users that the pipeline could not accept. */
  readonly refusedPosts: number;
}

/** Returns null if no webmail server is known. */
export function webmailHealth(
  layout: Pick<Layout, 'webmailState'>,
  { deferred }: Pick<QueueListing, 'deferred'>,
): WebmailHealth | null {
  const { servers, refusedPosts } = readWebmailState(layout);
  if (servers.length === 0 && refusedPosts === 0) return null;
  const mails = deferred.filter(({ unreachable }) => unreachable?.startsWith('webmail/')).length;
  return { servers, mails, refusedPosts };
}
