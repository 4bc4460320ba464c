/**
 * Lets `web` ask the supervisor to restart a process or to apply a changed `sealgate.yaml`.
 *
 * The socket's token is in `run/`, which sandboxed processes cannot read. Calls never reject. Without a supervisor, the
 * result is `unsupervised`, with instructions for the operator. `web` itself is restarted last, just after the response;
 * `lastRestart` reports the outcome.
 */
import type { Layout } from '#node/platform/config/layout.ts';
import { connectPerCall } from '#node/platform/ipc/client.ts';
import { isLocked } from './process-lock.ts';
import type { ProcessName } from './process-table.ts';

export interface FailedStart {
  readonly name: ProcessName;
  /** For the operator. Names the file, line and setting if one is the cause. */
  readonly problem: string;
}

export interface ProcessProgress {
  readonly name: ProcessName;
  /** What it is doing or waiting for, in English. May be empty. */
  readonly status: string;
}

export interface SupervisorProgress {
  /** A request is in progress. It always ends, because the supervisor notices a crash loop or a hang. */
  readonly isRestarting: boolean;
  /** The new settings have failed, and the processes are returning to the previous ones. */
  readonly isRollingBack?: boolean;
  readonly starting: readonly ProcessProgress[];
}

export interface RestartReport {
  readonly kind: 'done';
  readonly atMs: number;
  /** Restarted, or started for the first time. */
  readonly restarted: readonly ProcessName[];
  /** No longer enabled by the settings. */
  readonly stopped: readonly ProcessName[];
  readonly failed: readonly FailedStart[];
  /** Something failed, and the previous settings were restored. */
  readonly undone: boolean;
  /** `web` is about to restart. The connection will drop, and `lastRestart` has the outcome. */
  readonly webFollows: boolean;
}

export type RestartResponse =
  | RestartReport
  /** Nothing changed: the file is invalid, the process is not enabled, or the supervisor did not respond. */
  | { readonly kind: 'refused'; readonly problem: string }
  /** Nothing changed: there is no supervisor, and each process is a separate service unit. */
  | { readonly kind: 'unsupervised'; readonly problem: string };

/** A file's previous contents. `text` is null if it did not exist. */
export interface Rollback {
  readonly path: string;
  readonly text: string | null;
}

export interface SupervisorPort {
  restart(request: { name: ProcessName }): RestartResponse;
  /** `wayBack` is the file to restore if a process fails to start. */
  reload(request: { wayBack?: Rollback | undefined }): RestartResponse;
  last(): RestartReport | null;
  progress(): SupervisorProgress;
}

export interface SupervisorClient {
  /** False if a service manager runs each process separately. */
  isAvailable(): boolean;
  restart(name: ProcessName): Promise<RestartResponse>;
  /**
   * Rereads the settings and reloads, restarts, starts or stops the affected processes. With a rollback, the previous file and
   * settings are restored if any process fails to start, including `web`. Without one, the processes return to their
   * previous settings, and the file stays as it is.
   */
  reload(rollback?: Rollback): Promise<RestartResponse>;
  /** Null if there has been none since the supervisor started. */
  lastRestart(): Promise<RestartReport | null>;
  /** Reports nothing in progress if there is no supervisor. */
  progress(): Promise<SupervisorProgress>;
}

const NO_PROGRESS: SupervisorProgress = { isRestarting: false, starting: [] };

export function createSupervisorClient(layout: Layout): SupervisorClient {
  const isSupervisorRunning = (): boolean => isLocked(layout.root, 'start');
  const call = connectPerCall<SupervisorPort>(layout.supervisorSocket);

  async function request(send: () => Promise<RestartResponse>, advice: string): Promise<RestartResponse> {
    if (!isSupervisorRunning())
      return {
        kind: 'unsupervised',
        problem: `Each process of this gateway is a service of its own. ${advice}`,
      };
    return send().catch((error: Error) => ({
      kind: 'refused',
      problem: `The supervisor does not answer (${error.message}). Restart the gateway on its machine: systemctl restart sealgate`,
    }));
  }

  return {
    isAvailable: isSupervisorRunning,
    restart: (name) =>
      request(
        () => call('restart', { name }),
        `Restart the one that runs "sealgate run ${name}" with your service manager.`,
      ),
    reload: (rollback) =>
      request(
        () => call('reload', { wayBack: rollback }),
        'Restart those that run "sealgate run …" with your service manager.',
      ),
    lastRestart: () => call('last', null).catch(() => null),
    progress: () => call('progress', null).catch(() => NO_PROGRESS),
  };
}
