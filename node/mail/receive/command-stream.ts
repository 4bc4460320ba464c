/**
 * Strictly splits a connection's bytes into command lines and message data.
 *
 * It replaces smtp-server's parser, which ends a command at a bare LF and lets bare CR and LF into messages. Chunks are
 * handled one at a time, so a waiting command or message applies backpressure to the socket.
 */
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { SMTPStream } from 'smtp-server/lib/smtp-stream.js';

/** 512 (RFC 5321 §4.5.3.1.4), plus 1,122 for RCPT (RFC 3461 §4, RFC 6531 §3.4), plus room for long addresses. */
const COMMAND_BYTES_MAX = 2048;
const SYNC_COMMANDS_MAX = 100; // Then yield to other connections.
const SYNC_BYTES_MAX = 256 * 1024; // The same for message data, of which libuv reads up to 2 MB at a stretch.
const LF = 0x0a;
const CR = 0x0d;
const EMPTY_BUFFER = Buffer.alloc(0);

/** Consumes message data. */
export interface ByteConsumer {
  /** Consumes a non-empty chunk. Returns NEEDS_MORE or, when done, the number of bytes used. */
  consume(chunk: Uint8Array): Promise<number> | number;
}
export const NEEDS_MORE = -1;

export interface CommandConsumer {
  /** Handles a line without its CRLF. Reading resumes when the promise resolves. */
  command(line: Buffer): Promise<void>;
  lineTooLong(start: Buffer): void;
  /** Called when a command ends with a bare LF. Returns true to run it anyway. */
  bareLineFeed(): boolean;
}

export class CommandStream extends SMTPStream {
  readonly #commands: CommandConsumer;
  #consumer: ByteConsumer | null = null;
  #partial: Buffer = EMPTY_BUFFER;
  #isSkippingLine = false;
  #restBytes = 0;
  #commandsSinceYield = 0;
  #bytesSinceYield = 0;
  #chunkBytes = 0;
  #endedWithBareLf = false;

  constructor(commands: CommandConsumer) {
    super();
    this.#commands = commands;
  }

  /** Sends the bytes after the current command to `consumer` until it is done. */
  divertTo(consumer: ByteConsumer): void {
    this.#consumer = consumer;
  }

  /** Whether the client has sent anything after the current command. */
  get hasMore(): boolean {
    return this.#restBytes > 0 || this.writableLength > this.#chunkBytes;
  }

  /** Refers to the current command. */
  get endedWithBareLf(): boolean {
    return this.#endedWithBareLf;
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, next: (error?: Error | null) => void): void {
    this.#chunkBytes = chunk.length;
    this.#feed(chunk).then(() => next(), next);
  }

  /** An unterminated line at the end of the connection is not a command. */
  override _flushData(): void {}

  async #feed(chunk: Buffer): Promise<void> {
    let rest = chunk;
    while (rest.length > 0 && !this.isClosed) {
      if (this.#consumer === null) {
        rest = await this.#feedLine(rest);
      } else {
        const result = this.#consumer.consume(rest);
        const consumedBytes = typeof result === 'number' ? result : await result;
        if (consumedBytes === NEEDS_MORE) {
          this.#bytesSinceYield += rest.length;
          if (this.#bytesSinceYield < SYNC_BYTES_MAX) break;
          this.#bytesSinceYield = 0;
          await yieldToEventLoop();
          break;
        }
        this.#consumer = null;
        rest = rest.subarray(consumedBytes);
      }
    }
    this.#restBytes = 0;
  }

  /** Returns the bytes after the line. */
  async #feedLine(rest: Buffer): Promise<Buffer> {
    const lf = rest.indexOf(LF);
    const part = lf === -1 ? rest : rest.subarray(0, lf);
    if (!this.#isSkippingLine && this.#partial.length + part.length > COMMAND_BYTES_MAX) {
      this.#isSkippingLine = true;
      const start = Buffer.concat([this.#partial, part]).subarray(0, COMMAND_BYTES_MAX);
      this.#partial = EMPTY_BUFFER;
      this.#commands.lineTooLong(start);
    }
    if (lf === -1) {
      // Keep the last byte even of a skipped line: it may be the CR of its line ending.
      this.#partial = this.#isSkippingLine ? part.subarray(-1) : Buffer.concat([this.#partial, part]);
      return rest.subarray(rest.length);
    }
    const line = this.#partial.length === 0 ? part : Buffer.concat([this.#partial, part]);
    const skipped = this.#isSkippingLine;
    this.#partial = EMPTY_BUFFER;
    this.#isSkippingLine = false;
    this.#restBytes = rest.length - lf - 1;
    this.#endedWithBareLf = line.at(-1) !== CR;
    const isAccepted = !this.#endedWithBareLf || this.#commands.bareLineFeed();
    if (isAccepted && !skipped)
      await this.#commands.command(this.#endedWithBareLf ? line : line.subarray(0, -1));
    this.#commandsSinceYield += 1;
    if (this.#commandsSinceYield >= SYNC_COMMANDS_MAX) {
      this.#commandsSinceYield = 0;
      await yieldToEventLoop();
    }
    return rest.subarray(lf + 1);
  }
}
