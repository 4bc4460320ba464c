/**
 * Starts one process, restarts it when it dies or hangs, and stops it.
 *
 * The restart delay doubles from BACKOFF_MIN_MS to BACKOFF_MAX_MS, and is reset once the process has run for STABLE_AFTER_MS.
 * No message is lost in the meantime, because all are on disk.
 */

import type { Settings } from '#node/platform/config/settings.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { STOP_WAIT_MS } from '#node/platform/runtime/started-by.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { isPackaged } from '#node/platform/runtime/unit.ts';
import { forwardLog } from '#node/platform/syslog/forward-log.ts';
import type { DowntimeLog } from './downtime-log.ts';
import { readActivity, watchForHang } from './hang-watch.ts';
import { type LaunchedProcess, launchChild, launchUnit } from './launch.ts';
import { heapOptions, processEnvironment } from './process-memory.ts';
import { buildPermissionArgs, findHeartbeatSocket, type ProcessName } from './process-table.ts';
import type { StartResult } from './supervisor-link.ts';

const BACKOFF_MIN_MS = 100;
const BACKOFF_MAX_MS = 30_000; // An operator who fixes the cause sees the result within half a minute.
const STABLE_AFTER_MS = 60_000;
const READY_TIMEOUT_MS = 60_000; // Allows for replaying a large log. After that, the caller stops waiting.

export interface SupervisedProcess {
  /** Whether it is running or waiting to be restarted. */
  isSupervised(): boolean;
  /** Resolves the first time it is ready, however long that takes. */
  readonly ready: Promise<void>;
  /**
   * Resolves with null once it is ready, or with the problem; restarts continue either way. With `keepRetrying`, an
   * invalid setting does not end the wait, since it may still be corrected. Only the first run uses `initialSettings`; later
   * runs read the file, because it or the program may have changed.
   */
  start(keepRetrying: boolean, initialSettings?: Settings): Promise<string | null>;
  stop(): Promise<void>;
}

/** `args` follow the process name on the command line. `getContext` returns the context with the current settings. */
export function createSupervisedProcess(
  name: ProcessName,
  { main, args }: { readonly main: string; readonly args: readonly string[] },
  getContext: () => ProcessContext,
  downtimes?: Pick<DowntimeLog, 'processDown' | 'processReady'>,
): SupervisedProcess {
  const { log } = getContext();
  let currentRun: (LaunchedProcess & { readonly exited: Promise<void> }) | null = null;
  let timer: NodeJS.Timeout | undefined;
  let isSupervised = false;
  let backoffMs = BACKOFF_MIN_MS;
  let reportStartResult: (result: StartResult) => void = () => {};
  const ready = Promise.withResolvers<void>();

  function launch(settings: Settings | null): void {
    const context = getContext();
    const startedAtMs = performance.now();
    const permissionArgs = buildPermissionArgs(name, context.settings, context.layout);
    const { promise: exited, resolve: resolveExited } = Promise.withResolvers<void>();
    const heartbeatSocket = findHeartbeatSocket(name, context.layout);
    let isUp = false;
    let stopHangWatch: (() => void) | undefined;
    const launched: LaunchedProcess = (isPackaged() ? launchUnit : launchChild)({
      name,
      args: [...heapOptions(name), ...permissionArgs, main, name, ...args],
      environment: processEnvironment(name, context, permissionArgs.length > 0),
      forwards: forwardLog(context),
      settings,
      onStartResult(result) {
        if (result === 'ready') {
          isUp = true;
          downtimes?.processReady(name);
          if (heartbeatSocket !== null)
            stopHangWatch ??= watchForHang(
              heartbeatSocket,
              () => readActivity(launched.getPid()),
              handleHang,
            );
          ready.resolve();
        } else if (isPackaged()) {
          // `systemctl status sealgate` shows only the supervisor's lines.
          log.error({ process: name, problem: result.problem }, 'process failed to start');
        }
        reportStartResult(result);
      },
      onFault: (error) => log.error({ process: name, error: error.message }, 'cannot start'),
      onExit: handleExit,
    });
    currentRun = { ...launched, exited };
    function handleHang(silentMs: number): void {
      downtimes?.processDown(name, false, Date.now() - silentMs);
      isUp = false;
      log.error({ process: name }, 'process hangs, killing it');
      launched.kill();
    }
    function handleExit(details: Readonly<Record<string, unknown>>): void {
      currentRun = null;
      stopHangWatch?.();
      resolveExited();
      if (!isSupervised) return;
      // A failed start only prolongs the downtime. A process exits with 0 if it was asked to stop.
      if (isUp) downtimes?.processDown(name, details.code === 0);
      if (performance.now() - startedAtMs > STABLE_AFTER_MS) backoffMs = BACKOFF_MIN_MS;
      log.warn({ process: name, ...details, againInMs: backoffMs }, 'process ended, starting it again');
      // A process that timed out waiting for another one succeeds on the next attempt.
      timer = setTimeout(launch, backoffMs, null);
      backoffMs = Math.min(backoffMs * 2, BACKOFF_MAX_MS);
    }
  }

  return {
    isSupervised: () => isSupervised,
    ready: ready.promise,
    start(keepRetrying, initialSettings) {
      isSupervised = true;
      backoffMs = BACKOFF_MIN_MS;
      const { promise, resolve } = Promise.withResolvers<string | null>();
      let problem = 'It is not ready after a minute. The log says why.';
      reportStartResult = (result) => {
        if (result === 'ready') return resolve(null);
        problem = String(result.problem);
        if (!keepRetrying) resolve(problem);
      };
      launch(initialSettings ?? null);
      return withTimeout(promise, READY_TIMEOUT_MS, () => problem);
    },
    async stop() {
      if (isSupervised) downtimes?.processDown(name, true);
      isSupervised = false;
      clearTimeout(timer);
      reportStartResult({ problem: 'It was stopped before it was ready.' });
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
