/** How soon letters in webmail are read, and how many are answered: of the newest ones, by their traces. */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { ClusterTraces } from '#node/admin/features/mail/messages/cluster-traces.ts';

const DAYS = 30;
const ROWS = 100;
const PAGES_MAX = 10; // A thousand mails say enough, and are read in a second.

export interface MessageStatistics {
  /** One for each recipient. */
  readonly letters: number;
  readonly readWithinDay: number;
  readonly answered: number;
}

export async function messageStatistics(
  traces: Pick<ClusterTraces, 'search'>,
  nowMs: number,
): Promise<MessageStatistics> {
  const figures = { letters: 0, readWithinDay: 0, answered: 0 };
  const request = {
    search: '',
    state: null,
    left: 'webmail',
    sinceMs: nowMs - DAYS * DAY_MS,
    limit: ROWS,
  } as const;
  let before: string | null = null;
  for (let page = 0; page < PAGES_MAX; page++) {
    const { rows, next } = await traces.search({ ...request, before });
    for (const { atMs, mailboxes = [] } of rows) {
      for (const marks of mailboxes) {
        // Who answers has read it, whether or not a server could say so.
        const read = marks.find(({ act }) => act === 'read' || act === 'answered');
        figures.letters += 1;
        if (read && read.atMs - atMs <= DAY_MS) figures.readWithinDay += 1;
        if (marks.some(({ act }) => act === 'answered')) figures.answered += 1;
      }
    }
    if (next === null) break;
    before = next;
  }
  return figures;
}
