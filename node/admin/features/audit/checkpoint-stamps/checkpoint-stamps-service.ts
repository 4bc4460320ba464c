/** Time-stamping of the event log: the setting, the latest stamp, and the alert on failure. */

import { stampIntervalSetting } from '#domain/admin/audit/checkpoint-stamp.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { recordSetting, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface CheckpointStampsState {
  /** Null if time-stamping is off. */
  readonly everyMinutes: number | null;
  /** The latest stamp. `authority` names the time-stamping authority (TSA). */
  readonly last: { readonly position: string; readonly authority: string; readonly atMs: number } | null;
  /** The failure since the latest stamp, if any. `why` is its error message. */
  readonly failure: { readonly why: string; readonly sinceMs: number } | null;
  /** Whether there are events that no stamp covers. */
  readonly hasUnstamped: boolean;
}

export function createCheckpointStampsService(deps: ServiceDeps) {
  const { checkpointStamps, timeStamps } = deps.models;
  return {
    async state(): Promise<CheckpointStampsState> {
      const { everyMinutes, stamps, hasUnstamped } = checkpointStamps;
      const { last, failure } = stamps;
      return {
        everyMinutes,
        hasUnstamped,
        last: last && { position: last.position, authority: last.authority, atMs: last.at },
        failure: failure && everyMinutes !== null ? { why: failure.why, sinceMs: failure.at } : null,
      };
    },
    /** Fails if no time stamp server is configured. */
    async configure({ everyMinutes }: { everyMinutes: number | null }, actor: Actor) {
      if (everyMinutes !== null && timeStamps.servers.length === 0)
        throw new AdminRefusal('not-allowed', 'audit.noTimeStampServer');
      await recordSetting(deps, stampIntervalSetting, everyMinutes, actor);
    },
  };
}

export function checkpointStampAlerts({ checkpointStamps }: ReadModels): AlertSource {
  return () => {
    const { everyMinutes, stamps } = checkpointStamps;
    if (everyMinutes === null || !stamps.failure) return [];
    return [createAlert('amber', 'log-not-stamped', { why: stamps.failure.why })];
  };
}
