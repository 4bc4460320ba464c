/** Counts connections by peer address, across all listeners. */

export class PeerCounts {
  #total = 0;
  readonly #byPeer = new Map<string, number>();

  get total(): number {
    return this.#total;
  }

  get(peer: string): number {
    return this.#byPeer.get(peer) ?? 0;
  }

  add(peer: string, delta: 1 | -1): void {
    this.#total += delta;
    const count = this.get(peer) + delta;
    if (count === 0) this.#byPeer.delete(peer);
    else this.#byPeer.set(peer, count);
  }
}
