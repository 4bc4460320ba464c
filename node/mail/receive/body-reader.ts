/**
 * Octets of a message as SMTP carries them → octets of the mail. Finds its end, undoes dot-stuffing, finds bare CR and LF.
 *
 * RFC 5321 §4.1.1.4, §4.5.2: only CRLF.CRLF ends a message. `\n.\n`, `\n.\r\n`, `\r.\r\n` and `\r\n.\n` do not: what
 * follows them is still the message, which is repaired or rejected as a whole. State survives any cut of the octets.
 */
type State = 'start' | 'text' | 'cr' | 'dot' | 'dot-cr' | 'bare-lf' | 'bare-lf-dot';

const CR = 0x0d;
const LF = 0x0a;
const DOT = 0x2e;

export interface BodyPieces {
  /** Parts of the mail, in order; they alias the input. */
  readonly pieces: Uint8Array[];
  /** Offset behind CRLF.CRLF, -1 while the message goes on. */
  readonly end: number;
}

/** Nearly all octets of a mail. */
function endOfText(octets: Uint8Array, start: number): number {
  const { length } = octets;
  let end = start;
  while (end < length && octets[end]! > CR) end += 1;
  return end;
}

/** Sees the same octets in every cut; `bareLineEnd` says whether one was found up to now. */
export class BodyReader {
  bareLineEnd = false;
  #state: State = 'start';
  readonly #dots: boolean;
  readonly #afterLf: State;

  /**
   * `dots`: DATA, ended and stuffed by dots. Without: BDAT (RFC 3030), ended by count.
   * `lfEndsLines`: the client ends even its commands with a bare LF, so it ends the message that way, too.
   */
  constructor(dots: boolean, lfEndsLines = false) {
    this.#dots = dots;
    this.#afterLf = lfEndsLines ? 'start' : dots ? 'bare-lf' : 'text';
  }

  read(octets: Uint8Array): BodyPieces {
    const pieces: Uint8Array[] = [];
    let state = this.#state;
    let from = 0;
    const emit = (to: number): void => {
      if (to > from) pieces.push(octets.subarray(from, to));
    };
    for (let i = 0; i < octets.length; i += 1) {
      const octet = octets[i]!;
      if (state === 'text') {
        if (octet > CR) i = endOfText(octets, i) - 1;
        else if (octet === CR) state = 'cr';
        else if (octet === LF) state = this.#textFrom(octet);
      } else if (state === 'cr') {
        if (octet === LF) state = 'start';
        else state = this.#afterBareCr(octet);
      } else if (state === 'start') {
        if (octet === DOT && this.#dots) {
          emit(i);
          from = i + 1; // The dot is never part of the mail: it is stuffed, or the end.
          state = 'dot';
        } else state = this.#textFrom(octet);
      } else if (state === 'bare-lf') {
        state = octet === DOT ? 'bare-lf-dot' : this.#textFrom(octet);
      } else if (state === 'bare-lf-dot') {
        // Clients stuff dots after a bare LF, too. A single dot there is text, never the end.
        if (octet === DOT) {
          emit(i);
          from = i + 1;
        }
        state = this.#textFrom(octet);
      } else if (state === 'dot' && (octet !== LF || this.#afterLf !== 'start')) {
        if (octet === CR) state = 'dot-cr';
        else state = this.#textFrom(octet);
      } else if (octet === LF) {
        this.#state = 'start';
        return { pieces, end: i + 1 };
      } else {
        if (i === 0) pieces.push(Uint8Array.of(CR));
        state = this.#afterBareCr(octet);
      }
    }
    // A CR behind the dot is held back when the cut is there: it may be part of the message's end.
    emit(state === 'dot-cr' ? from : octets.length);
    this.#state = state;
    return { pieces, end: -1 };
  }

  /** At the end of a BDAT mail: a CR that nothing follows is bare. */
  finish(): void {
    if (this.#state === 'cr') this.bareLineEnd = true;
  }

  #afterBareCr(octet: number): State {
    this.bareLineEnd = true;
    return octet === CR ? 'cr' : 'text';
  }

  #textFrom(octet: number): State {
    if (octet === CR) return 'cr';
    if (octet !== LF) return 'text';
    this.bareLineEnd = true;
    return this.#afterLf;
  }
}
