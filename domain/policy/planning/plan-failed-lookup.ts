/**
 * The plan for a recipient after a key or revocation lookup has failed. Pure.
 *
 * The plan without the key is compared with the plan that the key would have given. If the first protects as well, the failure
 * does not matter. Otherwise the message waits (node/mail/pipeline/plan/pending-lookups.ts), and then follows the plan without the
 * key, with one exception: it is bounced instead of being sent unencrypted.
 */

import { joinReasons, reason, uniqueReasons } from '../reasons.ts';
import type { PlanContext } from './context.ts';
import { dependsOnKey, listFailedLookups } from './failed-lookups.ts';
import { type Floor, findShortfall, requirementsOf } from './floor.ts';
import { bounceOrQuarantine, planEffectKey, type RecipientPlan, withReasons } from './plan.ts';
import { canReplace, isEncrypted } from './protection-order.ts';

/** `withKeys` is the plan for the facts from `withKeysAssumed`. */
export function planFailedLookup(
  plan: RecipientPlan,
  withKeys: RecipientPlan,
  context: PlanContext,
  floor: Floor,
): RecipientPlan {
  const failed = listFailedLookups(context, withKeys);
  const [first] = failed;
  if (!first || planEffectKey(plan) === planEffectKey(withKeys)) return plan;
  const required = requirementsOf(floor, 'failed-lookup');
  if (canReplace(plan, withKeys) && !findShortfall(required, plan)) return plan;
  const causes = uniqueReasons(failed.map(({ failure, why }) => reason(`step.${failure}`, { cause: why })));
  const waiting = withReasons({ ...plan, awaitsLookup: joinReasons(causes) }, ...causes);
  const end = bounceOrQuarantine(context.mail, first.failure, '');
  const isExposed = plan.copies.some((copy) => !isEncrypted(copy.protection) && dependsOnKey(copy, withKeys));
  if (!isExposed) {
    const isBouncedByFailure = plan.end.kind === 'back-to-sender' && withKeys.end.kind !== 'back-to-sender';
    return isBouncedByFailure ? { ...waiting, end } : waiting;
  }
  if (required.length === 0) return withReasons(waiting, reason('step.sentAfterFailedLookup'));
  const step = reason(first.failure === 'tls-lookup-failed' ? 'step.tls.mayExist' : 'step.keyMayExist');
  return withReasons({ ...waiting, copies: [], end }, step);
}
