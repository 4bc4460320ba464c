/**
 * The message of a transaction that was taken already, and whose answer its client has not got: nothing more of it is to come,
 * and the answer is said again, so that the mail does not arrive twice (RFC 1845 §6).
 */
import type { MessageSink } from './message-sink.ts';
import { REPLIES, type Reply } from './replies.ts';

export class AcceptedAgain implements MessageSink {
  readonly #answer: Promise<Reply>;
  #isLonger = false;

  constructor(answer: Promise<Reply>) {
    this.#answer = answer;
  }

  push(piece: Uint8Array): undefined {
    this.#isLonger ||= piece.length > 0;
  }

  refuse(): undefined {
    this.#isLonger = true;
  }

  /** Another mail under the same id must not pass for the one that is there. */
  finish(): Promise<Reply> {
    return this.#isLonger ? Promise.resolve(REPLIES.otherTransaction) : this.#answer;
  }

  abort(): void {}
}
