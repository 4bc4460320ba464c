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

interface Run extends LaunchedProcess {
  readonly exited: Promise<void>;
  readonly permissionArgs: readonly string[];
  isUp(): boolean;
}

/** `args` follow the process name on the command line. `getContext` returns the context with the current settings. */
export function createSupervisedProcess(
  name: ProcessName,
  { main, args }: { readonly main: string; readonly args: readonly string[] },
  getContext: () => ProcessContext,
  downtimes?: Pick<DowntimeLog, 'processDown' | 'processReady'>,
): SupervisedProcess {
  const { log, layout } = getContext();
  let currentRun: Run | null = null;
  let timer: NodeJS.Timeout | undefined;
  let isSupervised = false;
  let backoffMs = BACKOFF_MIN_MS;
  let pending: PendingStart | null = null;
  const ready = Promise.withResolvers<void>();
  const getPid = (): number | null => currentRun?.getPid() ?? null;

  function launch(settings: Settings | null): void {
    const context = getContext();
    const startedAtMs = performance.now();
    const permissionArgs = buildPermissionArgs(name, context.settings, layout);
    const { promise: exited, resolve: resolveExited } = Promise.withResolvers<void>();
    const heartbeatSocket = findHeartbeatSocket(name, layout);
    let isUp = false;
    let stopHangWatch: (() => void) | undefined;
    const launched: LaunchedProcess = (isPackaged() ? launchUnit : launchChild)({
      name,
      args: [...heapOptions(name), ...permissionArgs, main, name, ...args],
      environment: {
        ...processEnvironment(name, context, permissionArgs.length > 0),
        [REPORTS_VARIABLE]: '1',
      },
      forwards: forwardLog(context),
      settings,
      onReport: handleReport,
      onFault(error) {
        log.error({ process: name, error: error.message }, 'cannot start');
        pending?.noteReport({ crash: error.message });
      },
      onExit: handleExit,
    });
    currentRun = { ...launched, exited, permissionArgs, isUp: () => isUp };

    function handleReport(report: ProcessReport): void {
      if (report === 'ready' && !isUp) handleReady();
      // `systemctl status sealgate` shows only the supervisor's lines.
      if (isPackaged() && !isUp && report !== 'ready' && 'problem' in report)
        log.error({ process: name, problem: report.problem }, 'process failed to start');
      pending?.noteReport(report);
    }

    function handleReady(): void {
      isUp = true;
      downtimes?.processReady(name);
      if (heartbeatSocket !== null)
        stopHangWatch ??= watchHeartbeat(heartbeatSocket, {
          getActivity: () => readActivity(launched.getPid()),
          onHang: ({ stalledMs }) => handleHang(stalledMs),
        });
      ready.resolve();
    }

    function handleHang(silentMs: number): void {
      downtimes?.processDown(name, false, Date.now() - silentMs);
      isUp = false;
      log.error({ process: name }, 'process hangs, killing it');
      launched.kill();
    }

    function handleExit(details: ExitDetails): void {
      currentRun = null;
      stopHangWatch?.();
      resolveExited();
      if (!isSupervised) return;
      // A failed start only prolongs the downtime. A process exits with 0 if it was asked to stop.
      if (isUp) downtimes?.processDown(name, details.code === 0);
      if (performance.now() - startedAtMs > STABLE_AFTER_MS) backoffMs = BACKOFF_MIN_MS;
      log.warn({ process: name, ...details, againInMs: backoffMs }, 'process ended, starting it again');
      pending?.noteExit(details);
      timer = setTimeout(launch, backoffMs, null);
      backoffMs = Math.min(backoffMs * 2, BACKOFF_MAX_MS);
    }
  }

  return {
    isSupervised: () => isSupervised,
    isUp: () => currentRun?.isUp() ?? false,
    getPid,
    ready: ready.promise,
    start(initialSettings) {
      isSupervised = true;
      backoffMs = BACKOFF_MIN_MS;
      pending = new PendingStart(name, getPid);
      launch(initialSettings ?? null);
      return pending;
    },
    canReload(settings) {
      const run = currentRun;
      if (!run?.isUp() || pending?.isAwaitingReply) return false;
      return buildPermissionArgs(name, settings, layout).every((arg) => run.permissionArgs.includes(arg));
    },
    reload(settings) {
      pending = new PendingStart(name, getPid);
      currentRun?.reload(settings);
      return pending;
    },
    async stop() {
      if (isSupervised) downtimes?.processDown(name, true);
      isSupervised = false;
      clearTimeout(timer);
      pending?.fail('It was stopped before it was ready.');
      const running = currentRun;
      if (!running) return;
      running.stop();
      const killTimer = setTimeout(() => {
        log.error({ process: name }, 'did not stop in time');
        running.kill();
      }, STOP_WAIT_MS);
      await running.exited;
      clearTimeout(killTimer);
    },
  };
}
