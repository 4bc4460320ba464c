/**
 * The plan for a recipient after a key or revocation lookup has failed. Pure.
 *
 * The plan without the key is compared with the plan that the key would have given. If the first protects as well, the failure
 * does not matter. Otherwise the message waits (node/mail/protect/pipeline/plan/pending-lookups.ts), and then follows the plan without the
 * key, with one exception: it is bounced instead of being sent unencrypted.
 */

import type { FailedLookup, MailFacts, RecipientFacts } from '../facts.ts';
import { joinReasons, reason, uniqueReasons } from '../reasons.ts';
import { isAtLeastAsProtective } from './compare-plans.ts';
import { bounceOrQuarantine, type Copy, type RecipientPlan } from './plan.ts';
import { planEffectKey } from './plan-uncertain.ts';

/** The failed lookups of a recipient and of the recipient's delegates. */
export const allFailedLookups = ({ failedLookups = [], absent }: RecipientFacts): readonly FailedLookup[] =>
  absent
    ? [...failedLookups, ...absent.readers.flatMap((delegate) => delegate.failedLookups ?? [])]
    : failedLookups;

/** The facts as they would be had every failed lookup produced a usable key or TLS policy. */
export function withKeysAssumed<
  Facts extends Pick<RecipientFacts, 'possible' | 'failedLookups' | 'absent' | 'tls'>,
>(facts: Facts): Facts {
  const { failedLookups = [], absent } = facts;
  const possible = { ...facts.possible };
  for (const method of failedLookups.flatMap(({ methods }) => methods)) possible[method] = true;
  return {
    ...facts,
    possible,
    ...(failedLookups.some(({ failure }) => failure === 'tls-lookup-failed') && {
      tls: { ...facts.tls, level: 'mta-sts', cause: '' },
    }),
    ...(absent && { absent: { ...absent, readers: absent.readers.map(withKeysAssumed) } }),
  };
}

/** `withKeys` is the plan for the facts from `withKeysAssumed`. `failed` covers the recipient and the rule's forwarding targets. */
export function planFailedLookup(
  plan: RecipientPlan,
  withKeys: RecipientPlan,
  failed: readonly FailedLookup[],
  mail: MailFacts,
): RecipientPlan {
  const [first] = failed;
  if (!first || planEffectKey(plan) === planEffectKey(withKeys)) return plan;
  if (plan.end.kind === 'delivered' && isAtLeastAsProtective(plan, withKeys)) return plan;
  const causes = uniqueReasons(failed.map(({ failure, why }) => reason(`step.${failure}`, { cause: why })));
  const waiting = { ...plan, awaitsLookup: joinReasons(causes), reasons: [...plan.reasons, ...causes] };
  const end = bounceOrQuarantine(mail, first.failure, '');
  const isExposed = (copy: Copy): boolean =>
    isUnencrypted(copy) &&
    !withKeys.copies.some((other) => other.deliverTo === copy.deliverTo && isUnencrypted(other));
  if (!plan.copies.some(isExposed)) {
    const isBouncedByFailure = plan.end.kind === 'back-to-sender' && withKeys.end.kind !== 'back-to-sender';
    return isBouncedByFailure ? { ...waiting, end } : waiting;
  }
  if (first.allowsUnencrypted && !failed.some(({ isKeyKnown }) => isKeyKnown))
    return {
      ...waiting,
      reasons: [...waiting.reasons, reason('step.sentAfterFailedLookup')],
    };
  return {
    ...waiting,
    copies: [],
    end,
    reasons: [
      ...waiting.reasons,
      reason(first.failure === 'tls-lookup-failed' ? 'step.tls.mayExist' : 'step.keyMayExist'),
    ],
  };
}

const isUnencrypted = ({ protection }: Copy): boolean => protection.encrypt === null;
