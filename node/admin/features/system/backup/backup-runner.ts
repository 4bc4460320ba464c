/** Runs this gateway's backups one at a time, on schedule or on request, and records each in the event log. */

import { randomUUID } from 'node:crypto';
import { targetLocation } from '#domain/admin/backup/backup-plan.ts';
import { type BackupResult, backupDecider, backupStream } from '#domain/admin/backup/backup-run.ts';
import { Lock } from '#domain/kernel/lock.ts';
import { SECOND_MS } from '#domain/kernel/time-units.ts';
import { formatBackupName } from '#node/admin/backup/format/backup-name.ts';
import { RESTORES } from '#node/admin/backup/pending-restores.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { PendingEvents } from '#node/storage/pending/pending-events.ts';
import { getBackupStatus } from './backup-status.ts';
import type { BackupProgress } from './backup-types.ts';
import { makeBackup } from './make-backup.ts';

export class BackupRunner {
  progress: BackupProgress | null = null;
  readonly #deps: ServiceDeps;
  readonly #stopping = new AbortController();
  /** Results not yet recorded in the event log, by backup name. */
  readonly #unrecordedResults = new Map<string, BackupResult>();
  #running: Promise<void> | null = null;
  readonly #pollLock = new Lock();

  constructor(deps: ServiceDeps) {
    this.#deps = deps;
  }

  /** Starts a backup if one is due. */
  poll(): void {
    this.#pollLock
      .run(() => this.#runDue())
      .catch((error: Error) => this.#deps.log.warn({ problem: error.message }, 'backup postponed'));
  }

  async start(actor: Actor): Promise<{ name: string }> {
    if (this.#running) throw new AdminRefusal('conflict', 'backup.running');
    const started = this.#begin(actor);
    this.#running = started
      .then(
        ({ runAndRecord }) => runAndRecord(),
        () => {}, // The caller gets the error.
      )
      .catch((error: Error) =>
        this.#deps.log.warn({ problem: error.message }, 'cannot record the end of a backup'),
      )
      .finally(() => {
        this.progress = null;
        this.#running = null;
      });
    return { name: (await started).name };
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#pollLock.idle();
    await this.#running;
  }

  async #begin(actor: Actor): Promise<{ name: string; runAndRecord(): Promise<void> }> {
    const deps = this.#deps;
    const [{ node }] = await Promise.all([deps.ledger.identity(), awaitReadModels(deps)]).catch(throwRefusal);
    const { backups } = deps.models;
    const plan = backups.planState?.plan;
    if (!plan) throw new AdminRefusal('not-allowed', 'backup.notSetUp');
    let madeAtMs = actor.atMs; // Backup names have a resolution of one second.
    while (backups.runs.some((run) => run.name === formatBackupName(node, madeAtMs))) madeAtMs += SECOND_MS;
    const name = formatBackupName(node, madeAtMs);
    const place = targetLocation(plan.target);
    const command = { type: 'BeginBackup', gateway: deps.settings.node, keys: plan.keys, place } as const;
    await perform(deps, backupDecider, backupStream(name), command, actor);
    const onProgress = (progress: BackupProgress): void => {
      this.progress = progress;
    };
    onProgress({ name, step: 'storing', doneBytes: 0, sizeBytes: null });
    const runAndRecord = async (): Promise<void> => {
      const { signal } = this.#stopping;
      const result = await makeBackup(deps, { plan, name, node, madeAtMs, signal, onProgress });
      const level = 'problem' in result ? 'error' : 'info';
      deps.log[level]({ backup: name, ...result }, 'backup ended');
      this.#unrecordedResults.set(name, result);
      await this.#recordEnd(name);
    };
    return { name, runAndRecord };
  }

  async #runDue(): Promise<void> {
    const { models, settings, nowMs } = this.#deps;
    const isIdle = (): boolean => !this.#running && !this.#stopping.signal.aborted;
    if (isIdle()) await this.#recordRestore();
    if (!isIdle()) return;
    for (const { name, end } of models.backups.listByGateway(settings.node))
      if (!end) await this.#recordEnd(name);
    const { nextAtMs } = getBackupStatus(this.#deps, nowMs());
    if (isIdle() && nextAtMs !== null && nextAtMs <= nowMs())
      await this.start(this.#systemActor('scheduled backup'));
  }

  async #recordEnd(name: string): Promise<void> {
    const actor = this.#systemActor('');
    const end = this.#unrecordedResults.get(name) ?? { outcome: 'interrupted' };
    await perform(this.#deps, backupDecider, backupStream(name), { type: 'EndBackup', end }, actor);
    this.#unrecordedResults.delete(name);
  }

  async #recordRestore(): Promise<void> {
    await new PendingEvents(this.#deps.layout, RESTORES).flush(async (restore) => {
      const actor = { ...this.#systemActor('sealgate restore'), requestId: RESTORES.key(restore) };
      const command = { type: 'RecordRestore', withMail: restore.withMail, at: restore.atMs } as const;
      await perform(this.#deps, backupDecider, backupStream(restore.name), command, actor);
      return true;
    });
  }

  #systemActor(reason: string): Actor {
    return { actor: 'system', reason, requestId: randomUUID(), atMs: this.#deps.nowMs() };
  }
}
