/** Caches recent encrypted responses by stream, including those that must not be stored in the event log. */

import { MINUTE_MS } from '#domain/kernel/time-units.ts';

const CACHE_TTL_MS = 15 * MINUTE_MS; // A client that lost a response retries within minutes.
const CACHE_CHARS_MAX = 8 * 1024 * 1024; // For all cached responses together.

export class ResponseCache {
  readonly #responses = new Map<string, string>();
  #chars = 0;

  get(stream: string): string | undefined {
    return this.#responses.get(stream);
  }

  set(stream: string, response: string): void {
    this.#responses.set(stream, response);
    this.#chars += response.length;
    setTimeout(() => this.#evict(stream), CACHE_TTL_MS).unref();
    for (const oldest of this.#responses.keys()) {
      if (this.#chars <= CACHE_CHARS_MAX) break;
      this.#evict(oldest);
    }
  }

  #evict(stream: string): void {
    this.#chars -= this.#responses.get(stream)?.length ?? 0;
    this.#responses.delete(stream);
  }
}
