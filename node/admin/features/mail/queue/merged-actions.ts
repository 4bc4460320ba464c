/** Carries out the actions that another gateway has recorded, on the messages that are still here (offline-conflicts.ts). */
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { OperatorActions } from '#node/cluster/shadow/owner/operator-actions.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { isBeingReleased } from '#node/storage/spool/quarantine-folder.ts';
import { extractSpoolId } from '#node/storage/spool/spool-id.ts';
import type { MessageStore, WaitingMessage } from './message-store.ts';
import type { MessageStores } from './operator-commands.ts';

const HOLD_CONCURRENCY = 50;

/** By spool ID. */
export type Removals = ReadonlyMap<string, OperatorActions>;

function findRemoval(
  { id, recipients, isReport }: WaitingMessage,
  removals: Removals,
): 'delete' | 'bounce' | null {
  const actions = removals.get(extractSpoolId(id) ?? '');
  if (actions?.deletedQueueIds.includes(id)) return 'delete';
  if (!actions || isReport || recipients.length === 0) return null;
  if (recipients.every((address) => actions.deleted.includes(address))) return 'delete';
  const removed = [...actions.deleted, ...actions.bounced];
  return recipients.every((address) => removed.includes(address)) ? 'bounce' : null;
}

export async function applyRemovals(
  layout: Layout,
  { spool, queue, quarantine }: MessageStores,
  removals: Removals,
  actor: Actor,
): Promise<void> {
  async function removeFrom<Message extends WaitingMessage>(
    store: MessageStore<Message, 'delete' | 'bounce'>,
    isExempt: (message: Message) => boolean = () => false,
  ): Promise<void> {
    for (const message of store.list()) {
      const action = findRemoval(message, removals);
      if (action !== null && !isExempt(message)) await store.apply(message, { action }, actor);
    }
  }
  await spool.load();
  await removeFrom(spool, ({ entry }) => entry.held); // One on hold is in the quarantine.
  await removeFrom(queue);
  await removeFrom(quarantine, ({ id }) => isBeingReleased(layout, id));
}

export async function applyHolds(
  { spool, queue }: MessageStores,
  queueIds: ReadonlySet<string>,
  actor: Actor,
): Promise<void> {
  async function holdIn<Message extends WaitingMessage>(store: MessageStore<Message, 'hold'>): Promise<void> {
    const messages = store.list().filter(({ id }) => queueIds.has(id));
    const hold = (message: Message) => store.apply(message, { action: 'hold' }, actor);
    while (messages.length > 0) await Promise.all(messages.splice(0, HOLD_CONCURRENCY).map(hold));
  }
  await Promise.all([holdIn(spool), holdIn(queue)]);
}
