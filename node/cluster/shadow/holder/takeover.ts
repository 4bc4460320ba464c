/**
 * Takes over the messages of failed gateways: claims their spool in etcd, then adopts the copies held here. The epoch
 * increases each time a spool is taken over or handed back.
 *
 * A claim is a compare-and-set of the spool's epoch while the owner has no lease, and is never made while a promise to
 * the owner is in force (takeover-promises.ts). The claimant alone decides about the owner's messages until the owner returns.
 * It adopts its own copies and grants other holders theirs, so the owner has to query nobody else. If the claimant
 * fails too, another gateway claims the spool. When the owner returns, copies that nobody adopted become void.
 */

import type { Log } from '#node/platform/runtime/log.ts';
import type { ClusterPort, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { PROMISE_MS } from '../protocol/timing.ts';
import type { CopyStore } from './copy-store.ts';
import type { TakeoverPromises } from './takeover-promises.ts';

export interface SpoolState {
  readonly epoch: number;
  readonly owner: string;
}

export interface TakeoverPorts {
  readonly cluster: Pick<ClusterPort, 'claimSpool'>;
  readonly store: Pick<CopyStore, 'owners' | 'listEpochs'>;
  readonly promises: TakeoverPromises;
  /**
   * Adopts the copies from an epoch before the state's, as far as this gateway is entitled to them. If it rejects, it
   * is retried.
   */
  readonly adopt: (owner: string, epoch: number, state: SpoolState) => Promise<void>;
  /** Records that the claim we are about to make follows that of a gateway that failed too. Durable once resolved. */
  readonly recordPreviousClaimant: (owner: string, epoch: number, previousClaimant: string) => Promise<void>;
  readonly log: Log;
}

export class Takeover {
  readonly #ports: TakeoverPorts;
  readonly #busy = new Map<string, 'claiming' | 'adopting'>();
  /** The results of our own claims, until the view reflects them. */
  readonly #claimed = new Map<string, SpoolState>();
  #view: ClusterView | null = null;

  constructor(ports: TakeoverPorts) {
    this.#ports = ports;
  }

  /** The newest known state of a gateway's spool; null if unknown. */
  getSpoolState(owner: string): SpoolState | null {
    const member = this.#findGateway(owner);
    const published = member ? { epoch: member.spoolEpoch, owner: member.spoolOwner } : null;
    const claimed = this.#claimed.get(owner) ?? null;
    if (published === null || claimed === null) return published ?? claimed;
    return published.epoch >= claimed.epoch ? published : claimed;
  }

  /** The state that invalidates an owner's request under `epoch`; null if the request is valid. */
  findNewerClaim(owner: string, epoch: number): SpoolState | null {
    const state = this.getSpoolState(owner);
    if (state === null) return null;
    return state.epoch > epoch || (state.epoch === epoch && state.owner !== owner) ? state : null;
  }

  /** True while the spool is being claimed, when no promise may be given to its owner. */
  isClaiming(owner: string): boolean {
    return this.#busy.get(owner) === 'claiming';
  }

  /**
   * Call before storing a copy. Returns false while the spool is being claimed.
   *
   * When a partition heals, copies arrive before their owner has a lease again. The owner is alive, and may be delivering
   * those messages or have finished them, so it gets a promise without asking for one.
   */
  admitCopy(owner: string): boolean {
    if (this.isClaiming(owner)) return false;
    const { promises } = this.#ports;
    if (this.#isGone(owner) && promises.canClaim(owner)) promises.grant(owner, PROMISE_MS);
    return true;
  }

  /** Checks every owner that has copies here. */
  async poll(view: ClusterView | null): Promise<void> {
    this.#view = view ?? this.#view;
    await Promise.all(this.#ports.store.owners().map((owner) => this.#checkOwner(owner)));
  }

  async #checkOwner(owner: string): Promise<void> {
    if (this.#busy.has(owner)) return;
    const epochs = this.#ports.store.listEpochs(owner).filter(({ ids }) => ids.size > 0);
    if (epochs.length === 0) return;
    try {
      await this.#claim(owner);
      const state = this.getSpoolState(owner);
      // A promise also rules out adopting under another gateway's claim, since the owner may still be delivering.
      if (state === null || (state.owner !== owner && !this.#ports.promises.canClaim(owner))) return;
      this.#busy.set(owner, 'adopting');
      for (const { epoch } of epochs) {
        if (epoch < state.epoch) await this.#ports.adopt(owner, epoch, state);
      }
    } catch (error) {
      this.#ports.log.warn({ owner, error: (error as Error).message }, 'takeover did not succeed yet');
    } finally {
      this.#busy.delete(owner);
    }
  }

  /**
   * Claims the spool of a failed gateway whose response our returning spool is waiting for. Returns true once another
   * gateway has it.
   */
  async takeOver(node: string): Promise<boolean> {
    if (!this.#busy.has(node)) {
      try {
        await this.#claim(node);
      } finally {
        this.#busy.delete(node);
      }
    }
    const state = this.getSpoolState(node);
    return state !== null && state.owner !== node;
  }

  /** Includes removed gateways, whose accepted messages must still be delivered. */
  #findGateway(node: string): ClusterView['formerMembers'][number] | undefined {
    const { members = [], formerMembers = [] } = this.#view ?? {};
    return [...members, ...formerMembers].find((member) => member.node === node);
  }

  #isGone(node: string): boolean {
    const member = this.#findGateway(node);
    return this.#view?.quorum === true && member !== undefined && !member.alive;
  }

  async #claim(owner: string): Promise<void> {
    const state = this.getSpoolState(owner);
    if (state === null || state.owner === this.#view?.self) return;
    const isClaimable = this.#isGone(owner) && this.#isGone(state.owner);
    if (!isClaimable || !this.#ports.promises.canClaim(owner)) return;
    this.#busy.set(owner, 'claiming');
    // Record it first, because etcd forgets the previous claimant and its response may be lost.
    if (state.owner !== owner) await this.#ports.recordPreviousClaimant(owner, state.epoch + 1, state.owner);
    const claim = await this.#ports.cluster.claimSpool(owner, state.epoch);
    if (claim.epoch <= state.epoch) return;
    this.#claimed.set(owner, { epoch: claim.epoch, owner: claim.owner });
    this.#ports.log.warn({ owner, epoch: claim.epoch, by: claim.owner }, 'spool was taken over');
  }
}
