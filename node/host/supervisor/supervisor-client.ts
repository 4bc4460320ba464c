/**
 * What `web` may ask of the supervisor: to restart one process, or to make a changed `sealgate.yaml` hold.
 *
 * Access: the socket's token lies in `run/`, which no confined process may read.
 * Errors: never rejects. Where each process is a unit of its own there is no supervisor: the answer is `units`, with what to do.
 * Order:  `web` is the caller, so it is restarted last, a moment after the answer. `lastRestart` tells how that ended.
 */
import type { Layout } from '#node/platform/config/layout.ts';
import { ipcClient } from '#node/platform/ipc/client.ts';
import { tokenFileOf } from '#node/platform/ipc/server.ts';
import { isLocked } from './process-lock.ts';
import type { ProcessName } from './process-table.ts';

export interface FailedStart {
  readonly name: ProcessName;
  /** For the operator; names file, line and setting where one is the cause. */
  readonly problem: string;
}

export interface RestartReport {
  readonly kind: 'done';
  readonly atMs: number;
  /** Started anew, or for the first time. */
  readonly restarted: readonly ProcessName[];
  /** No longer wanted by the settings. */
  readonly stopped: readonly ProcessName[];
  readonly failed: readonly FailedStart[];
  /** Something failed, and the settings of `wayBack` hold again. */
  readonly undone: boolean;
  /** `web` is about to restart: the connection will break, and `lastRestart` has the end of it. */
  readonly webFollows: boolean;
}

export type RestartResponse =
  | RestartReport
  /** Nothing was touched: the file is wrong, the process is not wanted here, or the supervisor does not answer. */
  | { readonly kind: 'refused'; readonly problem: string }
  /** Nothing was touched: there is no supervisor. */
  | { readonly kind: 'units'; readonly problem: string };

/** A file as it was before the change; `text` null: it was not there. */
export interface Rollback {
  readonly path: string;
  readonly text: string | null;
}

export interface SupervisorClient {
  /** False where each process is a unit of its own. */
  isThere(): boolean;
  restart(name: ProcessName): Promise<RestartResponse>;
  /**
   * Reads the settings again, and restarts, starts or stops the processes that the change concerns.
   * With `wayBack` that file is put back when any process does not start, also `web`, and the settings of before hold again.
   */
  reload(wayBack?: Rollback): Promise<RestartResponse>;
  /** Null: none since the supervisor started. */
  lastRestart(): Promise<RestartReport | null>;
}

export function supervisorClient(layout: Layout): SupervisorClient {
  const exists = (): boolean => isLocked(layout.root, 'start');

  async function call<T>(method: string, params: unknown): Promise<T> {
    const client = ipcClient(layout.supervisorSocket, tokenFileOf(layout.supervisorSocket));
    try {
      return await client.call<T>(method, params);
    } finally {
      client.close();
    }
  }

  async function ask(method: string, params: unknown, instead: string): Promise<RestartResponse> {
    if (!exists())
      return { kind: 'units', problem: `Each process of this gateway is a service of its own. ${instead}` };
    return call<RestartResponse>(method, params).catch((error: Error) => ({
      kind: 'refused',
      problem: `The supervisor does not answer (${error.message}). Restart the gateway on its machine: systemctl restart sealgate`,
    }));
  }

  return {
    isThere: exists,
    restart: (name) =>
      ask('restart', { name }, `Restart the one that runs "sealgate run ${name}" with your service manager.`),
    reload: (wayBack) =>
      ask('reload', { wayBack }, 'Restart those that run "sealgate run …" with your service manager.'),
    lastRestart: () => call<RestartReport | null>('last', null).catch(() => null),
  };
}
