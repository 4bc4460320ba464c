/** The `route` action, which sends a copy through a named entry of the `send.routes` setting. Pure. */

import type { RecipientFacts } from '../facts.ts';
import { type Reason, reason } from '../reasons.ts';
import { isEnabled, type Rule } from '../rules/rule.ts';

/** The routes that the enabled rules name. */
export const referencedRoutes = ({
  rules,
}: {
  readonly rules: readonly Rule[];
}): { rule: string; via: string }[] =>
  rules
    .filter(isEnabled)
    .flatMap(({ name, passes }) =>
      passes.flatMap(({ actions }) =>
        actions.flatMap((action) => (action.do === 'route' ? [{ rule: name, via: action.via }] : [])),
      ),
    );

/**
 * A rule for a sender also matches that sender's mail to colleagues, which must not leave through a relay. `deliverTo` is
 * the address that the pass names, if any; the route then applies to that address.
 */
export function chooseRoute(
  route: string | undefined,
  deliverTo: string | undefined,
  { isOurs, comesBack }: RecipientFacts,
  reasons: Reason[],
): string | undefined {
  if (route === undefined) return undefined;
  const isInternal = deliverTo === undefined && (isOurs || comesBack === true);
  reasons.push(reason(isInternal ? 'step.routeNotUsed' : 'step.route', { route }));
  return isInternal ? undefined : route;
}
