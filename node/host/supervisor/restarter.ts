/** Works out which processes new settings affect, and restarts or reloads them. */
import type { Settings } from '#node/platform/config/settings.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { readLockHolder } from './process-lock.ts';
import { isProcessEnabled, PROCESS_NAMES, type ProcessName } from './process-table.ts';
import { confirmsReloads, findSettingsEffect, type SettingsEffect } from './settings-effect.ts';
import type { StartMonitor } from './start-monitor.ts';
import type { SupervisedProcess } from './supervised-process.ts';
import type { FailedStart } from './supervisor-client.ts';

export interface Selection {
  /** To be restarted, started or stopped. */
  readonly names: readonly ProcessName[];
  /** To be handed the new settings while they keep running. */
  readonly reloaded: readonly ProcessName[];
}

export interface SupervisorState {
  readonly processes: ReadonlyMap<ProcessName, SupervisedProcess>;
  readonly monitor: StartMonitor;
  readonly started: Promise<unknown>;
  readSettings(): Settings;
  /** Sets the settings from which later launches derive their permissions. Throws with a message for the operator. */
  useSettings(settings: Settings): void;
}

export class Restarter {
  readonly #context: ProcessContext;
  readonly #supervisor: SupervisorState;
  readonly #runningSettings: Map<ProcessName, Settings>;
  readonly #knownVersions: Set<Settings['fileVersion']>;
  #isClosed = false;

  constructor(context: ProcessContext, supervisor: SupervisorState) {
    this.#context = context;
    this.#supervisor = supervisor;
    this.#runningSettings = new Map(PROCESS_NAMES.map((name) => [name, context.settings]));
    this.#knownVersions = new Set([context.settings.fileVersion]);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** A restart in progress then stops and starts nothing more. */
  close(): void {
    this.#isClosed = true;
  }

  /** Reads the file, and uses it for later launches. Throws with a message for the operator. */
  loadSettings(): Settings {
    const settings = this.#supervisor.readSettings();
    if (settings.data !== this.#context.layout.root)
      throw new Error(
        'data: changing the data folder requires a restart of the whole gateway, on its machine.',
      );
    this.#supervisor.useSettings(settings);
    this.#knownVersions.add(settings.fileVersion);
    return settings;
  }

  /** Marks failed settings that stay in the file as unknown, so that a process that reads them is restarted later. */
  forget(settings: Settings): void {
    this.#knownVersions.delete(settings.fileVersion);
  }

  isDown(name: ProcessName): boolean {
    const child = this.#supervisor.processes.get(name);
    return child?.isSupervised() === true && !child.isUp();
  }

  /** `retriesFailed` includes the processes that are down although the change does not concern them. */
  findOutdated(settings: Settings, { retriesFailed = false } = {}): Selection {
    const byEffect = Object.groupBy(PROCESS_NAMES, (name) => this.#findEffect(name, settings, retriesFailed));
    return { names: byEffect.restart ?? [], reloaded: byEffect.reload ?? [] };
  }

  reload(names: readonly ProcessName[], settings: Settings): Promise<FailedStart[]> {
    const { processes, monitor } = this.#supervisor;
    for (const name of names) this.#runningSettings.set(name, settings);
    return monitor.waitFor(names.flatMap((name) => processes.get(name)?.reload(settings) ?? []));
  }

  /**
   * Stops all before starting any, because one may take over another's port. With `isInFile`, the processes read the
   * settings from the file; otherwise they are handed `settings`.
   */
  async restart(
    names: readonly ProcessName[],
    settings: Settings,
    { failFast = false, isInFile = true } = {},
  ): Promise<FailedStart[]> {
    const { processes, monitor } = this.#supervisor;
    const { layout } = this.#context;
    for (const name of [...names].reverse()) if (!this.#isClosed) await processes.get(name)?.stop();
    const enabled = names.filter((name) => !this.#isClosed && isProcessEnabled(name, settings, layout));
    for (const name of enabled) this.#runningSettings.set(name, settings);
    return monitor.waitFor(
      enabled.flatMap((name) => processes.get(name)?.start(isInFile ? undefined : settings) ?? []),
      { failFast },
    );
  }

  #findEffect(name: ProcessName, settings: Settings, retriesFailed: boolean): SettingsEffect {
    const { settings: initialSettings, layout } = this.#context;
    const child = this.#supervisor.processes.get(name);
    if (!isProcessEnabled(name, settings, layout)) return child?.isSupervised() ? 'restart' : 'none';
    if (!child?.isSupervised()) return 'restart';
    const effect = findSettingsEffect(name, this.#runningSettings.get(name) ?? initialSettings, settings);
    if (!child.isUp()) return effect !== 'none' || retriesFailed ? 'restart' : 'none';
    if (effect === 'restart' || this.#hasUnknownSettings(name)) return 'restart';
    // Even without a change, because the process may have rejected the previous settings.
    if (effect === 'none' && !confirmsReloads(name)) return 'none';
    return child.canReload(settings) ? 'reload' : 'restart';
  }

  /** After a crash, a process reads the file itself, with any edits that were never reloaded. */
  #hasUnknownSettings(name: ProcessName): boolean {
    const version = readLockHolder(this.#context.layout.root, name)?.settingsVersion;
    return version !== undefined && !this.#knownVersions.has(version);
  }
}
