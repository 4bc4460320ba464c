/** Counts this gateway's part of each topic for the other gateways (gateway-counts.ts). */
import type { AdminServices } from '#node/admin/server/api/context.ts';
import { type PeerHandler, peerHandler } from '#node/cluster/requests/gateway-requests.ts';
import { type CountsRequest, GATEWAY_COUNTS } from './gateway-counts.ts';
import { allAlerts } from './status-alerts.ts';

type Counter = (services: AdminServices, days: number) => Promise<Record<string, number>>;

const sum = <Row>(rows: readonly Row[], count: (row: Row) => number): number =>
  rows.reduce((total, row) => total + count(row), 0);

const COUNTERS: Readonly<Record<CountsRequest['topic'], Counter>> = {
  async status(services) {
    const status = await services.status.status({ skipPortProbes: true });
    const { spool, queue } = status;
    // The requesting gateway shows the cluster's alerts itself.
    const alerts = allAlerts(status, Date.now()).filter(({ of, isEcho }) => of === 'gateway' && !isEcho);
    return {
      processing: spool.waiting,
      quarantined: spool.held,
      queued: queue.waiting,
      deferred: queue.deferred,
      alerts: alerts.length,
    };
  },
  async alerts(services) {
    // The requesting gateway lists the cluster's incidents itself.
    const history = (await services.alerts.history()).filter(({ isIncident }) => !isIncident);
    return { raised: history.length, active: history.filter(({ endedAtMs }) => endedAtMs === null).length };
  },
  async tlsResults(services, days) {
    const { succeeded, failed } = await services.tlsOut.statistics({ days });
    return { succeeded, failed };
  },
  async tlsReports(services, days) {
    const rows = await services.tlsOut.listReportedResults({ days });
    return { succeeded: sum(rows, (row) => row.succeeded), failed: sum(rows, (row) => row.failed) };
  },
  async devices(services) {
    const { devices, refused } = await services.devices.state();
    return {
      seen: devices.filter(({ last }) => last !== null).length,
      rejected: sum(refused, (row) => row.count),
    };
  },
  async scanners(services) {
    const { scanners } = await services.scanners.state();
    return {
      clean: sum(scanners, ({ counts }) => counts.clean),
      infected: sum(scanners, ({ counts }) => counts.infected),
      unscannable: sum(scanners, ({ counts }) => counts.unscannable),
      failed: sum(scanners, ({ counts }) => counts.failed),
      down: scanners.filter(({ state }) => state === 'down').length,
    };
  },
  rejections: async (services) => ({ rejected: (await services.connectionRules.listRejections()).length }),
};

export const gatewayCountsHandler = (services: AdminServices): PeerHandler =>
  peerHandler(GATEWAY_COUNTS, ({ topic, days }) => COUNTERS[topic](services, days));
