/** Describes the route that the gateway has found for an address. */
import type { TFunction } from 'i18next';
import type { RouteExplanation } from '#ui/api/types.ts';

export function describeNextHops({ hops, takeTurns: isRoundRobin }: RouteExplanation, t: TFunction): string {
  const servers = hops.map(({ host, mx, port }) =>
    mx === null ? `${host}:${port}` : t('route.mx', { domain: mx }),
  );
  return servers.join(t(isRoundRobin ? 'route.and' : 'route.else'));
}

/** The row of the mailer table that matched, or that DNS decides. */
export const describeRouteMatch = ({ row, pattern }: RouteExplanation, t: TFunction): string =>
  row === null ? t('route.dns') : t('route.row', { row, pattern });
