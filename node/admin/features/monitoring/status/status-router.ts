/** Procedures for the gateway's health: processes, queues and alerts. */

import { read, router } from '#node/admin/server/api/trpc.ts';
import { isClusterAlert } from './cluster-alerts.ts';
import { menuCounters } from './menu-counters.ts';
import { allAlerts } from './status-alerts.ts';
import type { GatewayStatus } from './status-types.ts';

/** Every operator sees the alerts, but not necessarily whose keys and certificates they concern. */
function withoutOwners(status: GatewayStatus): GatewayStatus {
  const { undecidedKeys, ending } = status;
  const hidden = (name: string): string => (name.includes('@') ? '…' : name);
  return {
    ...status,
    undecidedKeys: { ...undecidedKeys, address: hidden(undecidedKeys.address) },
    ending: ending && { ...ending, name: hidden(ending.name) },
  };
}

export const statusRouter = router({
  /** How many items need attention, in the lists that the caller may see. */
  counters: read({ access: 'signed-in', scope: 'organisation', past: false, discloses: 'nothing' }).query(
    ({ ctx }) => menuCounters(ctx),
  ),
  overview: read({ access: 'signed-in', scope: 'gateway', past: false, discloses: 'nothing' }).query(
    async ({ ctx }) => {
      const full = await ctx.services.status.status();
      const status = ctx.caller?.procedures.has('certificates.list') ? full : withoutOwners(full);
      const alarms = allAlerts(status, Date.now());
      return {
        status,
        alarms,
        clusterAlarms: alarms.filter(isClusterAlert),
        sessions: ctx.signIn.sessions.count(),
      };
    },
  ),
});
