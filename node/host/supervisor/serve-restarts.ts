/** The server side of supervisor-client.ts. Handles one request at a time, once the gateway has started. */
import { rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Lock } from '#domain/kernel/lock.ts';
import { settingsFilePath } from '#node/platform/config/edit-settings.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { startIpcServer } from '#node/platform/ipc/server.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { clearPendingRollback, findPendingRollback, savePendingRollback } from './pending-rollback.ts';
import { readLockHolder } from './process-lock.ts';
import { isProcessEnabled, PROCESS_NAMES, type ProcessName } from './process-table.ts';
import { confirmsReloads, findSettingsEffect, type SettingsEffect } from './settings-effect.ts';
import type { StartMonitor } from './start-monitor.ts';
import type { SupervisedProcess } from './supervised-process.ts';
import type {
  FailedStart,
  RestartReport,
  RestartResponse,
  Rollback,
  SupervisorPort,
} from './supervisor-client.ts';

const RESPONSE_GRACE_MS = 1000; // Lets `web` record the action before it is stopped. It then finishes its open changes.

interface Selection {
  /** To be restarted, started or stopped. */
  readonly names: readonly ProcessName[];
  /** To be handed the new settings while they keep running. */
  readonly reloaded: readonly ProcessName[];
}

interface Request {
  select(settings: Settings): Selection;
  /** The file to restore if a process fails. */
  readonly rollback?: Rollback | undefined;
  /** Without a rollback: the file stays as it is, but the processes return to the settings that they had. */
  readonly revertsProcesses?: boolean;
}

interface SupervisorState {
  readonly processes: ReadonlyMap<ProcessName, SupervisedProcess>;
  readonly monitor: StartMonitor;
  readonly started: Promise<unknown>;
  readSettings(): Settings;
  /** Sets the settings from which later launches derive their permissions. Throws with a message for the operator. */
  useSettings(settings: Settings): void;
}

/** Restarts and reloads processes, and tracks the settings that each one runs with. */
function createRestarter(
  { settings: initialSettings, layout }: ProcessContext,
  supervisor: SupervisorState,
  isClosed: () => boolean,
) {
  const { processes, monitor } = supervisor;
  const runningSettings = new Map(PROCESS_NAMES.map((name) => [name, initialSettings]));
  const knownVersions = new Set([initialSettings.fileVersion]);

  /** After a crash, a process reads the file itself, with any edits that were never reloaded. */
  function hasUnknownSettings(name: ProcessName): boolean {
    const version = readLockHolder(layout.root, name)?.settingsVersion;
    return version !== undefined && !knownVersions.has(version);
  }

  function findEffect(name: ProcessName, settings: Settings, retriesFailed: boolean): SettingsEffect {
    const child = processes.get(name);
    if (!isProcessEnabled(name, settings, layout)) return child?.isSupervised() ? 'restart' : 'none';
    if (!child?.isSupervised()) return 'restart';
    const effect = findSettingsEffect(name, runningSettings.get(name) ?? initialSettings, settings);
    if (!child.isUp()) return effect !== 'none' || retriesFailed ? 'restart' : 'none';
    if (effect === 'restart' || hasUnknownSettings(name)) return 'restart';
    // Even without a change, because the process may have rejected the previous settings.
    if (effect === 'none' && !confirmsReloads(name)) return 'none';
    return child.canReload(settings) ? 'reload' : 'restart';
  }

  return {
    /** Throws with a message for the operator. */
    read(): Settings {
      const settings = supervisor.readSettings();
      if (settings.data !== layout.root)
        throw new Error('data: another data folder needs a restart of the whole gateway, on its machine.');
      supervisor.useSettings(settings);
      knownVersions.add(settings.fileVersion);
      return settings;
    },
    /** For settings that have failed but stay in the file, where a process may still find them. */
    forget(settings: Settings): void {
      knownVersions.delete(settings.fileVersion);
    },
    /** `retriesFailed` includes the processes that are down although the change does not concern them. */
    findOutdated(settings: Settings, retriesFailed = false): Selection {
      const byEffect = Object.groupBy(PROCESS_NAMES, (name) => findEffect(name, settings, retriesFailed));
      return { names: byEffect.restart ?? [], reloaded: byEffect.reload ?? [] };
    },
    reloadProcesses(names: readonly ProcessName[], settings: Settings): Promise<FailedStart[]> {
      for (const name of names) runningSettings.set(name, settings);
      return monitor.waitFor(names.flatMap((name) => processes.get(name)?.reload(settings) ?? []));
    },
    /** Stops all before starting any, because one may take over another's port. */
    async restartProcesses(
      names: readonly ProcessName[],
      settings: Settings,
      { failFast = false, isInFile = true } = {},
    ): Promise<FailedStart[]> {
      for (const name of [...names].reverse()) if (!isClosed()) await processes.get(name)?.stop();
      const enabled = names.filter((name) => !isClosed() && isProcessEnabled(name, settings, layout));
      for (const name of enabled) runningSettings.set(name, settings);
      return monitor.waitFor(
        enabled.flatMap((name) => processes.get(name)?.start(isInFile ? undefined : settings) ?? []),
        { failFast },
      );
    },
  };
}

/** Atomic, and follows no symbolic link, because the caller can create one in that folder. */
function replaceInSharedFolder(path: string, text: string): void {
  replaceFile(path, text, FILE_MODE, { sync: 'fsync', exclusive: true, suffix: '.rollback' });
}

export async function serveRestarts(
  context: ProcessContext,
  supervisor: SupervisorState,
): Promise<{ close(): Promise<void> }> {
  const { layout, log } = context;
  let closed = false;
  let openRequests = 0;
  let isRollingBack = false;
  let lastReport: RestartReport | null = null;
  let settingsInEffect = context.settings;
  const restarting = new Lock();
  const { read, forget, findOutdated, reloadProcesses, restartProcesses } = createRestarter(
    context,
    supervisor,
    () => closed,
  );

  function writeSettingsFile({ path, text }: Rollback): void {
    if (text === null) rmSync(path, { force: true });
    else if (path === layout.sharedSettings) replaceInSharedFolder(path, text);
    else writeFileSync(path, text, { flush: true });
  }

  /** Null if the previous settings may no longer be used, like those of demo mode once real mail has arrived. */
  function restore(rollback: Rollback): Settings | null {
    const { path } = rollback;
    // The shared file is not read here, because the caller can replace it with a symbolic link.
    const current = path === layout.sharedSettings ? null : readTextIfExists(path);
    writeSettingsFile(rollback);
    try {
      return read();
    } catch (error) {
      if (current === null) throw error;
      log.error({ error: (error as Error).message }, 'cannot restore the previous settings');
      writeSettingsFile({ path, text: current });
      return null;
    }
  }

  /** Returns to the settings in effect without changing the file. Null if they may no longer be used, as for `restore`. */
  function revert(): Settings | null {
    try {
      supervisor.useSettings(settingsInEffect);
      return settingsInEffect;
    } catch (error) {
      log.error({ error: (error as Error).message }, 'cannot restore the previous settings');
      return null;
    }
  }

  const isDown = (name: ProcessName): boolean => {
    const child = supervisor.processes.get(name);
    return child?.isSupervised() === true && !child.isUp();
  };

  async function restart(
    { select, rollback, revertsProcesses = false }: Request,
    respond: (response: RestartResponse) => void,
  ): Promise<void> {
    const settings = read();
    // Never write to a path of the caller's choice: the supervisor's user controls what every process runs.
    if (rollback && ![settingsFilePath(context.settings), layout.sharedSettings].includes(rollback.path))
      throw new Error('The rollback file is not the configuration file.');
    if (rollback) savePendingRollback(context, rollback, settings.fileVersion);
    const { names, reloaded } = select(settings);
    const downBefore = names.filter(isDown);
    if (names.length > 0) log.warn({ processes: names }, 'restart requested');
    if (reloaded.length > 0) log.info({ processes: reloaded }, 'reloading the settings');
    const restarted = names.filter((name) => isProcessEnabled(name, settings, layout));
    const stopped = names.filter((name) => !restarted.includes(name));
    const report = (failed: FailedStart[], { undone = false, webFollows = false } = {}): void => {
      lastReport = { kind: 'done', atMs: Date.now(), restarted, stopped, failed, undone, webFollows };
      respond(lastReport);
    };
    const failed = await reloadProcesses(reloaded, settings);
    const mustUndo = (): boolean =>
      rollback
        ? failed.length > 0
        : revertsProcesses && failed.some(({ name }) => !downBefore.includes(name));
    const beforeWeb = names.filter((name) => name !== 'web');
    if (!mustUndo()) failed.push(...(await restartProcesses(beforeWeb, settings, { failFast: !!rollback })));
    if (names.includes('web') && !mustUndo()) {
      report(failed, { webFollows: true });
      await sleep(RESPONSE_GRACE_MS);
      failed.push(...(await restartProcesses(['web'], settings)));
    }
    if (closed) return report(failed);
    if (mustUndo()) log.error({ failed }, 'the new settings failed; restoring the previous ones');
    const previous = mustUndo() ? (rollback ? restore(rollback) : revert()) : null;
    clearPendingRollback(layout);
    if (rollback || revertsProcesses) settingsInEffect = previous ?? settings;
    if (previous === null) return report(failed);
    if (!rollback && settings.fileVersion !== previous.fileVersion) forget(settings);
    isRollingBack = true;
    const outdated = findOutdated(previous);
    failed.push(...(await reloadProcesses(outdated.reloaded, previous)));
    failed.push(...(await restartProcesses(outdated.names, previous, { isInFile: !!rollback })));
    report(failed, { undone: true });
  }

  const enqueue = (request: Request): Promise<RestartResponse> =>
    new Promise((respond) => {
      openRequests += 1;
      restarting
        .run(() => supervisor.started.then(() => restart(request, respond)))
        .catch((error: Error) => {
          log.error({ error: error.message }, 'restart failed');
          respond({ kind: 'refused', problem: error.message });
        })
        .finally(() => {
          openRequests -= 1;
          isRollingBack = false;
        });
    });

  const interrupted = findPendingRollback(context);
  if (interrupted)
    void enqueue({ select: (settings) => findOutdated(settings, true), rollback: interrupted });

  const server = await startIpcServer<SupervisorPort>(layout.supervisorSocket, {
    calls: {
      restart: ({ name }) =>
        enqueue({
          select(settings) {
            if (PROCESS_NAMES.includes(name) && isProcessEnabled(name, settings, layout))
              return { names: [name], reloaded: [] };
            throw new Error(`This gateway has no process ${name}.`);
          },
        }),
      // A process that was down anyway must not cause a rollback, but a plain reload reports it.
      reload: ({ wayBack }) =>
        enqueue({
          select: (settings) => findOutdated(settings, !wayBack),
          rollback: wayBack ?? undefined,
          revertsProcesses: !wayBack,
        }),
      last: () => lastReport,
      progress: () => ({
        isRestarting: openRequests > 0,
        isRollingBack,
        starting: supervisor.monitor.listProgress(),
      }),
    },
    onError: (error, method) => log.error({ method, error: (error as Error).message }, 'request failed'),
  });
  return {
    close() {
      closed = true;
      return server.close();
    },
  };
}
