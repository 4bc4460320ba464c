/** Runs requests to restart or reload in turn, and returns to the previous settings if the new ones fail. */

import { rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Lock } from '#domain/kernel/lock.ts';
import { settingsFilePath } from '#node/platform/config/edit-settings.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { clearPendingRollback, savePendingRollback } from './pending-rollback.ts';
import { isProcessEnabled } from './process-table.ts';
import type { Restarter, Selection, SupervisorState } from './restarter.ts';
import type { FailedStart, RestartReport, RestartResponse, Rollback } from './supervisor-client.ts';

const RESPONSE_GRACE_MS = 1000; // Lets `web` record the action before it is stopped. It then finishes its open changes.

interface RestartRequest {
  select(settings: Settings): Selection;
  /** The file to restore if a process fails. */
  readonly rollback?: Rollback | undefined;
  /** Without a rollback: the file stays as it is, but the processes return to the settings that they had. */
  readonly revertsProcesses?: boolean;
}

export class RestartQueue {
  readonly #context: ProcessContext;
  readonly #supervisor: SupervisorState;
  readonly #restarter: Restarter;
  readonly #lock = new Lock();
  #openRequests = 0;
  #isRollingBack = false;
  #lastReport: RestartReport | null = null;
  #settingsInEffect: Settings;

  constructor(context: ProcessContext, supervisor: SupervisorState, restarter: Restarter) {
    this.#context = context;
    this.#supervisor = supervisor;
    this.#restarter = restarter;
    this.#settingsInEffect = context.settings;
  }

  get isRestarting(): boolean {
    return this.#openRequests > 0;
  }

  get isRollingBack(): boolean {
    return this.#isRollingBack;
  }

  get lastReport(): RestartReport | null {
    return this.#lastReport;
  }

  enqueue(request: RestartRequest): Promise<RestartResponse> {
    return new Promise((respond) => {
      this.#openRequests += 1;
      this.#lock
        .run(() => this.#supervisor.started.then(() => this.#restart(request, respond)))
        .catch((error: Error) => {
          this.#context.log.error({ error: error.message }, 'restart failed');
          respond({ kind: 'refused', problem: error.message });
        })
        .finally(() => {
          this.#openRequests -= 1;
          this.#isRollingBack = false;
        });
    });
  }

  async #restart(
    { select, rollback, revertsProcesses = false }: RestartRequest,
    respond: (response: RestartResponse) => void,
  ): Promise<void> {
    const { layout, log } = this.#context;
    const restarter = this.#restarter;
    const settings = restarter.loadSettings();
    if (rollback) this.#saveRollback(rollback, settings);
    const { names, reloaded } = select(settings);
    const downBefore = names.filter((name) => restarter.isDown(name));
    if (names.length > 0) log.warn({ processes: names }, 'restart requested');
    if (reloaded.length > 0) log.info({ processes: reloaded }, 'reloading the settings');
    const restarted = names.filter((name) => isProcessEnabled(name, settings, layout));
    const stopped = names.filter((name) => !restarted.includes(name));
    const report = (failed: FailedStart[], { undone = false, webFollows = false } = {}): void => {
      this.#lastReport = { kind: 'done', atMs: Date.now(), restarted, stopped, failed, undone, webFollows };
      respond(this.#lastReport);
    };
    const failed = await restarter.reload(reloaded, settings);
    const mustUndo = (): boolean =>
      rollback
        ? failed.length > 0
        : revertsProcesses && failed.some(({ name }) => !downBefore.includes(name));
    const beforeWeb = names.filter((name) => name !== 'web');
    if (!mustUndo()) failed.push(...(await restarter.restart(beforeWeb, settings, { failFast: !!rollback })));
    if (names.includes('web') && !mustUndo()) {
      report(failed, { webFollows: true });
      await sleep(RESPONSE_GRACE_MS);
      failed.push(...(await restarter.restart(['web'], settings)));
    }
    if (restarter.isClosed) return report(failed);
    const previous = mustUndo() ? this.#undoSettings(failed, rollback) : null;
    clearPendingRollback(layout);
    if (rollback || revertsProcesses) this.#settingsInEffect = previous ?? settings;
    if (previous === null) return report(failed);
    if (!rollback && settings.fileVersion !== previous.fileVersion) restarter.forget(settings);
    this.#isRollingBack = true;
    const outdated = restarter.findOutdated(previous);
    failed.push(...(await restarter.reload(outdated.reloaded, previous)));
    failed.push(...(await restarter.restart(outdated.names, previous, { isInFile: !!rollback })));
    report(failed, { undone: true });
  }

  #saveRollback(rollback: Rollback, { fileVersion }: Settings): void {
    const { settings, layout } = this.#context;
    // Never write to a path of the caller's choice: the supervisor's user controls what every process runs.
    if (![settingsFilePath(settings), layout.sharedSettings].includes(rollback.path))
      throw new Error('The rollback file is not the configuration file.');
    savePendingRollback(this.#context, rollback, fileVersion);
  }

  #undoSettings(failed: readonly FailedStart[], rollback: Rollback | undefined): Settings | null {
    this.#context.log.error({ failed }, 'the new settings failed; restoring the previous ones');
    return rollback ? this.#restore(rollback) : this.#revert();
  }

  /** Null if the previous settings may no longer be used, like those of demo mode once real mail has arrived. */
  #restore(rollback: Rollback): Settings | null {
    const { layout, log } = this.#context;
    const { path } = rollback;
    // The shared file is not read here, because the caller can replace it with a symbolic link.
    const current = path === layout.sharedSettings ? null : readTextIfExists(path);
    writeSettingsFile(layout, rollback);
    try {
      return this.#restarter.loadSettings();
    } catch (error) {
      if (current === null) throw error;
      log.error({ error: (error as Error).message }, 'cannot restore the previous settings');
      writeSettingsFile(layout, { path, text: current });
      return null;
    }
  }

  /** Returns to the settings in effect without changing the file. Null if they may no longer be used, as for `restore`. */
  #revert(): Settings | null {
    try {
      this.#supervisor.useSettings(this.#settingsInEffect);
      return this.#settingsInEffect;
    } catch (error) {
      this.#context.log.error({ error: (error as Error).message }, 'cannot restore the previous settings');
      return null;
    }
  }
}

function writeSettingsFile(layout: Layout, { path, text }: Rollback): void {
  if (text === null) rmSync(path, { force: true });
  else if (path === layout.sharedSettings) replaceInSharedFolder(path, text);
  else writeFileSync(path, text, { flush: true });
}

/** Atomic, and follows no symbolic link, because the caller can create one in that folder. */
function replaceInSharedFolder(path: string, text: string): void {
  replaceFile(path, text, FILE_MODE, { sync: 'fsync', exclusive: true, suffix: '.rollback' });
}
