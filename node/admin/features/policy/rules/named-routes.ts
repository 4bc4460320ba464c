/** Checks the routes that rules choose against this gateway's `send.routes`. */

import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { referencedRoutes } from '#domain/policy/steps/route.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { findNamedRoute } from '#node/mail/routing/mailer-table.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { listQueuedRoutes } from '#node/storage/queue/queue-listing.ts';

/** The names that a rule set may use. `owner` is its organisation, or null for the shared one. */
export const listRouteNames = ({ send }: Settings, owner: string | null): string[] =>
  send.routes.flatMap((route) => {
    if (route.name === undefined || route !== findNamedRoute(send.routes, route.name)) return [];
    const isAvailableToOwner = (route.organisation ?? owner) === owner;
    return isAvailableToOwner ? [route.name] : [];
  });

/** The refusal does not reveal whether another organisation has a route of that name. */
export function requireKnownRoutes(ruleSet: RuleSet, names: readonly string[]): void {
  const unknownRoute = referencedRoutes(ruleSet).find(({ via }) => !names.includes(via));
  if (unknownRoute)
    throw new AdminRefusal('not-allowed', 'policy.unknownRoute', {
      rule: unknownRoute.rule,
      route: unknownRoute.via,
    });
}

export const routeAlerts =
  ({ models, settings, layout }: Pick<ServiceDeps, 'models' | 'settings' | 'layout'>): AlertSource =>
  () => {
    const used = [...models.policy.allPublished()].flatMap(({ book }) =>
      referencedRoutes(book).map(({ via }) => via),
    );
    const waiting = listQueuedRoutes(layout);
    return [...new Set([...used, ...waiting])]
      .filter((name) => findNamedRoute(settings.send.routes, name) === null)
      .map((name) => createAlert(waiting.has(name) ? 'red' : 'amber', 'route-unknown', { name }));
  };
