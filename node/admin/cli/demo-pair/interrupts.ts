/** The user's requests to end the demo pair: the first waits for undelivered messages, and the second does not. */

/** One Ctrl-C can arrive several times, because npm and the launcher forward it. */
const DEBOUNCE_MS = 1000;

export class Interrupts {
  readonly #quit = new AbortController();
  readonly #force = new AbortController();
  #firstRequestAtMs = 0;

  readonly quit: AbortSignal = this.#quit.signal;
  readonly force: AbortSignal = this.#force.signal;

  constructor() {
    process.on('SIGINT', () => this.request());
    process.on('SIGTERM', () => this.request());
    // The terminal is gone, so quit immediately.
    process.on('SIGHUP', () => this.#requestForce());
    process.stdout.on('error', () => this.#requestForce());
    process.stderr.on('error', () => this.#requestForce());
  }

  request(): void {
    if (!this.quit.aborted) {
      this.#firstRequestAtMs = performance.now();
      this.#quit.abort();
    } else if (performance.now() - this.#firstRequestAtMs > DEBOUNCE_MS) {
      this.#force.abort();
    }
  }

  #requestForce(): void {
    this.#quit.abort();
    this.#force.abort();
  }
}
