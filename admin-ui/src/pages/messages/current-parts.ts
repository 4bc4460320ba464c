/** Restricts an action to the message parts whose state has not changed since the operator saw them. */

interface QuarantinedPart {
  readonly holdId: string;
  readonly rule: string | null;
}

/** The API's `retry` also ends a hold, so a part that is on hold (it has no next attempt) can be resumed but not retried. */
export function appliesToQueued(
  action: string,
  { nextAttemptMs }: { nextAttemptMs: number | null },
): boolean {
  if (action === 'resume') return nextAttemptMs === null;
  return action === 'retry' || action === 'hold' ? nextAttemptMs !== null : true;
}

/**
 * A part keeps its ID when another rule quarantines it, and releasing it would then skip a rule that the operator has not
 * seen. A part that has left quarantine is kept, so that the gateway reports it.
 */
export async function filterUnchangedRule(
  parts: readonly QuarantinedPart[],
  lookUp: (holdId: string) => Promise<readonly QuarantinedPart[]>,
): Promise<QuarantinedPart[]> {
  const unchanged: QuarantinedPart[] = [];
  for (const part of parts) {
    const current = part.rule === null ? [] : await lookUp(part.holdId);
    if (!current.some(({ holdId, rule }) => holdId === part.holdId && rule !== part.rule))
      unchanged.push(part);
  }
  return unchanged;
}
