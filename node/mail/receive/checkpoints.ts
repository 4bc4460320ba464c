/**
 * Checkpoint/restart (RFC 1845): keeps interrupted messages until their client resumes them, and final replies that it
 * may have missed.
 *
 * An interrupted message consists of sealed pieces in an open file and less than 256 KB in memory. Only a client with
 * the same key (`Transaction.checkpoint`) can resume it. Nothing survives a restart; the client then starts over.
 */
import type { Reply } from './replies.ts';

const RETAIN_MS = 2 * 3_600_000; // Clients wait at least 30 minutes before retrying (RFC 5321 §4.5.4.1).
const CUT_MAX = 50; // Each holds a file descriptor, and the process has about 1,000 for files and connections.
const CUT_PER_PEER_MAX = 5;
const CUT_BYTES_MAX = 1024 * 1024 * 1024;
const ANSWERS_MAX = 1000; // A few KB each, including the recipients.

/** The part of a message received so far. */
export interface PartialMessage {
  readonly sizeBytes: number;
  readonly isRefused: boolean;
  /** False if it can no longer be stored under its spool id. */
  readonly isCurrent: boolean;
  abort(): void;
}

export interface Interrupted {
  /** Returned as it was passed in. */
  readonly transaction: object;
  /** The number of bytes received. */
  readonly offset: number;
  /** The message to continue, or the final reply if it was complete. */
  readonly rest: PartialMessage | Promise<Reply>;
}

interface Entry extends Interrupted {
  readonly peer: string;
  readonly timer: NodeJS.Timeout;
}

export class Checkpoints {
  /** Oldest first. */
  readonly #cut = new Map<string, Entry & { readonly rest: PartialMessage }>();
  readonly #answers = new Map<string, Entry>();
  /** The messages being received, each with a function that interrupts it. */
  readonly #open = new Map<string, () => void>();

  /** `cut` closes the connection. It is called if the client reconnects while the old one still seems alive. */
  opened(key: string, cut: () => void): void {
    this.#open.set(key, cut);
  }

  closed(key: string): void {
    this.#open.delete(key);
  }

  /** Keeps a message whose connection was lost. */
  keep(key: string, peer: string, transaction: object, rest: PartialMessage): void {
    this.closed(key);
    if (rest.sizeBytes === 0 || rest.isRefused || this.#answers.has(key)) {
      rest.abort();
      return;
    }
    this.#drop(key);
    const timer = setTimeout(() => this.#drop(key), RETAIN_MS).unref();
    this.#cut.set(key, { transaction, offset: rest.sizeBytes, rest, peer, timer });
    this.#makeRoom(peer);
  }

  /** Keeps the final reply to a complete message. Only a positive reply is repeated. */
  answered(key: string, peer: string, transaction: object, offset: number, rest: Promise<Reply>): void {
    this.closed(key);
    const forget = (): void => {
      clearTimeout(timer);
      this.#answers.delete(key);
    };
    const timer = setTimeout(forget, RETAIN_MS).unref();
    this.#answers.set(key, { transaction, offset, rest, peer, timer });
    void rest.then(({ code }) => code >= 300 && forget());
    const [oldest] = this.#answers;
    if (this.#answers.size > ANSWERS_MAX && oldest) {
      clearTimeout(oldest[1].timer);
      this.#answers.delete(oldest[0]);
    }
  }

  /** Returns the transaction for `key`, or null if none can be resumed. The caller takes ownership of an interrupted message. */
  resume(key: string): Interrupted | null {
    this.#open.get(key)?.();
    const cut = this.#cut.get(key);
    if (cut === undefined) return this.#answers.get(key) ?? null;
    clearTimeout(cut.timer);
    this.#cut.delete(key);
    if (cut.rest.isCurrent) return cut;
    cut.rest.abort();
    return null;
  }

  close(): void {
    for (const key of [...this.#cut.keys()]) this.#drop(key);
    for (const { timer } of this.#answers.values()) clearTimeout(timer);
    this.#answers.clear();
  }

  /** Evicts the oldest entries, first of this peer and then of all. */
  #makeRoom(peer: string): void {
    const own = [...this.#cut].filter(([, kept]) => kept.peer === peer);
    for (const [key] of own.slice(0, -CUT_PER_PEER_MAX)) this.#drop(key);
    let bytes = 0;
    for (const { offset } of this.#cut.values()) bytes += offset;
    for (const [key, { offset }] of this.#cut) {
      if (this.#cut.size <= CUT_MAX && bytes <= CUT_BYTES_MAX) return;
      bytes -= offset;
      this.#drop(key);
    }
  }

  #drop(key: string): void {
    const kept = this.#cut.get(key);
    if (kept === undefined) return;
    clearTimeout(kept.timer);
    this.#cut.delete(key);
    kept.rest.abort();
  }
}
