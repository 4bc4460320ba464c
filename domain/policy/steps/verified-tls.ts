/** The `tls` method: delivery over a connection whose server is authenticated. Pure. */

import { addressKey } from '#domain/formats/address/address.ts';
import type { Pass } from '../actions.ts';
import type { RecipientFacts, VerifiedTlsLevel } from '../facts.ts';
import { type Reason, reason } from '../reasons.ts';
import type { RuleSet } from '../rules/rule-set.ts';

/** The TLS level that delivery of a recipient's copy must meet, or the reason why TLS is not possible. */
export function chooseTls(
  { deliverTo, actions }: Pass,
  recipient: RecipientFacts,
): { readonly level: VerifiedTlsLevel } | { readonly cause: Reason } {
  const { address, isOurs, comesBack, exactProfile, tls, tlsFailure } = recipient;
  if (isOurs || comesBack) return { cause: reason('cause.internalRecipient') };
  if (exactProfile) return { cause: reason('cause.profileSmimeOnly', { profile: exactProfile }) };
  if (deliverTo !== undefined && addressKey(deliverTo) !== addressKey(address))
    return { cause: reason('cause.tls.redirected') };
  if (tlsFailure !== undefined) return { cause: reason('cause.tls.failed', { error: tlsFailure }) };
  if (!tls) return { cause: reason('cause.tls.notLookedUp') };
  const { level, cause, routes } = tls;
  const route = actions.find((action) => action.do === 'route');
  if (!route || !routes) return level ? { level } : { cause };
  return routes.includes(route.via)
    ? { level: 'listed' }
    : { cause: reason('cause.tls.ruleRoute', { route: route.via }) };
}

/** Whether this step of a decision says that TLS was not possible, for this cause. */
export const isTlsCause = (step: Reason, cause: 'failed' | 'notLookedUp'): boolean =>
  typeof step !== 'string' && Object(step.params?.cause).code === `cause.tls.${cause}`;

const usesTlsCache = new WeakMap<RuleSet, boolean>();

/** Whether any rule names the method. */
export function usesTls(ruleSet: RuleSet): boolean {
  const isUsed =
    usesTlsCache.get(ruleSet) ??
    ruleSet.rules
      .flatMap(({ passes }) => passes.flatMap(({ actions }) => actions))
      .some((action) => action.do === 'encrypt' && action.methods.includes('tls'));
  usesTlsCache.set(ruleSet, isUsed);
  return isUsed;
}
