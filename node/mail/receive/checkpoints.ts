/**
 * Transactions with a TRANSID (RFC 1845): messages that a lost connection has cut, until their client goes on with them, and
 * answers that it may not have got.
 *
 * A cut message stays what it was: sealed pieces in an open file that nobody can read back, and less than 256 KB in memory. It
 * goes on only for whom its key names (`Transaction.checkpoint`). Nothing survives the end of the process: the client then begins
 * anew, as without the extension.
 */
import type { Reply } from './replies.ts';

const RETAIN_MS = 2 * 3_600_000; // RFC 5321 §4.5.4.1: clients wait half an hour or more before they try again.
const CUT_MAX = 50; // Open files; the process has some 1,000 for them and its connections.
const CUT_PER_PEER_MAX = 5;
const CUT_BYTES_MAX = 1024 * 1024 * 1024;
const ANSWERS_MAX = 1000; // With their recipients some KB each.

/** What is here of a message. */
export interface PartialMessage {
  readonly sizeBytes: number;
  readonly isRefused: boolean;
  /** False: it can no longer be stored under its name. */
  readonly isCurrent: boolean;
  abort(): void;
}

export interface Interrupted {
  /** As it was given. */
  readonly transaction: object;
  /** Octets of the message that are here. */
  readonly offset: number;
  /** The message, to be continued; or the answer to all of it. */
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
  /** Messages that come in now, and how to cut them. */
  readonly #open = new Map<string, () => void>();

  /** `cut`: ends its connection. The client is back already, whatever the line says. */
  opened(key: string, cut: () => void): void {
    this.#open.set(key, cut);
  }

  closed(key: string): void {
    this.#open.delete(key);
  }

  /** The connection is lost in the middle of the message. */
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

  /** Its end is here, and the answer on its way. Only that of a mail that is taken is worth to be said again. */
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

  /** What `key` has begun; null: nothing that can go on. A cut message belongs to the caller from now on. */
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

  /** The oldest go first: of this peer, then of all. */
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
