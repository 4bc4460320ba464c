/** What recent TLS handshakes have shown about the servers of one destination. */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { KeyExchange } from '#node/mail/smtp-client/tls/tls-requirement.ts';

const HANDSHAKE_TTL_MS = 600_000;
const CLASSIC_TTL_MS = DAY_MS; // Retrying the hybrid key exchange can cost a whole timeout.

export class HandshakeHistory {
  readonly #now: () => number;
  /** Consecutive failed handshakes, by server. */
  readonly #failures = new Map<string, { firstMs: number; lastMs: number }>();
  /** The servers that could be reached only with a classic key exchange, and since when. */
  readonly #classicServers = new Map<string, number>();

  constructor(now: () => number) {
    this.#now = now;
  }

  get isEmpty(): boolean {
    return this.#failures.size === 0 && this.#classicServers.size === 0;
  }

  pruneExpired(): void {
    for (const [server, sinceMs] of this.#classicServers)
      if (this.#now() - sinceMs > CLASSIC_TTL_MS) this.#classicServers.delete(server);
    for (const [server, { lastMs }] of this.#failures)
      if (this.#now() - lastMs > HANDSHAKE_TTL_MS) this.#failures.delete(server);
  }

  /** Returns for how many milliseconds the server's handshakes have been failing. */
  recordFailure(server: string): number {
    this.pruneExpired();
    const { firstMs = this.#now() } = this.#failures.get(server) ?? {};
    this.#failures.set(server, { firstMs, lastMs: this.#now() });
    return this.#now() - firstMs;
  }

  recordSuccess(server: string, keyExchange: KeyExchange): void {
    this.#failures.delete(server);
    if (keyExchange === 'classic' && !this.#classicServers.has(server))
      this.#classicServers.set(server, this.#now());
  }

  needsClassic(server: string): boolean {
    return this.#classicServers.has(server);
  }

  forgetClassic(server: string): void {
    this.#classicServers.delete(server);
  }
}
