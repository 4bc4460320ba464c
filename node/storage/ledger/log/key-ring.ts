/**
 * The keys whose signatures this gateway's log may contain: its own if it is standalone, otherwise those recorded in
 * the cluster's events (projections/gateways.ts). The log starts with the signature of the founder, which the cluster
 * file names.
 */
import type { KeyObject } from 'node:crypto';
import type { StoredEvent } from '#consensus/event-log.ts';
import { ed25519PublicKey, type KeyRing } from '#consensus/signing.ts';
import { CLUSTER_STREAM } from '#domain/cluster/cluster.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { GatewaysProjection } from '#projections/gateways.ts';
import type { LedgerIdentity } from './identity.ts';

export interface Founder {
  readonly node: string;
  /** Raw Ed25519, base64url. */
  readonly publicKey: string;
}

export class ClusterKeyRing {
  readonly gateways = new GatewaysProjection();
  readonly #founder: Founder;
  readonly #keys = new Map<string, KeyObject>();

  constructor(founder: Founder) {
    this.#founder = founder;
  }

  /** An independent copy of the ring. */
  copy(): ClusterKeyRing {
    const copied = new ClusterKeyRing(this.#founder);
    copied.gateways.restore(this.gateways.save());
    return copied;
  }

  /** Applies events in log order, ignoring those of other streams. Returns whether any was applied. */
  apply(events: readonly StoredEvent[]): boolean {
    const clusterEvents = events.filter(({ stream }) => stream === CLUSTER_STREAM);
    for (const event of clusterEvents) this.gateways.apply(event);
    return clusterEvents.length > 0;
  }

  readonly lookUpKey: KeyRing = (node, position) => {
    const { signers } = this.gateways;
    if (signers.length === 0)
      return node === this.#founder.node ? this.#getKeyObject(this.#founder.publicKey) : null;
    const raw =
      position === undefined
        ? signers.findLast((span) => span.node === node)?.publicKey
        : this.gateways.signerAt(node, position);
    return raw ? this.#getKeyObject(raw) : null;
  };

  /** The raw keys of every gateway that has ever been a member. */
  publicKeys(): Record<string, Uint8Array> {
    const { signers } = this.gateways;
    return Object.fromEntries(signers.map(({ node, publicKey }) => [node, fromBase64Url(publicKey)]));
  }

  /**
   * Whether the other gateways accept this one's signatures, according to the local log. An event that they reject
   * would remain in etcd and halt everyone's log.
   */
  isTrusted({ node, publicKey }: Pick<LedgerIdentity, 'node' | 'publicKey'>): boolean {
    const last = this.gateways.signers.findLast((span) => span.node === node);
    return !last || last.publicKey === publicKey.toString('base64url');
  }

  /** Whether an event can change the set of accepted signers. */
  static changesKeys({ stream }: { readonly stream: string }): boolean {
    return stream === CLUSTER_STREAM;
  }

  #getKeyObject(raw: string): KeyObject {
    let key = this.#keys.get(raw);
    if (!key) {
      key = ed25519PublicKey(fromBase64Url(raw));
      this.#keys.set(raw, key);
    }
    return key;
  }
}
