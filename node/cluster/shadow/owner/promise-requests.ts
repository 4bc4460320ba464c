/**
 * Collects promises from all holders not to take over for a while. They let a gateway keep delivering when its lease
 * was not renewed in time. A holder is a gateway that stores the second copy of a message accepted by another one, its
 * owner.
 */

import { msToNs, PROMISE_MS, PROMISE_RENEW_MS } from '../protocol/timing.ts';
import type { MessageRegistry } from './message-registry.ts';

export interface PromiseRequestsPorts {
  readonly registry: Pick<MessageRegistry, 'entries'>;
  /** Gateways that may hold unregistered copies. */
  readonly pendingHolders: () => readonly string[];
  readonly nowNs: () => bigint;
  readonly marginMs: number;
  /** Returns null without a response. */
  readonly requestPromise: (node: string, epoch: number, forMs: number) => Promise<boolean | null>;
}

export class PromiseRequests {
  readonly #ports: PromiseRequestsPorts;
  #untilNs = 0n;
  #promisingHolders: ReadonlySet<string> = new Set();
  #requestedNs: bigint | null = null;

  constructor(ports: PromiseRequestsPorts) {
    this.#ports = ports;
  }

  /** Until when all holders have promised; 0 if they have not. */
  get untilNs(): bigint {
    return this.#untilNs;
  }

  clear(): void {
    this.#untilNs = 0n;
  }

  /** Runs at most once every PROMISE_RENEW_MS. */
  async renew(epoch: number): Promise<void> {
    const { registry, nowNs, marginMs, pendingHolders, requestPromise } = this.#ports;
    const startedNs = nowNs();
    if (this.#requestedNs !== null && startedNs - this.#requestedNs < msToNs(PROMISE_RENEW_MS)) return;
    this.#requestedNs = startedNs;
    const holders = new Set(pendingHolders());
    for (const [, { holder }] of registry.entries()) if (holder !== null) holders.add(holder);
    const responses = await Promise.all([...holders].map((node) => requestPromise(node, epoch, PROMISE_MS)));
    // A message copied meanwhile may be with a holder that was not asked. Once the promises apply, `canHold` prevents
    // that.
    for (const [, { holder }] of registry.entries()) if (holder !== null && !holders.has(holder)) return;
    if (holders.size === 0 || responses.some((promised) => promised !== true)) return;
    const untilNs = startedNs + msToNs(PROMISE_MS - marginMs);
    if (untilNs <= this.#untilNs) return;
    this.#untilNs = untilNs;
    this.#promisingHolders = holders;
  }

  canHold(node: string): boolean {
    return this.#ports.nowNs() >= this.#untilNs || this.#promisingHolders.has(node);
  }
}
