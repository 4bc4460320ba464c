/** Dependencies of the replicated spool, shared by its owner and holder sides. */

import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { ClusterPort, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

export interface ShadowPorts extends ProcessContext {
  readonly cluster: Pick<ClusterPort, 'follow' | 'claimSpool' | 'renewSpool'>;
  readonly ledger: Pick<LedgerPort, 'readStream'>;
  readonly client: Pick<PeerClient, 'request'>;
  /** The gateway did not respond to its last probe. */
  readonly isUnresponsive: (node: string) => boolean;
}

export interface SidePorts extends ShadowPorts {
  /** The latest view; null before the first. */
  readonly view: () => ClusterView | null;
  /** This machine's monotonic clock, which starts at boot. */
  readonly nowNs: () => bigint;
  readonly bootId: string;
}
