/** The Prometheus gauges that show the gateway's status. No label contains an address, subject or user name. */

import { Gauge, type Registry } from 'prom-client';
import type { SignIn } from '#node/admin/features/access/operators/sign-in.ts';
import { allAlerts, isReady } from '#node/admin/features/monitoring/status/status-alerts.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import { CLUSTER_CONDITIONS } from '#node/admin/features/system/cluster/cluster-condition.ts';
import type { ClusterSummary } from '#node/admin/features/system/cluster/cluster-types.ts';

type CreateGauge = <L extends string>(name: string, help: string, labelNames?: L[]) => Gauge<L>;

export function createGatewayGauges(
  registry: Registry,
): (status: GatewayStatus | null, signIn: SignIn) => void {
  const gauge: CreateGauge = (name, help, labelNames = []) =>
    new Gauge({ name: `sealgate_${name}`, help, labelNames, registers: [registry] });
  const ready = gauge('ready', 'Whether the gateway accepts and processes mail');
  const up = gauge('process_up', 'Whether a gateway process responds', ['process']);
  const head = gauge('log_position', 'Position of the newest event in the event log');
  const writable = gauge('log_writable', 'Whether changes can be recorded');
  const notice = gauge('log_notice', 'Whether the event log has a notice for operators');
  const spool = gauge('spool_mails', 'Messages accepted and not yet processed', ['state']);
  const pendingEvents = gauge('outbox_facts', 'Events waiting for the event log to become writable');
  const free = gauge('spool_free_bytes', 'Free space of the spool');
  const queue = gauge('queue_mails', 'Messages queued for the next hop', ['state']);
  const copies = gauge('spool_copies', 'Second copies of accepted messages in the cluster', ['state']);
  const age = gauge('queue_oldest_seconds', 'Age of the oldest message in the queue');
  const signIns = gauge('sign_ins', 'Sign-ins to the admin UI since the process started', ['outcome']);
  const openSessions = gauge('sessions', 'Open sessions of operators');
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
  const alertGauge = gauge('alarms', 'Alerts that are currently active, including new ones', [
    'code',
    'severity',
  ]);
  const expiries = gauge(
    'expiry_timestamp_seconds',
    'When the first certificate, key or CRL of each kind expires',
    ['kind'],
  );
  const backup = gauge(
    'backup_last_success_timestamp_seconds',
    'When the newest verified backup started; 0 if there is none',
  );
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
  const up = gauge('webmail_server_up', 'Whether a webmail server responds and accepts mail', ['server']);
  const free = gauge('webmail_free_bytes', 'Free space of a webmail server', ['server']);
  const items = gauge('webmail_items', 'Messages, drafts and replies on a webmail server', ['server']);
  const waiting = gauge('webmail_mails_waiting', 'Messages that no webmail server has accepted yet');
  const refused = gauge('webmail_answers_refused', 'Messages from external users that could not be accepted');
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
  const condition = gauge('cluster_condition', 'Cluster condition: 1 for the current one', ['condition']);
  const generation = gauge('cluster_generation', 'Generation of the cluster');
  const up = gauge('cluster_member_up', 'Whether a cluster member is up', ['member', 'role']);
  const behind = gauge('cluster_member_behind_events', 'Events that a member reports it is behind', [
    'member',
  ]);
  const offline = gauge(
    'cluster_offline_changes',
    'Changes made without a majority that only this gateway has',
  );
  const clock = gauge(
    'cluster_member_clock_offset_seconds',
    "How far a member's clock is ahead of this gateway's",
    ['member'],
  );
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
