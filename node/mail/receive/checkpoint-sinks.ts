/** The sinks for the message of a transaction that can be resumed (RFC 1845). */

import { asBuffer } from '#domain/formats/mime/text.ts';
import type { IncomingMessage } from './incoming-message.ts';
import type { MessageSink } from './message-readers.ts';
import { REPLIES, type Reply } from './replies.ts';

const LINE_BYTES_MAX = 64 * 1024; // RFC 5321 §4.5.3.1.6 allows 1,000. A longer line is passed on in pieces.
const CRLF = '\r\n';

/**
 * Passes on complete lines only, so that an interrupted message resumes at the start of a line.
 *
 * RFC 1845 offsets exclude dot-stuffing. When resuming in mid-line, a leading dot would be ambiguous.
 */
export class WholeLineSink implements MessageSink {
  readonly #incoming: IncomingMessage;
  #rest: Buffer = Buffer.alloc(0);
  #endsAtLineBoundary = true;

  constructor(incoming: IncomingMessage) {
    this.#incoming = incoming;
  }

  /** False if the data passed on ends in the middle of a line. */
  get endsAtLineBoundary(): boolean {
    return this.#endsAtLineBoundary;
  }

  push(chunk: Uint8Array): Promise<void> | undefined {
    const octets = this.#rest.length > 0 ? Buffer.concat([this.#rest, chunk]) : asBuffer(chunk);
    const end = octets.lastIndexOf(CRLF);
    if (end === -1 && octets.length <= LINE_BYTES_MAX) {
      this.#rest = octets;
      return undefined;
    }
    this.#endsAtLineBoundary = end !== -1;
    const to = end === -1 ? octets.length : end + CRLF.length;
    this.#rest = octets.subarray(to);
    return this.#incoming.push(octets.subarray(0, to));
  }

  reject(reply: Reply): undefined {
    return this.#incoming.reject(reply);
  }

  async finish(): Promise<Reply> {
    if (this.#rest.length > 0) await this.#incoming.push(this.#rest);
    return this.#incoming.finish();
  }

  abort(): void {
    this.#incoming.abort();
  }
}

/**
 * Resumes a transaction that was already accepted but whose reply the client missed. It expects no more data and
 * repeats the reply, so that the message is not delivered twice (RFC 1845 §6).
 */
export class AlreadyAcceptedSink implements MessageSink {
  readonly #reply: Promise<Reply>;
  #hasExtraData = false;

  constructor(finalReply: Promise<Reply>) {
    this.#reply = finalReply;
  }

  push(chunk: Uint8Array): undefined {
    this.#hasExtraData ||= chunk.length > 0;
  }

  reject(): undefined {
    this.#hasExtraData = true;
  }

  /** A different message with the same id must not be mistaken for the accepted one. */
  finish(): Promise<Reply> {
    return this.#hasExtraData ? Promise.resolve(REPLIES.otherTransaction) : this.#reply;
  }

  abort(): void {}
}
