/** The Prometheus gauges that show the gateway's status. */

import { Gauge, type Registry } from 'prom-client';
import type { SignIn } from '#node/admin/features/access/operators/sign-in.ts';
import { METRICS, type MetricName } from '#node/admin/features/monitoring/metrics/metric-catalogue.ts';
import { allAlerts, isReady } from '#node/admin/features/monitoring/status/status-alerts.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import { CLUSTER_CONDITIONS } from '#node/admin/features/system/cluster/cluster-condition.ts';
import type { ClusterSummary } from '#node/admin/features/system/cluster/cluster-types.ts';

type CreateGauge = <Name extends MetricName>(name: Name) => Gauge<(typeof METRICS)[Name]['labels'][number]>;

export function createGatewayGauges(
  registry: Registry,
): (status: GatewayStatus | null, signIn: SignIn) => void {
  const gauge: CreateGauge = (name) =>
    new Gauge({ name, help: METRICS[name].help, labelNames: METRICS[name].labels, registers: [registry] });
  const ready = gauge('sealgate_ready');
  const up = gauge('sealgate_process_up');
  const head = gauge('sealgate_log_position');
  const writable = gauge('sealgate_log_writable');
  const notice = gauge('sealgate_log_notice');
  const spool = gauge('sealgate_spool_mails');
  const pendingEvents = gauge('sealgate_outbox_facts');
  const free = gauge('sealgate_spool_free_bytes');
  const queue = gauge('sealgate_queue_mails');
  const copies = gauge('sealgate_spool_copies');
  const age = gauge('sealgate_queue_oldest_seconds');
  const signIns = gauge('sealgate_sign_ins');
  const openSessions = gauge('sealgate_sessions');
  const recordCluster = createClusterGauges(gauge);
  const recordWebmail = createWebmailGauges(gauge);
  const recordAlerts = createAlertGauges(gauge);
  return (status, signIn) => {
    recordAlerts(status);
    recordCluster(status?.cluster ?? null);
    recordWebmail(status?.webmail ?? null);
    ready.set(Number(status !== null && isReady(status)));
    signIns.set({ outcome: 'right' }, signIn.counts.signedIn);
    signIns.set({ outcome: 'wrong' }, signIn.counts.wrong);
    signIns.set({ outcome: 'locked' }, signIn.counts.wait);
    openSessions.set(signIn.sessions.count());
    if (status === null) return;
    for (const { name, state } of status.processes) up.set({ process: name }, Number(state === 'ready'));
    head.set(Number(status.log?.head ?? 0));
    writable.set(Number(status.log?.writable ?? false));
    notice.set(Number(status.log !== null && status.log.notice !== ''));
    spool.set({ state: 'waiting' }, status.spool.waiting);
    spool.set({ state: 'held' }, status.spool.held);
    if (status.copies !== null) {
      for (const [state, count] of Object.entries(status.copies))
        if (typeof count === 'number') copies.set({ state }, count);
    }
    const blocked = status.line.waits.reduce((sum, { mails }) => sum + mails, 0);
    spool.set({ state: 'blocked' }, blocked);
    pendingEvents.set(status.line.facts);
    free.set(status.spool.freeBytes);
    queue.set({ state: 'fresh' }, status.queue.waiting - status.queue.deferred);
    queue.set({ state: 'deferred' }, status.queue.deferred);
    age.set(status.queue.oldestMs === null ? 0 : Math.max(0, (Date.now() - status.queue.oldestMs) / 1000));
  };
}

/** Gauges for active alerts, expiry times and the latest backup. */
function createAlertGauges(gauge: CreateGauge): (status: GatewayStatus | null) => void {
  const alertGauge = gauge('sealgate_alarms');
  const expiries = gauge('sealgate_expiry_timestamp_seconds');
  const backup = gauge('sealgate_backup_last_success_timestamp_seconds');
  return (status) => {
    for (const metric of [alertGauge, expiries]) metric.reset();
    if (status === null) return;
    backup.set(Math.floor((status.backupAtMs ?? 0) / 1000));
    for (const { code, severity } of allAlerts(status, Date.now())) alertGauge.inc({ code, severity });
    for (const [kind, atMs] of Object.entries(status.firstEndsMs))
      expiries.set({ kind }, Math.floor(atMs / 1000));
  };
}

/** Populated only while the gateway knows a webmail server. */
function createWebmailGauges(gauge: CreateGauge): (webmail: GatewayStatus['webmail']) => void {
  const up = gauge('sealgate_webmail_server_up');
  const free = gauge('sealgate_webmail_free_bytes');
  const items = gauge('sealgate_webmail_items');
  const waiting = gauge('sealgate_webmail_mails_waiting');
  const refused = gauge('sealgate_webmail_answers_refused');
  return (webmail) => {
    for (const metric of [up, free, items]) metric.reset();
    waiting.set(webmail?.mails ?? 0);
    refused.set(webmail?.refusedPosts ?? 0);
    for (const { name, problem, counts } of webmail?.servers ?? []) {
      up.set({ server: name }, Number(problem === null));
      if (counts === null) continue;
      free.set({ server: name }, counts.freeBytes);
      items.set({ server: name }, counts.items);
    }
  };
}

/** Populated only while this gateway is a cluster member. */
function createClusterGauges(gauge: CreateGauge): (cluster: ClusterSummary | null) => void {
  const condition = gauge('sealgate_cluster_condition');
  const generation = gauge('sealgate_cluster_generation');
  const up = gauge('sealgate_cluster_member_up');
  const behind = gauge('sealgate_cluster_member_behind_events');
  const offline = gauge('sealgate_cluster_offline_changes');
  const clock = gauge('sealgate_cluster_member_clock_offset_seconds');
  return (cluster) => {
    for (const metric of [condition, generation, up, behind, clock, offline]) metric.reset();
    if (cluster === null) return;
    for (const candidate of CLUSTER_CONDITIONS)
      condition.set({ condition: candidate }, Number(candidate === cluster.condition));
    generation.set(cluster.generation);
    offline.set(cluster.offline.changes);
    for (const { name, role, alive, behind: events, clockOffsetMs } of cluster.members) {
      if (alive !== null) up.set({ member: name, role }, Number(alive));
      if (events !== null) behind.set({ member: name }, events);
      if (clockOffsetMs !== null) clock.set({ member: name }, Math.round(clockOffsetMs / 1000));
    }
  };
}
