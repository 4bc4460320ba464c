/** The state of this host, and operators' actions on it. */

import { existsSync, readdirSync } from 'node:fs';
import { availableParallelism, freemem, loadavg, totalmem, uptime } from 'node:os';
import type { RunLevel } from '#domain/admin/system/machine-events.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { StatusService } from '#node/admin/features/monitoring/status/status-types.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type Alert, type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { readCounts } from '#node/cluster/shadow/protocol/counts-file.ts';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import type { ProcessName } from '#node/host/supervisor/process-table.ts';
import { createSupervisorClient } from '#node/host/supervisor/supervisor-client.ts';
import { readLogLevel, writeLogLevel } from '#node/platform/levels/log-level.ts';
import { readRunLevel, writeRunLevel } from '#node/platform/levels/run-level.ts';
import { type RecordDeps, readPendingActions, recordAction } from './action-record.ts';
import { storeRoutePassword } from './store-route-password.ts';
import type { MachineRequest, MachineState } from './system-types.ts';

const countFiles = (folder: string): number => (existsSync(folder) ? readdirSync(folder).length : 0);

export async function readMachineState(
  { layout }: RecordDeps,
  service: StatusService,
): Promise<MachineState> {
  const { hostname, version, spool, queue, processes } = await service.status();
  const nowMs = Date.now();
  return {
    hostname,
    version,
    runLevel: readRunLevel(layout),
    logLevel: readLogLevel(layout, nowMs),
    mails: {
      inLine: spool.waiting + countFiles(layout.spoolIncoming) + countFiles(layout.queueReports),
      fresh: queue.waiting - queue.deferred,
      deferred: queue.deferred,
      held: spool.held,
    },
    processes: processes.map(({ name, state }) => ({
      name,
      isUp: state === 'ready',
      isStarting: state === 'starting',
      sinceMs: state === 'ready' ? (readLockHolder(layout.root, name)?.sinceMs ?? null) : null,
    })),
    isSupervised: createSupervisorClient(layout).isAvailable(),
    bootedAtMs: Math.round(nowMs - uptime() * 1000),
    load: loadavg()[1] ?? 0, // The five-minute average.
    processors: availableParallelism(),
    memoryBytes: totalmem(),
    freeMemoryBytes: freemem(),
    freeDiskBytes: spool.freeBytes,
  };
}

/** Rejects with AdminRefusal. */
export function runHostAction(
  deps: RecordDeps,
  request: Exclude<MachineRequest, { act: 'power' }>,
  actor: Actor,
): Promise<void> {
  switch (request.act) {
    case 'run-level':
      return setRunLevel(deps, request.level, actor);
    case 'route-password':
      return storeRoutePassword(deps, request, actor);
    case 'restart':
      return restart(deps, request.process, actor);
    case 'log-level': {
      const { level, minutes } = request;
      writeLogLevel(deps.layout, level && { level, untilMs: Date.now() + minutes * MINUTE_MS });
      return recordAction(deps, { type: 'LogLevelSet', level, minutes: level ? minutes : 0 }, actor);
    }
  }
}

async function setRunLevel(deps: RecordDeps, level: RunLevel, actor: Actor): Promise<void> {
  const { layout } = deps;
  const previous = readRunLevel(layout);
  if ((previous?.level ?? 'running') === level && previous?.untilMs === undefined && !previous?.power) return;
  if (level === 'stopped' && readCounts(layout.shadowCounts)?.leaving)
    throw new AdminRefusal('not-allowed', 'host.draining');
  writeRunLevel(layout, { level, sinceMs: Date.now(), actor: actor.actor, reason: actor.reason });
  await recordAction(deps, { type: 'RunLevelSet', level }, actor);
}

async function restart(deps: RecordDeps, name: ProcessName, actor: Actor): Promise<void> {
  const result = await createSupervisorClient(deps.layout).restart(name);
  if (result.kind !== 'done') throw new AdminRefusal('not-allowed', quotedText(result.problem));
  await recordAction(deps, { type: 'ProcessRestarted', process: name }, actor);
  const [failed] = result.failed;
  if (failed)
    throw new AdminRefusal('not-allowed', 'host.restartFailed', { process: name, detail: failed.problem });
}

const UNRECORDED_ALERT_MS = 60_000; // Longer than an election in the cluster, or a restart of the `ledger`.

/** Alerts about this host: it is stopped or draining, or actions on it are not yet in the event log. */
export const systemAlerts =
  (deps: RecordDeps): AlertSource =>
  (nowMs) => {
    const alerts: Alert[] = [];
    const runLevel = readRunLevel(deps.layout);
    if (runLevel && runLevel.level !== 'running') {
      const { level, actor, reason } = runLevel;
      alerts.push(
        level === 'stopped'
          ? createAlert('red', 'gateway-stopped', { actor, reason })
          : createAlert('amber', 'gateway-draining', { actor, reason }),
      );
    }
    const count = readPendingActions(deps).filter(
      ({ by: actor }) => nowMs - actor.atMs > UNRECORDED_ALERT_MS,
    ).length;
    if (count > 0) alerts.push(createAlert('amber', 'acts-unrecorded', { number: count }));
    return alerts;
  };
