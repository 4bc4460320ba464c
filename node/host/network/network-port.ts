/**
 * The interface of the privileged service `sealgate network serve`, and its client.
 *
 * Access requires the token file next to the socket, which the gateway's group can read but its sandboxed processes
 * cannot. Calls reject with IpcError `refused` (the message is for the operator), or `disconnected` if the service is
 * not running.
 */

import type { PowerAction } from '#domain/admin/system/machine-events.ts';
import { connectPerCall } from '#node/platform/ipc/client.ts';
import { type Methods, portClient } from '#node/platform/ipc/port.ts';
import type { NetworkChange } from './network-change.ts';
import type { NetworkState } from './read-network.ts';

/** A change that is rolled back unless it is confirmed in time. */
export interface Trial {
  readonly id: string;
  readonly change: NetworkChange;
  /** A trial can be confirmed only in the stage `waits`. */
  readonly stage: 'applying' | 'waits' | 'undoing';
  /** Time left until the automatic rollback. */
  readonly leftMs: number;
}

export interface EndedTrial {
  readonly id: string;
  /** `kept`: confirmed. Every other value is a reason for a rollback; `asked` means that an operator requested it. */
  readonly end: 'kept' | 'asked' | 'not-confirmed' | 'interrupted' | 'failed';
  readonly problem: string;
  readonly atMs: number;
}

export interface Trials {
  readonly trial: Trial | null;
  readonly last: EndedTrial | null;
}

export interface NetworkDaemon {
  state(): Promise<NetworkState>;
  trials(): Promise<Trials>;
  /** Resolves before anything changes, so that the response can still be delivered. Only one trial runs at a time. */
  begin(request: { id: string; change: NetworkChange; seconds: number }): Promise<void>;
  /** Confirms the change. */
  keep(request: { id: string }): Promise<void>;
  /** Like `begin`, resolves before anything changes. */
  undo(request: { id: string }): Promise<void>;
  /** Resolves once systemd has queued the job. */
  power(request: { action: PowerAction }): Promise<void>;
}

const METHODS: Methods<NetworkDaemon> = {
  state: true,
  trials: true,
  begin: true,
  keep: true,
  undo: true,
  power: true,
};

export function createNetworkClient(socket: string): NetworkDaemon {
  return portClient<NetworkDaemon>(METHODS, connectPerCall<NetworkDaemon>(socket));
}
