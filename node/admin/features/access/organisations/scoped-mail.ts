/**
 * Mails as the operators of one organisation see them: the recipients about whom its rules decided, and what became of these.
 *
 * Of a mail from outside to two organisations each sees its own part, as if the other had not been named.
 */
import type { TraceView } from '#node/admin/features/mail/messages/cluster-traces.ts';
import type { MailParts } from '#node/admin/features/mail/messages/trace-records.ts';
import { foundByTerms } from '#node/admin/features/mail/messages/trace-search.ts';
import { termsOf } from '#node/admin/features/mail/messages/trace-terms.ts';
import type { HeldAct, QueueService } from '#node/admin/features/mail/queue/queue-types.ts';
import { notFound, type Scope } from './scope.ts';

/** What is found is compared once more with what is seen: a search must not tell who else got the mail. */
export const scopedTraceView = (scope: Scope): TraceView => ({
  of: (parts) => partsWithin(parts, scope),
  isFoundBy: (request, spoolId, parts) => foundByTerms(request, spoolId, termsOf(parts)),
});

/** Null: nothing of it is theirs. */
function partsWithin(parts: MailParts, scope: Scope): MailParts | null {
  const { received, decided, sent, acts, holds } = parts;
  const sender = received?.sender ?? null;
  const isByThem = received?.zone === 'inside' && sender !== null && scope.has(sender);
  const mayBeTheirs = (address: string): boolean => isByThem || scope.has(address);
  const seen = decided?.recipients.filter(({ recipient, ruleBook }) =>
    ruleBook ? ruleBook.organisation === scope.organisation : mayBeTheirs(recipient),
  );
  const all = received?.recipients ?? decided?.recipients.map(({ recipient }) => recipient) ?? [];
  const addresses = new Set(seen?.map(({ recipient }) => recipient) ?? all.filter(mayBeTheirs));
  if (addresses.size === 0) return null;
  const copies = new Set(seen?.flatMap((item) => item.copies.map(({ queueId }) => queueId)) ?? []);
  // A report to the sender names all for whom the mail came back.
  const isWhole = all.every((address) => addresses.has(address));
  return {
    received: received && {
      ...received,
      recipients: received.recipients.filter((address) => addresses.has(address)),
    },
    decided: decided && { ...decided, recipients: seen ?? [] },
    sent: isWhole ? sent : sent.filter(({ queueId }) => copies.has(queueId)),
    acts: acts?.filter(({ recipients }) => recipients.every((address) => addresses.has(address))),
    holds: holds?.filter(({ recipient }) => addresses.has(recipient)),
  };
}

const NOT_HELD = 'This message is not in quarantine.';
const ROWS_MAX = 500;
const ANY = { search: '', kind: null, rule: '', sender: '', recipient: '', beforeMs: null, limit: ROWS_MAX };

type ScopedQueue = Pick<QueueService, 'held' | 'heldEverywhere' | 'outline' | 'act' | 'actOnMany'>;

/** Only what is held: the queue is the gateway's own business. */
export function scopedQueue(queue: QueueService, { organisation }: Scope): ScopedQueue {
  const heldEverywhere: QueueService['heldEverywhere'] = async (query) => {
    const found = await queue.heldEverywhere({ ...query, organisation });
    return { ...found, rows: found.rows.filter((row) => row.organisation === organisation) };
  };
  /** An id may be shortened: it is looked for among theirs, and the whole one is passed on. */
  const theirs = async (input: string): Promise<string> => {
    const { rows } = await heldEverywhere({ ...ANY, search: input });
    const [item, another] = rows.filter(({ holdId }) => holdId.startsWith(input));
    if (!item || another) throw notFound(NOT_HELD);
    return item.holdId;
  };
  const held = (act: string): HeldAct => {
    if (act === 'retry' || act === 'stop' || act === 'remove') throw notFound(NOT_HELD);
    return act as HeldAct;
  };
  return {
    heldEverywhere,
    held: async () => (await queue.held()).filter((row) => row.organisation === organisation),
    outline: async (input) => queue.outline(await theirs(input)),
    act: async (request, by) =>
      queue.act({ ...request, act: held(request.act), id: await theirs(request.id) }, by),
    async actOnMany(request, by) {
      const ids = await Promise.all(request.ids.map(theirs));
      return queue.actOnMany({ ...request, act: held(request.act), ids }, by);
    },
  };
}
