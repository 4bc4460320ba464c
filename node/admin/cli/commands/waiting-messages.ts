/** What `sealgate queue` and `quarantine` share. In the API, `silent` lists unreachable gateways. */

import { nullIfFailed } from '#node/admin/client/admin-client.ts';
import type { Output } from '#node/admin/client/api.ts';
import { flag, option } from '../core/command.ts';
import { flatten, plural, singleLines } from '../core/output.ts';
import { followCursor, PAGE_ROWS_MAX, pageFooter } from '../core/paging.ts';

export const DEFAULT_ROWS_MAX = 500;

export const allGateways = flag('Include the other gateways of the cluster');
export const bounceText = option('TEXT', 'Explanation to include in the bounce', '');

export const BOUNCED = 'bounced; the sender is notified unless they have requested no reports';

export const describeUnreachable = (name: string): string =>
  `!  ${name} is not responding: its messages are listed only after another gateway has taken them over.`;

type ClusterList = Output<'queue.heldEverywhere' | 'queue.queuedEverywhere'>;

/** For a list of this gateway's messages: says on standard error how many the other gateways have. Does not fail the command. */
export async function noteMessagesElsewhere(query: Promise<ClusterList>): Promise<void> {
  const clusterList = await query.catch(nullIfFailed);
  if (clusterList === null) return console.error('!  The messages on other gateways could not be counted.');
  const { otherGateways, silent: unreachableGateways } = clusterList;
  const notes = singleLines(
    otherGateways.map(({ name, total, unread }) => [
      total > 0 &&
        `!  ${name} has ${plural(total, 'more message')}; add --all-gateways to list the whole cluster.`,
      unread > 0 && `!  ${name} has ${plural(unread, 'message')} that its send process has not read yet.`,
    ]),
    unreachableGateways.map(describeUnreachable),
  );
  for (const note of notes) console.error(note);
}

/** Fetches the rows of the queue or the quarantine, with notes on what is missing from them. */
export async function fetchMessages<Result extends ClusterList>(
  all: boolean,
  fetchPage: (paging: { after: string | null; limit: number; isExport?: true }) => Promise<Result>,
) {
  const { pages, rows, isTruncated } = await followCursor(
    all ? Infinity : DEFAULT_ROWS_MAX,
    (after, remaining) =>
      fetchPage({ after, limit: Math.min(remaining, PAGE_ROWS_MAX), ...(all && { isExport: true }) }),
  );
  const notes = flatten([
    isTruncated && pageFooter({ rows, total: pages[0]?.total ?? 0 }),
    pages.map(({ silent: unreachableGateways, partial }) => [
      unreachableGateways.map(describeUnreachable),
      partial.map((name) => `!  ${name} runs an earlier version: only its oldest 500 messages are listed.`),
    ]),
  ]);
  return { rows, notes: [...new Set(notes)], isCluster: rows.some(({ gateway }) => gateway !== '') };
}
