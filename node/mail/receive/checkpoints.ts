/**
 * Checkpoint/restart (RFC 1845): keeps interrupted messages until their client resumes them, and final replies that it
 * may have missed.
 *
 * An interrupted message consists of sealed pieces in an open file and less than 256 KB in memory. Only a client with
 * the same key (`Transaction.checkpoint`) can resume it. Nothing survives a restart; the client then starts over.
 */

import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { Reply } from './replies.ts';

const RETAIN_MS = 2 * HOUR_MS; // Clients wait at least 30 minutes before retrying (RFC 5321 §4.5.4.1).
const INTERRUPTED_MAX = 50; // Each holds a file descriptor, and the process has about 1,000 for files and connections.
const INTERRUPTED_PER_PEER_MAX = 5;
const INTERRUPTED_BYTES_MAX = 1024 * 1024 * 1024;
const REPLIES_MAX = 1000; // A few KB each, including the recipients.

/** The part of a message received so far. */
export interface PartialMessage {
  readonly sizeBytes: number;
  readonly isRejected: boolean;
  /** False if it can no longer be stored under its spool id. */
  readonly isCurrent: boolean;
  abort(): void;
}

export interface InterruptedTransaction {
  /** Returned as it was passed in. */
  readonly transaction: object;
  /** The number of bytes received. */
  readonly offset: number;
  /** The message to continue, or the final reply if it was complete. */
  readonly continuation: PartialMessage | Promise<Reply>;
}

interface Entry extends InterruptedTransaction {
  readonly peer: string;
  readonly timer: NodeJS.Timeout;
}

export class Checkpoints {
  /** Oldest first. */
  readonly #interrupted = new Map<string, Entry & { readonly continuation: PartialMessage }>();
  readonly #replies = new Map<string, Entry>();
  /** The messages being received, each with a function that interrupts it. */
  readonly #open = new Map<string, () => void>();

  /** `disconnect` closes the connection. It is called if the client reconnects while the old one still seems alive. */
  markOpen(key: string, disconnect: () => void): void {
    this.#open.set(key, disconnect);
  }

  markClosed(key: string): void {
    this.#open.delete(key);
  }

  /** Keeps a message whose connection was lost. */
  saveInterrupted(key: string, peer: string, transaction: object, continuation: PartialMessage): void {
    this.markClosed(key);
    if (continuation.sizeBytes === 0 || continuation.isRejected || this.#replies.has(key)) {
      continuation.abort();
      return;
    }
    this.#drop(key);
    const timer = setTimeout(() => this.#drop(key), RETAIN_MS).unref();
    this.#interrupted.set(key, { transaction, offset: continuation.sizeBytes, continuation, peer, timer });
    this.#evict(peer);
  }

  /** Keeps the final reply to a complete message. Only a positive reply is repeated. */
  saveReply(
    key: string,
    peer: string,
    transaction: object,
    offset: number,
    continuation: Promise<Reply>,
  ): void {
    this.markClosed(key);
    const evict = (): void => {
      clearTimeout(timer);
      this.#replies.delete(key);
    };
    const timer = setTimeout(evict, RETAIN_MS).unref();
    this.#replies.set(key, { transaction, offset, continuation, peer, timer });
    void continuation.then(({ code }) => {
      if (code >= 300) evict();
    });
    const [oldest] = this.#replies;
    if (this.#replies.size > REPLIES_MAX && oldest) {
      const [oldestKey, oldestEntry] = oldest;
      clearTimeout(oldestEntry.timer);
      this.#replies.delete(oldestKey);
    }
  }

  /** Returns the transaction for `key`, or null if none can be resumed. The caller takes ownership of an interrupted message. */
  resume(key: string): InterruptedTransaction | null {
    this.#open.get(key)?.();
    const entry = this.#interrupted.get(key);
    if (entry === undefined) return this.#replies.get(key) ?? null;
    clearTimeout(entry.timer);
    this.#interrupted.delete(key);
    if (entry.continuation.isCurrent) return entry;
    entry.continuation.abort();
    return null;
  }

  close(): void {
    for (const key of [...this.#interrupted.keys()]) this.#drop(key);
    for (const { timer } of this.#replies.values()) clearTimeout(timer);
    this.#replies.clear();
  }

  /** Evicts the oldest entries, first of this peer and then of all. */
  #evict(peer: string): void {
    const peerEntries = [...this.#interrupted].filter(([, entry]) => entry.peer === peer);
    for (const [key] of peerEntries.slice(0, -INTERRUPTED_PER_PEER_MAX)) this.#drop(key);
    let bytes = 0;
    for (const { offset } of this.#interrupted.values()) bytes += offset;
    for (const [key, { offset }] of this.#interrupted) {
      if (this.#interrupted.size <= INTERRUPTED_MAX && bytes <= INTERRUPTED_BYTES_MAX) return;
      bytes -= offset;
      this.#drop(key);
    }
  }

  #drop(key: string): void {
    const entry = this.#interrupted.get(key);
    if (entry === undefined) return;
    clearTimeout(entry.timer);
    this.#interrupted.delete(key);
    entry.continuation.abort();
  }
}
