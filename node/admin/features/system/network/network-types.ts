/** What the management asks about this machine's network. */

import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { NetworkChange } from '#node/host/network/network-change.ts';
import type { Trials } from '#node/host/network/network-port.ts';
import type { NetworkState } from '#node/host/network/read-network.ts';

export interface NetworkView extends Trials {
  readonly state: NetworkState;
  /** Why it can only be read: this is no appliance, or its privileged part does not run. Null: it can be changed. */
  readonly readOnly: 'no-appliance' | 'not-running' | null;
}

export interface NetworkService {
  view(): Promise<NetworkView>;
  /** Resolves before anything changes. It is undone after `seconds` unless it is kept. */
  try(
    request: { readonly change: NetworkChange; readonly seconds: number },
    by: Actor,
  ): Promise<{ readonly id: string }>;
  keep(request: { readonly id: string }, by: Actor): Promise<void>;
  undo(request: { readonly id: string }, by: Actor): Promise<void>;
}
