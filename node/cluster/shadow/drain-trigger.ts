/**
 * Begins and ends the drain (drain.ts) as the log says: this gateway was told to give away its mails, or to stay.
 *
 * Without a majority it can neither leave nor be told to stay. After PATIENCE_MS it accepts mail again, and goes on giving
 * it away when there is a majority. Who was removed meanwhile is told nothing any more, and stays as it was.
 */
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import type { Drain } from './drain.ts';

const STUCK_AFTER_MS = 60_000; // An election, and etcd restarted for other certificates, take seconds.

export class DrainTrigger {
  readonly #drain: Pick<Drain, 'begin' | 'end'>;
  readonly #nowMs: () => number;
  #aloneSinceMs: number | null = null;

  constructor(drain: Pick<Drain, 'begin' | 'end'>, nowMs: () => number) {
    this.#drain = drain;
    this.#nowMs = nowMs;
  }

  /** Now and then, since time counts, too. */
  look({
    self,
    members,
    quorum,
    departure,
  }: Pick<ClusterView, 'self' | 'members' | 'quorum' | 'departure'>): void {
    if (!members.some(({ node }) => node === self)) return;
    if (quorum) this.#aloneSinceMs = null;
    else this.#aloneSinceMs ??= this.#nowMs();
    const isStuck = this.#aloneSinceMs !== null && this.#nowMs() - this.#aloneSinceMs > STUCK_AFTER_MS;
    if (departure?.node === self && departure.givenUp === '' && !isStuck) this.#drain.begin();
    else this.#drain.end();
  }
}
