/**
 * Turns a bare CR or LF in a message into CRLF. The end of the message is found first (body-reader.ts, or the BDAT count), and
 * `send` dot-stuffs the result, so no repaired line end can start a second message.
 *
 * As in Postfix, any number of CRs before an LF is one line end.
 */
import { asBuffer } from '#domain/formats/mime/text.ts';
import { HeaderEndFinder } from './header-summary.ts';

const CR = 0x0d;
const LF = 0x0a;
const CR_RUN_MAX = 1000;
const BINARY_LABEL = /content-transfer-encoding:\s*binary/i;
const LABEL_BYTES_MAX = 64;

/**
 * - `all`: every line end; for devices, whose firmware nobody can change.
 * - `unambiguous`: not a bare CR in the header, which may or may not end a field, and nothing in a message with a part that is
 *   labelled binary, where the bytes may be content.
 * - `body`: like `unambiguous`, but never in the header, whose fields identify the sender.
 */
export type RepairScope = 'all' | 'unambiguous' | 'body';

/** Use one instance per message and pass it the chunks in order. */
export class LineEndRepair {
  readonly #scope: RepairScope;
  readonly #headerEnd = new HeaderEndFinder();
  /** Offsets count the repaired bytes. */
  #bytes = 0;
  #headerBytes = Number.POSITIVE_INFINITY;
  #firstBareLineEnd = Number.POSITIVE_INFINITY;
  #firstBareCr = Number.POSITIVE_INFINITY;
  /** Length of the run of CRs at the end of the input. Only its first CR has been passed on. */
  #crCount = 0;
  #tail = '';
  #hasBinaryPart = false;

  constructor(scope: RepairScope) {
    this.#scope = scope;
  }

  /** `hasBareLineEnd`: in this chunk or an earlier one. Returns null if the message must be rejected. */
  repair(chunk: Uint8Array, hasBareLineEnd: boolean): Uint8Array | null {
    if (!hasBareLineEnd) this.#crCount = chunk.at(-1) === CR ? 1 : 0;
    const repaired = hasBareLineEnd ? this.#rewrite(chunk) : chunk;
    if (repaired === null || this.#scope === 'all') return repaired;
    if (this.#headerBytes === Number.POSITIVE_INFINITY) {
      const end = this.#headerEnd.find(repaired);
      if (end !== -1) this.#headerBytes = end + 2;
    }
    this.#bytes += repaired.length;
    this.#findBinaryLabel(asBuffer(repaired));
    const firstForbiddenOffset = this.#scope === 'body' ? this.#firstBareLineEnd : this.#firstBareCr;
    return firstForbiddenOffset < this.#headerBytes || (hasBareLineEnd && this.#hasBinaryPart)
      ? null
      : repaired;
  }

  /** The bytes that complete a message whose last byte is a CR. */
  finish(): Uint8Array | null {
    return this.#crCount === 0 ? new Uint8Array() : this.repair(Uint8Array.of(LF), true);
  }

  #rewrite(chunk: Uint8Array): Uint8Array | null {
    const out = Buffer.allocUnsafe(2 * (chunk.length + this.#crCount));
    let length = 0;
    let crCount = this.#crCount;
    for (const byte of chunk) {
      if (byte === CR) {
        if (crCount === 0) out[length++] = CR;
        crCount += 1;
        if (crCount > CR_RUN_MAX) return null;
        continue;
      }
      if (crCount !== (byte === LF ? 1 : 0))
        this.#firstBareLineEnd = Math.min(this.#firstBareLineEnd, this.#bytes + length);
      if (byte === LF && crCount === 0) out[length++] = CR;
      else if (byte !== LF && crCount > 0) {
        this.#firstBareCr = Math.min(this.#firstBareCr, this.#bytes + length);
        length += out.write(`\n${'\r\n'.repeat(crCount - 1)}`, length, 'latin1');
      }
      out[length++] = byte;
      crCount = 0;
    }
    this.#crCount = crCount;
    return out.subarray(0, length);
  }

  #findBinaryLabel(chunk: Buffer): void {
    if (this.#hasBinaryPart) return;
    // Fast pre-check: Base64 has no colon, and `inary` matches both `binary` and `Binary`.
    const mayHaveLabel = chunk.includes(':') && (chunk.includes('inary') || chunk.includes('INARY'));
    const text = chunk.toString('latin1', 0, mayHaveLabel ? chunk.length : LABEL_BYTES_MAX);
    this.#hasBinaryPart = BINARY_LABEL.test(this.#tail + text);
    const end = chunk.toString('latin1', Math.max(0, chunk.length - LABEL_BYTES_MAX));
    this.#tail = (this.#tail + end).slice(-LABEL_BYTES_MAX);
  }
}
