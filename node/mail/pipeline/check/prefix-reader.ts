/** Reads the start of a streamed message, no further than is asked for. */

import { HEADER_BYTES_MAX, type Header, parseHeader } from '#domain/formats/mime/header.ts';
import { latin1Text, prependChunks } from '#domain/formats/mime/text.ts';

/**
 * Applies to each search, so that a large message without the expected structure is not buffered. Encoding can make a
 * header several times as long as the longest that is accepted.
 */
const SEARCH_BYTES_MAX = 8 * HEADER_BYTES_MAX;

/** Texts have one character per byte. */
export class PrefixReader {
  readonly #source: Iterator<Uint8Array>;
  readonly #pulled: Uint8Array[] = [];
  #pulledBytes = 0;
  #unread = '';

  constructor(chunks: Iterable<Uint8Array>) {
    this.#source = chunks[Symbol.iterator]();
  }

  /** Returns fewer bytes at the end of the message. */
  read(sizeBytes: number): Buffer {
    while (this.#unread.length < sizeBytes && this.#pull());
    return Buffer.from(this.#take(sizeBytes), 'latin1');
  }

  /** At least `sizeBytes` from the first byte on, or the whole message, regardless of the current position. */
  readFromStart(sizeBytes: number): Buffer {
    while (this.#pulledBytes < sizeBytes && this.#pull());
    return Buffer.concat(this.#pulled);
  }

  /** The text before `marker`, which is skipped. Null if it is not found within the search limit. */
  readUntil(marker: string): string | null {
    let index = this.#unread.indexOf(marker);
    while (index === -1) {
      const searchFrom = Math.max(0, this.#unread.length - marker.length);
      if (this.#unread.length > SEARCH_BYTES_MAX || !this.#pull()) return null;
      index = this.#unread.indexOf(marker, searchFrom);
    }
    return this.#take(index + marker.length).slice(0, index);
  }

  /** Also skips the empty line. */
  readHeader(): Header | null {
    const text = this.readUntil('\r\n\r\n');
    return text === null ? null : parseHeader(Buffer.from(`${text}\r\n`, 'latin1'), 0, Infinity);
  }

  /** Continues with a reader for the decoded rest. */
  decode(decoder: (chunks: Iterable<Uint8Array>) => Iterable<Uint8Array>): PrefixReader {
    return new PrefixReader(decoder(this.#rest()));
  }

  /** The whole message from its first byte. It can be iterated once, and ends the reading. */
  rewind(): Iterable<Uint8Array> {
    return prependChunks(this.#pulled, this.#source);
  }

  *#rest(): Generator<Uint8Array> {
    do yield Buffer.from(this.#take(Infinity), 'latin1');
    while (this.#pull());
  }

  #take(length: number): string {
    const text = this.#unread.slice(0, length);
    this.#unread = this.#unread.slice(length);
    return text;
  }

  #pull(): boolean {
    const next = this.#source.next();
    if (next.done) return false;
    this.#pulled.push(Buffer.from(next.value)); // Copied, because the source may reuse the chunk.
    this.#pulledBytes += next.value.length;
    this.#unread += latin1Text(next.value);
    return true;
  }
}
