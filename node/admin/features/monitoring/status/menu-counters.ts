/** The numbers that the admin UI shows in its menu. */

import { toApprovalViewer } from '#node/admin/features/access/approvals/approvals-router.ts';
import type { ApprovalRow } from '#node/admin/features/access/approvals/approvals-service.ts';
import { countOperatorTasks } from '#node/admin/features/mail/queue/quarantined-messages.ts';
import { quarantineQuerySchema, queuedQuerySchema } from '#node/admin/features/mail/queue/queue-protocol.ts';
import type { MissingGateways } from '#node/admin/features/mail/queue/queue-types.ts';
import type { AdminContext } from '#node/admin/server/api/context.ts';
import { allAlerts } from './status-alerts.ts';
import type { GatewayStatus } from './status-types.ts';

export interface MenuCounter {
  readonly count: number;
  /** A gateway did not respond, so there may be more. */
  readonly isPartial: boolean;
}

/** A counter is null if the caller may not see the list that it counts, or if it cannot be determined. */
export interface MenuCounters {
  /** On all gateways, without the messages that wait for their senders. */
  readonly quarantined: MenuCounter | null;
  /** On all gateways. */
  readonly queued: MenuCounter | null;
  /** Requests that are waiting for a decision. */
  readonly approvals: MenuCounter | null;
  /** The caller's own requests that are approved and not yet used. */
  readonly approved: MenuCounter | null;
  /** Keys and certificates that an operator must renew now. */
  readonly expiring: MenuCounter | null;
  /** The active alerts of this gateway. */
  readonly alerts: MenuCounter | null;
}

const exactCounter = (count: number): MenuCounter => ({ count, isPartial: false });
const toCounter = ({ total, silent }: MissingGateways & { total: number }): MenuCounter => ({
  count: total,
  isPartial: silent.length > 0,
});

export async function loadMenuCounters(ctx: AdminContext): Promise<MenuCounters> {
  const { services } = ctx;
  let statusPromise: Promise<GatewayStatus> | undefined;
  const loadStatus = (): Promise<GatewayStatus> => {
    statusPromise ??= services.status.status({ skipPortProbes: true });
    return statusPromise;
  };
  /** One source that fails must not hide the other counters. Its own page reports the failure. */
  const loadCounter = async (
    procedure: string,
    count: () => Promise<MenuCounter>,
  ): Promise<MenuCounter | null> =>
    ctx.caller?.procedures.has(procedure) ? count().catch(() => null) : null;
  const countApprovals = (isCounted: (row: ApprovalRow) => boolean): Promise<MenuCounter | null> =>
    loadCounter('approvals.list', async () =>
      exactCounter((await services.approvals.list(toApprovalViewer(ctx))).filter(isCounted).length),
    );
  const [quarantined, queued, approvals, approved, expiring, alerts] = await Promise.all([
    loadCounter('queue.heldEverywhere', async () => {
      const list = await services.queue.listQuarantinedEverywhere(quarantineQuerySchema.parse({ limit: 1 }));
      return toCounter({ ...list, total: countOperatorTasks(list) });
    }),
    loadCounter('queue.queuedEverywhere', async () =>
      toCounter(await services.queue.listQueuedEverywhere(queuedQuerySchema.parse({ limit: 1 }))),
    ),
    countApprovals(({ state }) => state === 'waiting'),
    countApprovals(({ state, isOwn }) => state === 'approved' && isOwn),
    loadCounter('certificates.endings', async () => exactCounter((await loadStatus()).ending?.count ?? 0)),
    loadCounter('alarms.channels', async () =>
      exactCounter(allAlerts(await loadStatus(), Date.now()).length),
    ),
  ]);
  return { quarantined, queued, approvals, approved, expiring, alerts };
}
