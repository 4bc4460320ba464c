/**
 * Lets the changes in progress finish before the server stops. A change of settings can restart this very process, and its
 * caller would otherwise not learn the result.
 */
import type { FastifyInstance } from 'fastify';
import { withTimeout } from '#node/platform/runtime/timeout.ts';

const WAIT_MS_MAX = 5000;

export class OpenChanges {
  readonly #responses = new Set<Promise<void>>();

  /** Call before the app starts. */
  watch(app: FastifyInstance): void {
    app.addHook('onRequest', async ({ method }, reply) => {
      if (method === 'GET' || method === 'HEAD') return;
      const closed = new Promise<void>((resolve) => reply.raw.once('close', resolve));
      this.#responses.add(closed);
      void closed.then(() => this.#responses.delete(closed));
    });
  }

  /** Resolves when the changes that have begun are answered, or after a few seconds. */
  async waitForResponses(): Promise<void> {
    await withTimeout(Promise.all(this.#responses), WAIT_MS_MAX);
  }
}
