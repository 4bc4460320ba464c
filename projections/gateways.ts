/** The cluster's members, and the range of log positions in which each one's signature is valid. */
import {
  CLUSTER_STREAM,
  type Cluster,
  type ClusterMemberState,
  clusterDecider,
} from '#domain/cluster/cluster.ts';
import type { ClusterEvent } from '#domain/cluster/cluster-messages.ts';
import type { Departure } from '#domain/cluster/departure.ts';
import { DIVERGENCE, divergenceId } from '#domain/cluster/divergence.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { StateProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

/** A gateway's right to sign events. */
export interface SignerSpan {
  readonly node: string;
  /** Raw Ed25519, base64url. */
  readonly publicKey: string;
  /** The position of its admission, which precedes its own events. 0 for the founder, who signed everything before. */
  readonly from: bigint;
  /** The position of its removal, which it may have signed itself. Null while it is a member. */
  readonly to: bigint | null;
}

/**
 * A diverged history from another generation (the etcd cluster as it was before a recovery), brought back by a returning
 * gateway.
 */
export interface Divergence {
  readonly node: string;
  readonly generation: number;
  readonly from: string;
  readonly events: number;
  readonly atMs: number;
}

/** Never modified in place, because a restored copy shares it. */
interface Gateways {
  readonly cluster: Cluster;
  readonly spans: readonly SignerSpan[];
  /** The divergences that no operator has dismissed. */
  readonly divergences: readonly Divergence[];
  /** The ids of the dismissed divergences. */
  readonly dismissedDivergences: readonly string[];
  /** A gateway was removed, and the cluster key that it knows has not been replaced since. */
  readonly needsKeyRotation: boolean;
}

const without = (divergences: readonly Divergence[], id: string): Divergence[] =>
  divergences.filter((divergence) => divergenceId(divergence) !== id);

export class GatewaysProjection extends StateProjection<Gateways> {
  protected state: Gateways = {
    cluster: clusterDecider.initialState,
    spans: [],
    divergences: [],
    dismissedDivergences: [],
    needsKeyRotation: false,
  };

  apply(event: RecordedEvent): void {
    if (event.kind === 'DivergenceDismissed') this.#dismiss(streamId(event, DIVERGENCE) ?? '');
    if (event.stream !== CLUSTER_STREAM) return;
    const change = decodeEvent<ClusterEvent>(clusterDecider, event);
    let { spans, divergences, needsKeyRotation } = this.state;
    if (change.type === 'GatewayAdmitted') {
      const isFounder = spans.length === 0;
      const { node, publicKey } = change;
      spans = [...spans, { node, publicKey, from: isFounder ? 0n : event.position, to: null }];
    } else if (change.type === 'GatewayRemoved') {
      spans = spans.map((span) => (span.node === change.node ? { ...span, to: event.position } : span));
      needsKeyRotation = true;
    } else if (change.type === 'ClusterKeyRotated') {
      needsKeyRotation = false;
    } else if (change.type === 'DivergenceFound') {
      const { node, generation, from, events, at } = change;
      divergences = [
        ...without(divergences, divergenceId(change)),
        { node, generation, from, events, atMs: at },
      ];
    }
    const cluster = clusterDecider.evolve(this.cluster, change);
    this.state = { ...this.state, cluster, spans, divergences, needsKeyRotation };
  }

  #dismiss(id: string): void {
    const { divergences, dismissedDivergences } = this.state;
    this.state = {
      ...this.state,
      divergences: without(divergences, id),
      dismissedDivergences: [...dismissedDivergences, id],
    };
  }

  get cluster(): Cluster {
    return this.state.cluster;
  }

  get members(): readonly ClusterMemberState[] {
    return this.state.cluster.status === 'formed' ? this.state.cluster.members : [];
  }

  /** The gateway that is handing over its messages. */
  get departure(): Departure | null {
    return this.state.cluster.status === 'formed' ? this.state.cluster.departure : null;
  }

  findMember(node: string): ClusterMemberState | null {
    return this.members.find((member) => member.node === node) ?? null;
  }

  get divergences(): readonly Divergence[] {
    return this.state.divergences;
  }

  get dismissedDivergences(): readonly string[] {
    return this.state.dismissedDivergences;
  }

  get needsKeyRotation(): boolean {
    return this.state.needsKeyRotation;
  }

  /** The raw key that must sign an event of `node` at `position`, or null if that node may not write there. */
  signerAt(node: string, position: bigint): string | null {
    const span = this.state.spans.find(
      (candidate) =>
        candidate.node === node &&
        position > candidate.from &&
        (candidate.to === null || position <= candidate.to),
    );
    return span?.publicKey ?? null;
  }

  /** Every key that was ever admitted, for signed data that has no log position. */
  get signers(): readonly SignerSpan[] {
    return this.state.spans;
  }
}
