/** The listeners that a failover drill can reach through the service address. */

import type { DrillNote, DrillService } from '#domain/admin/system/drill-report.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { localAddresses, stripCidrPrefix } from '#node/platform/service-address/local-addresses.ts';
import { addressesServedBy, serviceListeners } from '#node/platform/service-address/service-listeners.ts';
import { drillNote } from './drill-facts.ts';
import type { Endpoint } from './probe.ts';

const SMTP_PORT = 25;

/** Assumes that a load balancer uses the gateways' port numbers, except port 25 for the first outside listener. */
export function listDrillEndpoints(
  settings: Settings,
  skipped: readonly DrillService[],
): { endpoints: Endpoint[]; untested: DrillNote[] } {
  const { receive, webmail, portal, publish, web } = settings;
  const { name, addresses } = settings.service;
  const listeners = [
    ...receive.listeners.map((listener) => ['smtp', listener] as const),
    ['webmail', webmail?.builtIn ? webmail : undefined] as const,
    ['portal', portal] as const,
    ['key-server', publish] as const,
    ['admin-ui', web] as const,
  ];
  const mx = receive.listeners.find(({ zone }) => zone === 'outside');
  const isBalanced = addresses.length === 0;
  const endpoints: Endpoint[] = [];
  const untested = skipped.map((service) => drillNote('skipped', { service }));
  for (const [service, listener] of listeners) {
    if (!listener || skipped.includes(service)) continue;
    const { address, port } = listener;
    const balancer = name === undefined || isLoopback(address) ? [] : [name];
    const hosts = isBalanced
      ? balancer
      : addressesServedBy(listener, serviceListeners(settings), addresses, localAddresses()).map(
          stripCidrPrefix,
        );
    if (hosts.length === 0)
      untested.push(drillNote('other-address', { service, address, port: String(port) }));
    endpoints.push(
      ...hosts.map((host) => ({ service, host, port: isBalanced && listener === mx ? SMTP_PORT : port })),
    );
  }
  return { endpoints, untested };
}
