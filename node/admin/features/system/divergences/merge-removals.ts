/**
 * Records the deletions and bounces of waiting messages among the diverged events. When the merge ends, every gateway
 * carries them out, or reports that it has delivered the message (node/admin/features/mail/queue/offline-conflicts.ts).
 */
import { parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { REMOVAL_KINDS } from '#domain/mail/message-actions.ts';
import type { Change } from '#node/mail/protect/offline/merge-rule.ts';
import type { DivergedEvent } from '#node/storage/ledger/diverged-events.ts';
import type { MergeContext, MergeItem } from './merge-context.ts';

const readPart = ({ payload }: DivergedEvent): unknown =>
  (parseCanonicalJson(payload) as { part?: unknown }).part;

export async function planRemovals(context: MergeContext): Promise<MergeItem[]> {
  const items: MergeItem[] = [];
  for (const events of context.streams.values()) {
    for (const [index, source] of events.entries()) {
      if (!REMOVAL_KINDS.includes(source.kind)) continue;
      // A release cancels a pending bounce.
      const isReleased = events
        .slice(index + 1)
        .some((later) => later.kind === 'HeldMailReleased' && readPart(later) === readPart(source));
      if (isReleased) continue;
      const change: Change = [context.copy(source)];
      items.push({
        kind: 'message-removal',
        sources: [source],
        state: (await context.isRecorded(source)) ? 'merged' : 'pending',
        apply: () => context.merge({ merge: async () => change }, change),
      });
    }
  }
  return items;
}
