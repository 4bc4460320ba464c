/**
 * Sends discards and progress to the holders of copies immediately, with one request in flight per holder. Updates that
 * arrive meanwhile go in the next request. If this gateway fails, its holders are at most one round trip behind, which
 * bounds what a takeover may deliver twice. A holder is a gateway that stores the second copy of a message accepted by
 * another one, its owner. The epoch increases each time a spool is taken over or handed back.
 *
 * Failed notifications are retried for a while. After that, the comparison that runs every minute catches them
 * (reconcile.ts).
 */

import type { PeerClient, PeerRequestOptions } from '#node/cluster/peer/link/peer-client.ts';
import { shadowRequest } from '../protocol/call-gateway.ts';
import { claimedResponseSchema, IDS_MAX, type Progress } from '../protocol/shadow-protocol.ts';
import { RETRY_MS } from '../protocol/timing.ts';

const PENDING_MAX = 100_000; // Limit per unresponsive holder. Any more are left to the comparison.
const BATCH_CHARS_MAX = 512 * 1024; // Outcomes and notices make progress large, and a slow link must not time out.

export interface HolderNotifierPorts {
  readonly client: Pick<PeerClient, 'request'>;
  readonly epoch: () => number | null;
  readonly onDeposed: (epoch: number, owner: string) => void;
}

interface PendingUpdates {
  readonly discards: Set<string>;
  readonly progress: Map<string, Progress>;
  isSending: boolean;
  isScheduled: boolean;
  /** False after a failure, when it is retried only every RETRY_MS. */
  isResponsive: boolean;
}

export class HolderNotifier {
  readonly #ports: HolderNotifierPorts;
  readonly #holders = new Map<string, PendingUpdates>();
  readonly #retryTimer = setInterval(() => {
    for (const node of this.#holders.keys()) void this.flush(node);
  }, RETRY_MS);

  constructor(ports: HolderNotifierPorts) {
    this.#ports = ports;
  }

  discard(node: string, spoolId: string): void {
    const pending = this.#getPending(node);
    pending.discards.add(spoolId);
    pending.progress.delete(spoolId);
    this.#scheduleFlush(node);
  }

  progress(node: string, progress: Progress): void {
    this.#getPending(node).progress.set(progress.spoolId, progress);
    this.#scheduleFlush(node);
  }

  /** The holder has not yet acknowledged the discard, so a new copy there could be mistaken for the old one. */
  isDiscarding(node: string, spoolId: string): boolean {
    return this.#holders.get(node)?.discards.has(spoolId) ?? false;
  }

  /** The holder has unacknowledged discards. */
  hasPendingDiscards(node: string): boolean {
    return (this.#holders.get(node)?.discards.size ?? 0) > 0;
  }

  /** Some holder has not yet acknowledged this message's discard. */
  hasPending(spoolId: string): boolean {
    return [...this.#holders.values()].some(({ discards }) => discards.has(spoolId));
  }

  /** Holders with unacknowledged discards, which may still have unwanted copies. */
  pendingHolders(): string[] {
    return [...this.#holders].flatMap(([node, { discards }]) => (discards.size > 0 ? [node] : []));
  }

  /** Sends everything pending for this holder. Resolves to false if that did not succeed. */
  async flush(node: string): Promise<boolean> {
    const pending = this.#getPending(node);
    if (pending.isSending) return false;
    pending.isSending = true;
    pending.isResponsive = false;
    try {
      while (pending.progress.size > 0) if (!(await this.#sendProgress(node, pending))) return false;
      while (pending.discards.size > 0) if (!(await this.#sendDiscards(node, pending))) return false;
      pending.isResponsive = true;
      return true;
    } finally {
      pending.isSending = false;
      for (const id of pending.discards) {
        if (pending.discards.size <= PENDING_MAX) break;
        pending.discards.delete(id);
      }
    }
  }

  stop(): void {
    clearInterval(this.#retryTimer);
  }

  #getPending(node: string): PendingUpdates {
    const existing = this.#holders.get(node);
    if (existing) return existing;
    const created = {
      discards: new Set<string>(),
      progress: new Map<string, Progress>(),
      isSending: false,
      isScheduled: false,
      isResponsive: true,
    };
    this.#holders.set(node, created);
    return created;
  }

  /** Flushes after this turn of the event loop, to batch its updates. */
  #scheduleFlush(node: string): void {
    const pending = this.#getPending(node);
    if (pending.isScheduled || pending.isSending || !pending.isResponsive) return;
    pending.isScheduled = true;
    setImmediate(() => {
      pending.isScheduled = false;
      void this.flush(node);
    });
  }

  async #sendDiscards(node: string, { discards }: PendingUpdates): Promise<boolean> {
    const ids = [...discards].slice(0, IDS_MAX);
    if (!(await this.#post(node, (epoch) => shadowRequest('discard', { epoch, ids })))) return false;
    for (const id of ids) discards.delete(id);
    return true;
  }

  async #sendProgress(node: string, { progress }: PendingUpdates): Promise<boolean> {
    const batch: Progress[] = [];
    let chars = 0;
    for (const next of progress.values()) {
      for (const entry of next.left) chars += entry.length;
      if (batch.length === IDS_MAX || (batch.length > 0 && chars > BATCH_CHARS_MAX)) break;
      batch.push(next);
    }
    const request = (epoch: number) => shadowRequest('progress', { epoch, progress: batch });
    if (!(await this.#post(node, request))) return false;
    for (const sent of batch) if (progress.get(sent.spoolId) === sent) progress.delete(sent.spoolId);
    return true;
  }

  /** Returns true if the holder accepted the request or never will. */
  async #post(node: string, request: (epoch: number) => PeerRequestOptions): Promise<boolean> {
    const epoch = this.#ports.epoch();
    if (epoch === null) return false;
    try {
      const response = await this.#ports.client.request(node, request(epoch));
      if (response.status !== 409) return response.status === 204 || response.status === 413;
      const state = claimedResponseSchema.safeParse(JSON.parse(response.body.toString('utf8')));
      if (state.success) this.#ports.onDeposed(state.data.epoch, state.data.owner);
      return true;
    } catch {
      return false; // Unreachable. It will be retried.
    }
  }
}
