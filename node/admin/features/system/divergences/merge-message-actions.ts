/**
 * Records the deletions, bounces and holds of waiting messages among the diverged events. When the merge ends, every
 * gateway carries them out (node/admin/features/mail/queue/offline-conflicts.ts).
 */
import { parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import {
  HOLD_KINDS,
  type HoldChange,
  messageActionsDecider,
  REMOVAL_KINDS,
  toHoldChange,
} from '#domain/mail/message-actions.ts';
import type { Change } from '#node/mail/offline/merge-rule.ts';
import type { DivergedEvent } from '#node/storage/ledger/diverged-events.ts';
import type { MergeKind } from './divergence-types.ts';
import type { MergeContext, MergeItem } from './merge-context.ts';

/** Undefined for an action on a domain. */
const readPart = ({ payload }: DivergedEvent): unknown =>
  (parseCanonicalJson(payload) as { part?: unknown }).part;

const readEffect = (event: DivergedEvent): HoldChange['effect'] | undefined =>
  HOLD_KINDS.includes(event.kind)
    ? toHoldChange(decodeEvent(messageActionsDecider, event))?.effect
    : undefined;

/** Null if there is nothing to carry out. `later` are the events that follow it in its stream. */
function classify(source: DivergedEvent, later: readonly DivergedEvent[]): MergeKind | null {
  const samePart = later.filter((event) => readPart(event) === readPart(source));
  // A release cancels a pending bounce.
  if (REMOVAL_KINDS.includes(source.kind))
    return samePart.some(({ kind }) => kind === 'HeldMailReleased') ? null : 'message-removal';
  const effect = readEffect(source);
  const isStillOnHold = effect === 'hold' && !samePart.some((event) => readEffect(event) === 'release');
  return isStillOnHold || effect === 'remove' ? 'message-hold' : null;
}

export async function planMessageActions(context: MergeContext): Promise<MergeItem[]> {
  const items: MergeItem[] = [];
  for (const stream of context.streams.values()) {
    const actions = stream.filter(({ kind }) => REMOVAL_KINDS.includes(kind) || HOLD_KINDS.includes(kind));
    for (const [index, source] of actions.entries()) {
      const kind = classify(source, actions.slice(index + 1));
      if (kind === null) continue;
      const change: Change = [context.copy(source)];
      items.push({
        kind,
        sources: [source],
        state: (await context.isRecorded(source)) ? 'merged' : 'pending',
        apply: () => context.applyRule({ merge: async () => change }, change),
      });
    }
  }
  return items;
}
