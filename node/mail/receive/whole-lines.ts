/**
 * Passes on whole lines only, so that a message that is cut can go on at the start of one.
 *
 * RFC 1845 counts octets without dot-stuffing. In the middle of a line a dot at the new beginning of the data could be both:
 * stuffed, and not.
 */
import type { MailIntake } from './mail-intake.ts';
import type { MessageSink } from './message-sink.ts';
import type { Reply } from './replies.ts';

const LINE_BYTES_MAX = 64 * 1024; // RFC 5321 §4.5.3.1.6 allows 1,000. A longer one goes on in pieces.
const CRLF = '\r\n';

export class WholeLines implements MessageSink {
  readonly #intake: MailIntake;
  #rest: Buffer = Buffer.alloc(0);
  #isWhole = true;

  constructor(intake: MailIntake) {
    this.#intake = intake;
  }

  /** False: what was passed on ends within a line. */
  get isWhole(): boolean {
    return this.#isWhole;
  }

  push(piece: Uint8Array): Promise<void> | undefined {
    const octets =
      this.#rest.length > 0
        ? Buffer.concat([this.#rest, piece])
        : Buffer.from(piece.buffer, piece.byteOffset, piece.length);
    const end = octets.lastIndexOf(CRLF);
    if (end === -1 && octets.length <= LINE_BYTES_MAX) {
      this.#rest = octets;
      return undefined;
    }
    this.#isWhole = end !== -1;
    const to = end === -1 ? octets.length : end + CRLF.length;
    this.#rest = octets.subarray(to);
    return this.#intake.push(octets.subarray(0, to));
  }

  refuse(reply: Reply): undefined {
    return this.#intake.refuse(reply);
  }

  async finish(): Promise<Reply> {
    if (this.#rest.length > 0) await this.#intake.push(this.#rest);
    return this.#intake.finish();
  }

  abort(): void {
    this.#intake.abort();
  }
}
