/** Procedures for the gateway's health: processes, queues and alerts. */

import { queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import { isClusterAlert } from './cluster-alerts.ts';
import { loadMenuCounters } from './menu-counters.ts';
import { allAlerts } from './status-alerts.ts';
import type { GatewayStatus } from './status-types.ts';

/** Every operator sees the alerts, but not necessarily whose keys and certificates they concern. */
function withoutOwners(status: GatewayStatus): GatewayStatus {
  const { undecidedKeys, ending } = status;
  const maskAddress = (name: string): string => (name.includes('@') ? '…' : name);
  return {
    ...status,
    undecidedKeys: { ...undecidedKeys, address: maskAddress(undecidedKeys.address) },
    ending: ending && { ...ending, name: maskAddress(ending.name) },
  };
}

export const statusRouter = router({
  /** How many items need attention, in the lists that the caller may see. */
  counters: queryProcedure({
    access: 'signed-in',
    scope: 'organisation',
    supportsPastView: false,
    discloses: 'nothing',
  }).query(({ ctx }) => loadMenuCounters(ctx)),
  overview: queryProcedure({
    access: 'signed-in',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  }).query(async ({ ctx }) => {
    const fullStatus = await ctx.services.status.status();
    const status = ctx.caller?.procedures.has('certificates.list') ? fullStatus : withoutOwners(fullStatus);
    const alerts = allAlerts(status, Date.now());
    return {
      status,
      alarms: alerts,
      clusterAlarms: alerts.filter(isClusterAlert),
      sessions: ctx.signIn.sessions.count(),
    };
  }),
});
