/**
 * The changes that a user is waiting to have on a second server. Replication takes a few seconds, and a server that is lost
 * meanwhile would take a new password or second factor with it. So polls list these rows, and a gateway copies them at once.
 */
import { randomBytes } from 'node:crypto';
import type { ReplicatedRow } from '#node/partners/webmail/protocol/link-port.ts';
import type { AwaitedRow } from '#node/partners/webmail/protocol/poll.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';

/** The other server may be unreachable, and gateways of earlier releases confirm nothing. */
const TIMEOUT_MS = 5000;

export class AwaitedRows {
  readonly #pending = new Map<string, { readonly row: AwaitedRow; readonly resolve: () => void }>();
  readonly #listeners = new Set<() => void>();

  /** Resolves when a gateway has confirmed the row, or after the timeout. Replication copies it later in any case. */
  async waitForCopy(row: ReplicatedRow): Promise<void> {
    const id = randomBytes(16).toString('hex');
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#pending.set(id, { row: { ...row, id }, resolve });
    for (const notify of this.#listeners) notify();
    await withTimeout(promise, TIMEOUT_MS);
    this.#pending.delete(id);
  }

  list(): AwaitedRow[] {
    return [...this.#pending.values()].map(({ row }) => row);
  }

  confirm(id: string): void {
    this.#pending.get(id)?.resolve();
  }

  /** Calls `notify` for each new row. Returns a function that unsubscribes. */
  onAdd(notify: () => void): () => void {
    this.#listeners.add(notify);
    return () => this.#listeners.delete(notify);
  }
}
