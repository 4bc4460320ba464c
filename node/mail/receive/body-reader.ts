/**
 * Decodes the SMTP message stream: finds its end, removes dot-stuffing and detects bare CR and LF.
 *
 * Only CRLF.CRLF ends a message (RFC 5321 §4.1.1.4, §4.5.2). `\n.\n`, `\n.\r\n`, `\r.\r\n` and
 * `\r\n.\n` do not: what follows is still part of the message, which is repaired or rejected as a whole. The
 * input may be split at any byte.
 */
import { endOfPlainLines, toDataView } from '#domain/formats/mime/plain-lines.ts';

type State = 'start' | 'text' | 'cr' | 'dot' | 'dot-cr' | 'bare-lf' | 'bare-lf-dot';

const CR = 0x0d;
const LF = 0x0a;
const DOT = 0x2e;

export interface BodyChunks {
  /** The message's pieces, in order. They alias the input. */
  readonly chunks: Uint8Array[];
  /** The offset after CRLF.CRLF; -1 if the message continues. */
  readonly end: number;
}

function endOfText(octets: Uint8Array, start: number): number {
  const { length } = octets;
  let end = start;
  while (end < length && octets[end]! > CR) end += 1;
  return end;
}

/** The output does not depend on how the input is split. `hasBareLineEnd` is set once a bare CR or LF has been seen. */
export class BodyReader {
  hasBareLineEnd = false;
  #state: State = 'start';
  readonly #usesDotStuffing: boolean;
  readonly #afterLf: State;

  /**
   * `usesDotStuffing`: true for DATA, false for BDAT (RFC 3030), which has no terminator. `lfEndsLines`: the
   * client ends its commands with a bare LF, so it will end the message that way too.
   */
  constructor(usesDotStuffing: boolean, lfEndsLines = false) {
    this.#usesDotStuffing = usesDotStuffing;
    const afterBareLf = usesDotStuffing ? 'bare-lf' : 'text';
    this.#afterLf = lfEndsLines ? 'start' : afterBareLf;
  }

  read(octets: Uint8Array): BodyChunks {
    const chunks: Uint8Array[] = [];
    let state = this.#state;
    let from = 0;
    const emit = (to: number): void => {
      if (to > from) chunks.push(octets.subarray(from, to));
    };
    const view = toDataView(octets);
    for (let i = 0; i < octets.length; i += 1) {
      if (state === 'start') i = endOfPlainLines(view, i, octets.length);
      if (i === octets.length) break;
      const octet = octets[i]!;
      if (state === 'text') {
        if (octet > CR) i = endOfText(octets, i) - 1;
        else if (octet === CR) state = 'cr';
        else if (octet === LF) state = this.#nextTextState(octet);
      } else if (state === 'cr') {
        if (octet === LF) state = 'start';
        else state = this.#afterBareCr(octet);
      } else if (state === 'start') {
        if (octet === DOT && this.#usesDotStuffing) {
          emit(i);
          from = i + 1; // A leading dot is either stuffing or the terminator, never content.
          state = 'dot';
        } else state = this.#nextTextState(octet);
      } else if (state === 'bare-lf') {
        state = octet === DOT ? 'bare-lf-dot' : this.#nextTextState(octet);
      } else if (state === 'bare-lf-dot') {
        // Clients stuff dots after a bare LF, too. A single dot there is text, never the end.
        if (octet === DOT) {
          emit(i);
          from = i + 1;
        }
        state = this.#nextTextState(octet);
      } else if (state === 'dot' && (octet !== LF || this.#afterLf !== 'start')) {
        if (octet === CR) state = 'dot-cr';
        else state = this.#nextTextState(octet);
      } else if (octet === LF) {
        this.#state = 'start';
        return { chunks, end: i + 1 };
      } else {
        if (i === 0) chunks.push(Uint8Array.of(CR));
        state = this.#afterBareCr(octet);
      }
    }
    // Hold back a CR that follows the dot at the end of a chunk: it may be part of the terminator.
    emit(state === 'dot-cr' ? from : octets.length);
    this.#state = state;
    return { chunks, end: -1 };
  }

  /** Call at the end of a BDAT message, where a trailing CR is bare. */
  finish(): void {
    if (this.#state === 'cr') this.hasBareLineEnd = true;
  }

  #afterBareCr(octet: number): State {
    this.hasBareLineEnd = true;
    return octet === CR ? 'cr' : 'text';
  }

  #nextTextState(octet: number): State {
    if (octet === CR) return 'cr';
    if (octet !== LF) return 'text';
    this.hasBareLineEnd = true;
    return this.#afterLf;
  }
}
