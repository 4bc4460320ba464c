/** The backup plan, and each gateway's recent backups. */

import {
  BACKUP_PLAN_STREAM,
  type BackupPlanState,
  backupPlanDecider,
} from '#domain/admin/backup/backup-plan.ts';
import {
  BACKUP_STREAMS,
  type BackupRun,
  backupDecider,
  hasPassedRestoreTest,
} from '#domain/admin/backup/backup-run.ts';
import { evolve, StateProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

const RUNS_MAX = 60; // Per gateway: two months of daily backups. The log has them all.

export interface NamedRun extends BackupRun {
  readonly name: string;
}

interface BackupsState {
  readonly planState: BackupPlanState | null;
  /** Newest first. */
  readonly runs: readonly NamedRun[];
}

export class BackupsProjection extends StateProjection<BackupsState> {
  protected state: BackupsState = { planState: null, runs: [] };

  apply(event: RecordedEvent): void {
    const { planState, runs } = this.state;
    if (event.stream === BACKUP_PLAN_STREAM) {
      this.state = { planState: evolve(backupPlanDecider, planState, event), runs };
    }
    const name = streamId(event, BACKUP_STREAMS);
    if (name === null) return;
    const index = runs.findIndex((run) => run.name === name);
    const run = evolve(backupDecider, runs[index] ?? null, event);
    if (!run) return;
    const namedRun = { ...run, name };
    this.state = {
      planState,
      runs: index >= 0 ? runs.with(index, namedRun) : [namedRun, ...this.#listRetainedRuns(run.gateway)],
    };
  }

  /** The runs that remain when this gateway adds one. Its last tested backup always does. */
  #listRetainedRuns(gateway: string): NamedRun[] {
    const lastTested = this.findLastTested(gateway);
    const excessRuns = this.listByGateway(gateway).slice(RUNS_MAX - 1);
    return this.state.runs.filter((run) => run === lastTested || !excessRuns.includes(run));
  }

  get planState(): BackupPlanState | null {
    return this.state.planState;
  }

  /** The runs of all gateways, newest first. */
  get runs(): readonly NamedRun[] {
    return this.state.runs;
  }

  listByGateway(gateway: string): NamedRun[] {
    return this.state.runs.filter((run) => run.gateway === gateway);
  }

  /** The newest backup that has been restored successfully. */
  findLastTested(gateway: string): NamedRun | null {
    return this.listByGateway(gateway).find(hasPassedRestoreTest) ?? null;
  }
}
