/** The state that determines whether an HSM key on a single gateway is a problem: accepted risks, and changes in progress. */

import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterEvent } from '#domain/cluster/cluster-messages.ts';
import { decodeEvent, type Instant } from '#domain/kernel/decider.ts';
import { type AcceptedKeyRisks, acceptedKeyRisksSetting } from '#domain/pki/keys/accepted-key-risks.ts';
import { evolve, StateProjection } from './folds.ts';
import type { RecordedEvent } from './recorded-event.ts';

interface KeyRisks {
  readonly accepted: AcceptedKeyRisks;
  /** When each gateway joined the cluster, by node ID. The founder did not join. */
  readonly joinedAt: Readonly<Record<string, Instant | null>>;
  /** When a key was last moved into an HSM. */
  readonly lastMovedAt: Instant | null;
}

export class KeyRisksProjection extends StateProjection<KeyRisks> {
  protected state: KeyRisks = {
    accepted: acceptedKeyRisksSetting.initialState,
    joinedAt: {},
    lastMovedAt: null,
  };

  apply(event: RecordedEvent): void {
    if (event.stream === acceptedKeyRisksSetting.stream)
      this.state = { ...this.state, accepted: evolve(acceptedKeyRisksSetting, this.accepted, event) };
    else if (event.kind === 'KeyMovedToHsm') this.state = { ...this.state, lastMovedAt: event.atMs };
    else if (event.stream === CLUSTER_STREAM) this.#noteAdmission(decodeEvent(clusterDecider, event));
  }

  #noteAdmission(change: ClusterEvent): void {
    if (change.type !== 'GatewayAdmitted') return;
    const { joinedAt } = this.state;
    const isFounder = Object.keys(joinedAt).length === 0;
    this.state = { ...this.state, joinedAt: { ...joinedAt, [change.node]: isFounder ? null : change.at } };
  }

  get accepted(): AcceptedKeyRisks {
    return this.state.accepted;
  }

  get lastMovedAt(): Instant | null {
    return this.state.lastMovedAt;
  }

  /** Whether an operator has accepted that the key is lost. */
  isGivenUp(keyId: string): boolean {
    return this.accepted.lostKeyIds.includes(keyId);
  }

  findJoinTime(node: string): Instant | null {
    return this.state.joinedAt[node] ?? null;
  }
}
