/** How soon webmail messages are read, across several pages of traces. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { loadMessageStatistics } from '#node/admin/features/partners/webmail/webmail-statistics.ts';
import type { MailboxEvent } from '#node/history/traces/model/trace-model.ts';
import type { MessagePage } from '#node/history/traces/queries/cluster-traces.ts';

const HOUR = 3_600_000;
const NOW = Date.UTC(2026, 11, 20);
const mail = (...mailboxes: (readonly [MailboxEvent['act'], number])[][]) =>
  ({
    atMs: NOW,
    mailboxes: mailboxes.map((marks) => marks.map(([act, hours]) => ({ act, atMs: NOW + hours * HOUR }))),
  }) as unknown as MessagePage['rows'][number];

it('counts each recipient once, and counts a reply as a read', async () => {
  const pages: Record<string, MessagePage> = {
    first: {
      rows: [
        mail(
          [
            ['announced', 0],
            ['read', 2],
          ],
          [['announced', 0]],
        ),
      ],
      next: 'second',
      silent: [],
    },
    second: {
      rows: [mail([['read', 30]]), mail([['answered', 3]]), { ...mail(), mailboxes: undefined } as never],
      next: null,
      silent: [],
    },
  };
  const requests: unknown[] = [];
  const search = async (request: { before: string | null; left?: string }): Promise<MessagePage> => {
    requests.push(request.left);
    return pages[request.before ?? 'first'] as MessagePage;
  };
  assert.deepEqual(await loadMessageStatistics({ search }, NOW), {
    letters: 4,
    readWithinDay: 2,
    answered: 1,
  });
  assert.deepEqual(requests, ['webmail', 'webmail']);
});
