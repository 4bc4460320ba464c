/**
 * What the gateway may ask of the privileged part, `sealgate network serve`, and its client.
 *
 * Access: a token beside the socket, which the gateway's group may read and its confined processes may not.
 * Errors: IpcError `refused`, with a message for the operator; `disconnected` when it does not run.
 */
import { ipcClient } from '#node/platform/ipc/client.ts';
import { tokenFileOf } from '#node/platform/ipc/server.ts';
import type { NetworkChange } from './network-change.ts';
import type { NetworkState } from './read-network.ts';

export interface Trial {
  readonly id: string;
  readonly change: NetworkChange;
  /** It can be kept only while it `waits`. */
  readonly stage: 'applying' | 'waits' | 'undoing';
  /** Until it is undone. */
  readonly leftMs: number;
}

export interface EndedTrial {
  readonly id: string;
  /** All but the first: it was undone. */
  readonly end: 'kept' | 'asked' | 'not-confirmed' | 'interrupted' | 'failed';
  readonly problem: string;
  readonly atMs: number;
}

export interface Trials {
  readonly trial: Trial | null;
  readonly last: EndedTrial | null;
}

export interface NetworkKeeper {
  state(): Promise<NetworkState>;
  trials(): Promise<Trials>;
  /** Resolves before anything changes, so that the answer still finds its way. One at a time. */
  begin(request: { id: string; change: NetworkChange; seconds: number }): Promise<void>;
  keep(request: { id: string }): Promise<void>;
  /** Resolves before anything changes, too. */
  undo(request: { id: string }): Promise<void>;
}

export function networkKeeper(socket: string): NetworkKeeper {
  async function call<T>(method: keyof NetworkKeeper, params: unknown = null): Promise<T> {
    const client = ipcClient(socket, tokenFileOf(socket));
    try {
      return await client.call<T>(method, params);
    } finally {
      client.close();
    }
  }
  return {
    state: () => call('state'),
    trials: () => call('trials'),
    begin: (request) => call('begin', request),
    keep: (request) => call('keep', request),
    undo: (request) => call('undo', request),
  };
}
