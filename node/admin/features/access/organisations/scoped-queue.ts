/** The quarantine as seen by one organisation's operators. The delivery queue is reserved for gateway-wide operators. */

import type { MessageCommand, QueueService } from '#node/admin/features/mail/queue/queue-types.ts';
import { notFound, type Scope } from './scope.ts';

const ROWS_MAX = 500;
const NO_FILTERS = {
  search: '',
  kind: null,
  rule: '',
  sender: '',
  recipient: '',
  beforeMs: null,
  limit: ROWS_MAX,
};

type ScopedQueue = Pick<
  QueueService,
  'listQuarantined' | 'listQuarantinedEverywhere' | 'outline' | 'act' | 'actOnMany'
>;

export function scopedQueue(queue: QueueService, { organisation }: Scope): ScopedQueue {
  const listQuarantinedEverywhere: QueueService['listQuarantinedEverywhere'] = async (query) => {
    const page = await queue.listQuarantinedEverywhere({ ...query, organisation });
    return { ...page, rows: page.rows.filter((row) => row.organisation === organisation) };
  };
  /** Resolves a possibly abbreviated ID among the organisation's messages and returns the full ID. */
  const resolveHoldId = async (input: string): Promise<string> => {
    const { rows } = await listQuarantinedEverywhere({ ...NO_FILTERS, search: input });
    const [item, secondMatch] = rows.filter(({ holdId }) => holdId.startsWith(input));
    if (!item || secondMatch) throw notFound('quarantine.notFound');
    return item.holdId;
  };
  const requireQuarantine = ({ location }: MessageCommand): void => {
    if (location !== 'quarantine') throw notFound('quarantine.notFound');
  };
  return {
    listQuarantinedEverywhere,
    listQuarantined: async () =>
      (await queue.listQuarantined()).filter((row) => row.organisation === organisation),
    outline: async (input) => queue.outline(await resolveHoldId(input)),
    async act(request, actor) {
      requireQuarantine(request);
      return queue.act({ ...request, id: await resolveHoldId(request.id) }, actor);
    },
    async actOnMany(request, actor) {
      requireQuarantine(request);
      return queue.actOnMany({ ...request, ids: await Promise.all(request.ids.map(resolveHoldId)) }, actor);
    },
  };
}
