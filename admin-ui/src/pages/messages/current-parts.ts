/** Narrows an action to the parts of messages that are still in the state in which the operator saw them. Pure. */

interface Quarantined {
  readonly holdId: string;
  readonly rule: string | null;
}

/** The gateways' `retry` also ends a hold, so only `resume` may be sent for a part that is on hold. */
export function appliesToQueued(
  action: string,
  { nextAttemptMs }: { nextAttemptMs: number | null },
): boolean {
  if (action === 'resume') return nextAttemptMs === null;
  return action === 'retry' || action === 'hold' ? nextAttemptMs !== null : true;
}

/**
 * A part keeps its ID when another rule quarantines it, and releasing it would then skip a rule that the operator has not
 * seen. A part that has left is kept, so that the gateway reports it.
 */
export async function withSameRule(
  parts: readonly Quarantined[],
  lookUp: (holdId: string) => Promise<readonly Quarantined[]>,
): Promise<Quarantined[]> {
  const unchanged: Quarantined[] = [];
  for (const part of parts) {
    const current = part.rule === null ? [] : await lookUp(part.holdId);
    if (!current.some(({ holdId, rule }) => holdId === part.holdId && rule !== part.rule))
      unchanged.push(part);
  }
  return unchanged;
}
