/** What the management asks about this machine's network. */
import type { NetworkChange } from '#node/network/network-change.ts';
import type { Trials } from '#node/network/network-port.ts';
import type { NetworkState } from '#node/network/read-network.ts';
import type { Actor } from '#node/web/api/admin-request.ts';

export interface NetworkView extends Trials {
  readonly state: NetworkState;
  /** Why it can only be read: this is no appliance, or its privileged part does not run. Null: it can be changed. */
  readonly readOnly: 'no-appliance' | 'not-running' | null;
}

export interface NetworkPort {
  view(): Promise<NetworkView>;
  /** Resolves before anything changes. It is undone after `seconds` unless it is kept. */
  try(
    request: { readonly change: NetworkChange; readonly seconds: number },
    by: Actor,
  ): Promise<{ readonly id: string }>;
  keep(request: { readonly id: string }, by: Actor): Promise<void>;
  undo(request: { readonly id: string }, by: Actor): Promise<void>;
}
