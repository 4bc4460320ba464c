/** The backup plan, and each gateway's recent backups. */

import {
  BACKUP_PLAN_STREAM,
  backupPlanDecider,
  type PlannedBackups,
} from '#domain/admin/backup/backup-plan.ts';
import { BACKUP_STREAMS, type BackupRun, backupDecider, hasPassed } from '#domain/admin/backup/backup-run.ts';
import { evolve, StateProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

const RUNS_MAX = 60; // Per gateway: two months of daily backups. The log has them all.

export interface NamedRun extends BackupRun {
  readonly name: string;
}

interface Saved {
  readonly planned: PlannedBackups | null;
  /** Newest first. */
  readonly runs: readonly NamedRun[];
}

export class BackupsProjection extends StateProjection<Saved> {
  protected state: Saved = { planned: null, runs: [] };

  apply(event: RecordedEvent): void {
    const { planned, runs } = this.state;
    if (event.stream === BACKUP_PLAN_STREAM) {
      this.state = { planned: evolve(backupPlanDecider, planned, event), runs };
    }
    const name = streamId(event, BACKUP_STREAMS);
    if (name === null) return;
    const at = runs.findIndex((run) => run.name === name);
    const run = evolve(backupDecider, runs[at] ?? null, event);
    if (!run) return;
    if (at >= 0) this.state = { planned, runs: runs.with(at, { ...run, name }) };
    else {
      const tested = this.lastTested(run.gateway);
      const dropped = this.of(run.gateway).slice(RUNS_MAX - 1);
      const retained = runs.filter((item) => item === tested || !dropped.includes(item));
      this.state = { planned, runs: [{ ...run, name }, ...retained] };
    }
  }

  get planned(): PlannedBackups | null {
    return this.state.planned;
  }

  /** The runs of all gateways, newest first. */
  get runs(): readonly NamedRun[] {
    return this.state.runs;
  }

  of(gateway: string): NamedRun[] {
    return this.state.runs.filter((run) => run.gateway === gateway);
  }

  /** The newest backup that has been restored successfully. */
  lastTested(gateway: string): NamedRun | null {
    return this.of(gateway).find(hasPassed) ?? null;
  }
}
