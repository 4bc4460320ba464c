/** The result that a sender sees for each recipient before sending (docs/reference/mail-add-in.md). It names no rule. Pure. */

import type { Method } from '../facts.ts';
import type { RecipientPlan } from '../planning/plan.ts';

const UNLOCKED_RESULTS = ['unencrypted', 'bounce', 'undecided', 'internal'] as const;

/** `encrypted`: the method is decided when the message is sent. */
export type PreviewResult = Method | 'encrypted' | (typeof UNLOCKED_RESULTS)[number];

/** Whether clients show the result with a lock. */
export const isLocked = (result: PreviewResult): boolean =>
  !UNLOCKED_RESULTS.some((unlocked) => unlocked === result);

/** The result of an external recipient's plan. A quarantine, a deletion or a diversion is not revealed. */
function toResult({ recipient, end, copies, inDoubt }: RecipientPlan): PreviewResult {
  if (inDoubt) return 'undecided';
  if (end.kind === 'back-to-sender') return 'bounce';
  const ownCopies = end.kind === 'delivered' ? copies.filter(({ deliverTo }) => deliverTo === recipient) : [];
  const [first, ...others] = new Set(ownCopies.map(({ protection }) => protection.encrypt));
  if (first === undefined) return 'undecided';
  if (first === null || others.includes(null)) return 'unencrypted';
  return others.length > 0 ? 'encrypted' : first;
}

/**
 * `ordinary` is the plan for a short, new message, and `alternatives` are those that unknown facts could lead to. An
 * alternative that stops the message exposes nothing, so the result is still shown with a lock.
 */
export function summarisePlans(
  ordinary: RecipientPlan,
  alternatives: readonly RecipientPlan[],
): PreviewResult {
  const result = toResult(ordinary);
  const others = alternatives.map(toResult);
  if (others.every((other) => other === result)) return result;
  return isLocked(result) && !others.includes('unencrypted') ? 'encrypted' : 'undecided';
}
