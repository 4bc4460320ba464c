/**
 * Starts and ends the drain (drain.ts) according to the departure recorded in the log.
 *
 * Without a majority the departure can be neither completed nor cancelled. After STUCK_AFTER_MS the gateway therefore
 * accepts mail again, and resumes draining when the majority returns. A gateway that has been removed meanwhile stays
 * as it is.
 */
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import type { Drain } from './drain.ts';

const STUCK_AFTER_MS = 60_000; // An election, or an etcd restart for new certificates, takes only seconds.

export class DrainTrigger {
  readonly #drain: Pick<Drain, 'begin' | 'end'>;
  readonly #nowMs: () => number;
  #noQuorumSinceMs: number | null = null;

  constructor(drain: Pick<Drain, 'begin' | 'end'>, nowMs: () => number) {
    this.#drain = drain;
    this.#nowMs = nowMs;
  }

  /** Call periodically as well as on changes, because of the timeout. */
  update(view: Pick<ClusterView, 'self' | 'members' | 'quorum' | 'departure'>): void {
    const { self, members, quorum, departure } = view;
    if (!members.some(({ node }) => node === self)) return;
    if (quorum) this.#noQuorumSinceMs = null;
    else this.#noQuorumSinceMs ??= this.#nowMs();
    const isStuck = this.#noQuorumSinceMs !== null && this.#nowMs() - this.#noQuorumSinceMs > STUCK_AFTER_MS;
    if (departure?.node === self && departure.givenUp === '' && !isStuck) this.#drain.begin();
    else this.#drain.end();
  }
}
