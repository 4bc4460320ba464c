/** The rows of the queue or the hold for the command line, and what they lack. */
import type { HeldEverywhere, QueuedEverywhere } from '#node/admin/features/mail/queue/queue-types.ts';
import type { CommandContext } from './command.ts';
import { followedPages, orderIn, type SortWords, shownOf } from './list-options.ts';

export const WAITING_ROWS = 500;
const PIECE_ROWS = 2_000; // The gateways give no more at once.

export const silentGap = (name: string): string =>
  `!  ${name} does not answer: its messages are listed only once another gateway has taken them over.`;

export async function waitingRows<List extends HeldEverywhere | QueuedEverywhere>(
  context: CommandContext,
  words: SortWords,
  procedure: string,
  filters: object,
): Promise<{ rows: List['rows'][number][]; gaps: string[] }> {
  const asked = { ...filters, order: orderIn(context, words) };
  const { pages, rows, isCut } = await followedPages(context, WAITING_ROWS, (after, wanted) =>
    context.admin.query<List>(procedure, { ...asked, after, limit: Math.min(wanted, PIECE_ROWS) }),
  );
  const gaps = pages.flatMap(({ silent, partial }) => [
    ...silent.map(silentGap),
    ...partial.map((name) => `!  ${name} has an earlier version: only its oldest 500 mails are listed.`),
  ]);
  const cut = isCut ? [shownOf({ rows, total: pages[0]?.total ?? 0 })] : [];
  return { rows, gaps: [...cut, ...new Set(gaps)] };
}
