/**
 * Starts one process, restarts it when it dies, and stops it.
 *
 * The restart delay doubles from BACKOFF_MIN_MS to BACKOFF_MAX_MS, and is reset once the process has run for STEADY_MS.
 * No message is lost in the meantime, because all are on disk.
 */

import type { Settings } from '#node/platform/config/settings.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { STOP_WAIT_MS } from '#node/platform/runtime/started-by.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { isPackaged } from '#node/platform/runtime/unit.ts';
import { forwardLog } from '#node/platform/syslog/forward-log.ts';
import { type Launched, launchChild, launchUnit } from './launch.ts';
import { environmentOf, heapOptionsOf } from './process-memory.ts';
import { type ProcessName, permissionsOf } from './process-table.ts';
import type { StartResult } from './supervisor-link.ts';

const BACKOFF_MIN_MS = 100;
const BACKOFF_MAX_MS = 30_000; // An operator who fixes the cause sees the result within half a minute.
const STEADY_MS = 60_000;
const READY_WAIT_MS = 60_000; // Allows for replaying a large log. After that, the caller stops waiting.

export interface SupervisedProcess {
  /** Whether it is running or waiting to be restarted. */
  isSupervised(): boolean;
  /** Resolves the first time it is ready, however long that takes. */
  readonly served: Promise<void>;
  /**
   * Resolves with null once it is ready, or with the problem; restarts continue either way. With `keepRetrying`, an
   * invalid setting does not end the wait, since it may still be corrected. Only the first run uses `initialSettings`; later
   * runs read the file, because it or the program may have changed.
   */
  start(keepRetrying: boolean, initialSettings?: Settings): Promise<string | null>;
  stop(): Promise<void>;
}

/** `args` follow the process name on the command line. `current` returns the context with the current settings. */
export function supervisedProcess(
  name: ProcessName,
  { main, args }: { readonly main: string; readonly args: readonly string[] },
  current: () => ProcessContext,
): SupervisedProcess {
  const { log } = current();
  let run: (Launched & { readonly gone: Promise<void> }) | null = null;
  let timer: NodeJS.Timeout | undefined;
  let isSupervised = false;
  let backoffMs = BACKOFF_MIN_MS;
  let notify: (notification: StartResult) => void = () => {};
  const served = Promise.withResolvers<void>();

  function launch(settings: Settings | null): void {
    const context = current();
    const startedAtMs = performance.now();
    const options = permissionsOf(name, context.settings, context.layout);
    const { promise: gone, resolve: onExit } = Promise.withResolvers<void>();
    const launched = (isPackaged() ? launchUnit : launchChild)({
      name,
      args: [...heapOptionsOf(name), ...options, main, name, ...args],
      environment: environmentOf(name, context, options.length > 0),
      forwards: forwardLog(context),
      settings,
      onStartResult(notification) {
        // `systemctl status sealgate` shows only the supervisor's lines.
        if (notification === 'ready') served.resolve();
        else if (isPackaged())
          log.error({ process: name, problem: notification.problem }, 'process failed to start');
        notify(notification);
      },
      onFault: (error) => log.error({ process: name, error: error.message }, 'cannot start'),
      onEnd: ended,
    });
    run = { ...launched, gone };
    function ended(how: object): void {
      run = null;
      onExit();
      if (!isSupervised) return;
      if (performance.now() - startedAtMs > STEADY_MS) backoffMs = BACKOFF_MIN_MS;
      log.warn({ process: name, ...how, againInMs: backoffMs }, 'process ended, starting it again');
      // A process that timed out waiting for another one succeeds on the next attempt.
      timer = setTimeout(launch, backoffMs, null);
      backoffMs = Math.min(backoffMs * 2, BACKOFF_MAX_MS);
    }
  }

  return {
    isSupervised: () => isSupervised,
    served: served.promise,
    start(keepRetrying, initialSettings) {
      isSupervised = true;
      backoffMs = BACKOFF_MIN_MS;
      const { promise, resolve } = Promise.withResolvers<string | null>();
      let problem = 'It is not ready after a minute. The log says why.';
      notify = (notification) => {
        if (notification === 'ready') return resolve(null);
        problem = String(notification.problem);
        if (!keepRetrying) resolve(problem);
      };
      launch(initialSettings ?? null);
      return withTimeout(promise, READY_WAIT_MS, () => problem);
    },
    async stop() {
      isSupervised = false;
      clearTimeout(timer);
      notify({ problem: 'It was stopped before it was ready.' });
      const running = run;
      if (!running) return;
      running.stop();
      const kill = setTimeout(() => {
        log.error({ process: name }, 'did not stop in time');
        running.kill();
      }, STOP_WAIT_MS);
      await running.gone;
      clearTimeout(kill);
    },
  };
}
