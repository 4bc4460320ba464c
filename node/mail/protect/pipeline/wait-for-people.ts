/** A mail waits in the spool while a directory does not say what its rule asks about somebody, but not for ever. */
import type { RecipientPlan } from '#domain/policy/plan.ts';

/** The mail waits (node/mail/protect/fault.ts). */
class PersonUnknownYet extends Error {
  readonly code = 'person-unknown-yet';
}

export function waitForPeople(plans: readonly RecipientPlan[], receivedAtMs: number, nowMs: number): void {
  // A clock that was set back must not make it wait for as long.
  const waitedMs = Math.abs(nowMs - receivedAtMs);
  for (const { inDoubt } of plans)
    if (inDoubt && waitedMs < inDoubt.waitMs) throw new PersonUnknownYet(inDoubt.why);
}
