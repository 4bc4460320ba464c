/**
 * Starts one process, restarts it when it dies or hangs, hands it new settings, and stops it.
 *
 * The restart delay doubles from BACKOFF_MIN_MS to BACKOFF_MAX_MS, and is reset once the process has run for STABLE_AFTER_MS.
 * No message is lost in the meantime, because all are on disk.
 */

import type { Settings } from '#node/platform/config/settings.ts';
import { readActivity } from '#node/platform/runtime/progress.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { STOP_WAIT_MS } from '#node/platform/runtime/started-by.ts';
import { isPackaged } from '#node/platform/runtime/unit.ts';
import { forwardLog } from '#node/platform/syslog/forward-log.ts';
import type { DowntimeLog } from './downtime-log.ts';
import { watchHeartbeat } from './hang-watch.ts';
import { type ExitDetails, type LaunchedProcess, launchChild, launchUnit } from './launch.ts';
import { PendingStart } from './pending-start.ts';
import { heapOptions, processEnvironment } from './process-memory.ts';
import { buildPermissionArgs, findHeartbeatSocket, type ProcessName } from './process-table.ts';
import { type ProcessReport, REPORTS_VARIABLE } from './supervisor-link.ts';

const BACKOFF_MIN_MS = 100;
const BACKOFF_MAX_MS = 30_000; // An operator who fixes the cause sees the result within half a minute.
const STABLE_AFTER_MS = 60_000;

export interface SupervisedProcess {
  /** Whether it is running or waiting to be restarted. */
  isSupervised(): boolean;
  /** Whether it has reported that it is ready, and is still running. */
  isUp(): boolean;
  getPid(): number | null;
  /** Resolves the first time it is ready, however long that takes. */
  readonly ready: Promise<void>;
  /**
   * Restarts continue whatever the outcome. Only the first run uses `initialSettings`; later runs read the file, because it
   * or the program may have changed.
   */
  start(initialSettings?: Settings): PendingStart;
  /** False if it is not up, or lacks access to a file that these settings name. */
  canReload(settings: Settings): boolean;
  /** Hands the running process new settings. If it dies meanwhile, its next run reads them from the file. */
  reload(settings: Settings): PendingStart;
  stop(): Promise<void>;
}

/** One run of the process, from its launch to its exit. */
interface Run {
  readonly startedAtMs: number;
  readonly permissionArgs: readonly string[];
  readonly heartbeatSocket: string | null;
  readonly exited: PromiseWithResolvers<void>;
  isUp: boolean;
  stopHangWatch?: () => void;
}

interface Command {
  readonly main: string;
  readonly args: readonly string[];
}

type Downtimes = Pick<DowntimeLog, 'processDown' | 'processReady'>;

/** `args` follow the process name on the command line. `getContext` returns the context with the current settings. */
export const createSupervisedProcess = (
  name: ProcessName,
  command: Command,
  getContext: () => ProcessContext,
  downtimes?: Downtimes,
): SupervisedProcess => new RestartingProcess(name, command, getContext, downtimes);

class RestartingProcess implements SupervisedProcess {
  readonly #name: ProcessName;
  readonly #command: Command;
  readonly #getContext: () => ProcessContext;
  readonly #downtimes: Downtimes | undefined;
  readonly #log: ProcessContext['log'];
  readonly #layout: ProcessContext['layout'];
  readonly #ready = Promise.withResolvers<void>();
  #current: { readonly run: Run; readonly launched: LaunchedProcess } | null = null;
  #restartTimer: NodeJS.Timeout | undefined;
  #isSupervised = false;
  #backoffMs = BACKOFF_MIN_MS;
  #pending: PendingStart | null = null;

  constructor(name: ProcessName, command: Command, getContext: () => ProcessContext, downtimes?: Downtimes) {
    const { log, layout } = getContext();
    this.#name = name;
    this.#command = command;
    this.#getContext = getContext;
    this.#downtimes = downtimes;
    this.#log = log;
    this.#layout = layout;
  }

  get ready(): Promise<void> {
    return this.#ready.promise;
  }

  isSupervised(): boolean {
    return this.#isSupervised;
  }

  isUp(): boolean {
    return this.#current?.run.isUp ?? false;
  }

  getPid(): number | null {
    return this.#current?.launched.getPid() ?? null;
  }

  start(initialSettings?: Settings): PendingStart {
    this.#isSupervised = true;
    this.#backoffMs = BACKOFF_MIN_MS;
    this.#pending = new PendingStart(this.#name, () => this.getPid());
    this.#launch(initialSettings ?? null);
    return this.#pending;
  }

  canReload(settings: Settings): boolean {
    const run = this.#current?.run;
    if (!run?.isUp || this.#pending?.isAwaitingReply) return false;
    return buildPermissionArgs(this.#name, settings, this.#layout).every((arg) =>
      run.permissionArgs.includes(arg),
    );
  }

  reload(settings: Settings): PendingStart {
    this.#pending = new PendingStart(this.#name, () => this.getPid());
    this.#current?.launched.reload(settings);
    return this.#pending;
  }

  async stop(): Promise<void> {
    if (this.#isSupervised) this.#downtimes?.processDown(this.#name, { isPlanned: true });
    this.#isSupervised = false;
    clearTimeout(this.#restartTimer);
    this.#pending?.fail('It was stopped before it was ready.');
    if (!this.#current) return;
    const { run, launched } = this.#current;
    launched.stop();
    const killTimer = setTimeout(() => {
      this.#log.error({ process: this.#name }, 'did not stop in time');
      launched.kill();
    }, STOP_WAIT_MS);
    await run.exited.promise;
    clearTimeout(killTimer);
  }

  #launch(settings: Settings | null): void {
    const name = this.#name;
    const { main, args } = this.#command;
    const context = this.#getContext();
    const run: Run = {
      startedAtMs: performance.now(),
      permissionArgs: buildPermissionArgs(name, context.settings, this.#layout),
      heartbeatSocket: findHeartbeatSocket(name, this.#layout),
      exited: Promise.withResolvers<void>(),
      isUp: false,
    };
    const launched: LaunchedProcess = (isPackaged() ? launchUnit : launchChild)({
      name,
      args: [...heapOptions(name), ...run.permissionArgs, main, name, ...args],
      environment: {
        ...processEnvironment(name, context, run.permissionArgs.length > 0),
        [REPORTS_VARIABLE]: '1',
      },
      forwards: forwardLog(context),
      settings,
      onReport: (report) => this.#handleReport(run, launched, report),
      onFault: (error) => {
        this.#log.error({ process: name, error: error.message }, 'cannot start');
        this.#pending?.noteReport({ crash: error.message });
      },
      onExit: (details) => this.#handleExit(run, details),
    });
    this.#current = { run, launched };
  }

  #handleReport(run: Run, launched: LaunchedProcess, report: ProcessReport): void {
    if (report === 'ready' && !run.isUp) this.#handleReady(run, launched);
    // `systemctl status sealgate` shows only the supervisor's lines.
    if (isPackaged() && !run.isUp && report !== 'ready' && 'problem' in report)
      this.#log.error({ process: this.#name, problem: report.problem }, 'process failed to start');
    this.#pending?.noteReport(report);
  }

  #handleReady(run: Run, launched: LaunchedProcess): void {
    run.isUp = true;
    this.#downtimes?.processReady(this.#name);
    if (run.heartbeatSocket !== null)
      run.stopHangWatch ??= watchHeartbeat(run.heartbeatSocket, {
        getActivity: () => readActivity(launched.getPid()),
        onHang: ({ stalledMs }) => this.#handleHang(run, launched, stalledMs),
      });
    this.#ready.resolve();
  }

  #handleHang(run: Run, launched: LaunchedProcess, stalledMs: number): void {
    this.#downtimes?.processDown(this.#name, { isPlanned: false, sinceMs: Date.now() - stalledMs });
    run.isUp = false;
    this.#log.error({ process: this.#name }, 'process hangs, killing it');
    launched.kill();
  }

  #handleExit(run: Run, details: ExitDetails): void {
    this.#current = null;
    run.stopHangWatch?.();
    run.exited.resolve();
    if (!this.#isSupervised) return;
    // A failed start only prolongs the downtime. A process exits with 0 if it was asked to stop.
    if (run.isUp) this.#downtimes?.processDown(this.#name, { isPlanned: details.code === 0 });
    if (performance.now() - run.startedAtMs > STABLE_AFTER_MS) this.#backoffMs = BACKOFF_MIN_MS;
    this.#log.warn(
      { process: this.#name, ...details, againInMs: this.#backoffMs },
      'process ended, starting it again',
    );
    this.#pending?.noteExit(details);
    this.#restartTimer = setTimeout(() => this.#launch(null), this.#backoffMs);
    this.#backoffMs = Math.min(this.#backoffMs * 2, BACKOFF_MAX_MS);
  }
}
