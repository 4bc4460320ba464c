/** The key, revocation and TLS lookups that have failed, and the facts as they would otherwise be. Pure. */

import type { FailedLookup, RecipientFacts } from '../facts.ts';
import type { PlanContext } from './context.ts';
import type { Copy, RecipientPlan } from './plan.ts';
import { isEncrypted } from './protection-order.ts';

/** The failed lookups of a recipient and of the recipient's delegates. */
export const allFailedLookups = ({ failedLookups = [], absent }: RecipientFacts): readonly FailedLookup[] =>
  absent
    ? [...failedLookups, ...absent.readers.flatMap((delegate) => delegate.failedLookups ?? [])]
    : failedLookups;

/** Also those of the addresses to which `plan` forwards the message. */
export function listFailedLookups(
  { recipient, factsByAddress }: PlanContext,
  plan: RecipientPlan,
): FailedLookup[] {
  const targets = plan.copies.flatMap(({ protectFor = '' }) => factsByAddress?.get(protectFor) ?? []);
  return [recipient, ...targets].flatMap(allFailedLookups);
}

/** The facts as they would be had every failed lookup produced a usable key or TLS policy. */
export function withKeysAssumed<
  Facts extends Pick<RecipientFacts, 'possible' | 'failedLookups' | 'absent' | 'tls'>,
>(facts: Facts): Facts {
  const { failedLookups = [], absent } = facts;
  const possible = { ...facts.possible };
  for (const method of failedLookups.flatMap(({ methods }) => methods)) possible[method] = true;
  const assumesTls = failedLookups.some(({ failure }) => failure === 'tls-lookup-failed');
  const assumed: Pick<RecipientFacts, 'possible' | 'absent' | 'tls'> = {
    possible,
    tls: assumesTls ? { ...facts.tls, level: 'mta-sts', cause: '' } : facts.tls,
    absent: absent && { ...absent, readers: absent.readers.map(withKeysAssumed) },
  };
  return { ...facts, ...assumed };
}

/** Whether the copy's address would get nothing unencrypted under `withKeys`, the plan for those facts. */
export const dependsOnKey = ({ deliverTo }: Copy, withKeys: RecipientPlan): boolean =>
  withKeys.copies.every((copy) => copy.deliverTo !== deliverTo || isEncrypted(copy.protection));
