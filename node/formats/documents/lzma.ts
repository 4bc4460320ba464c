/** Decompresses LZMA. The sizes of the probability tables are those of the LZMA SDK's specification. Damaged data throws. */
import { type ReaderContext, UnreadableError } from './reader-context.ts';

/** A probability has 11 bits, and starts at one half. */
const createProbabilities = (count: number): Uint16Array => new Uint16Array(count).fill(1024);

class RangeDecoder {
  readonly #input: Buffer;
  #position = 5;
  #range = 0xff_ff_ff_ff;
  #code: number;

  constructor(input: Buffer) {
    this.#input = input;
    this.#code = input.readUInt32BE(1);
  }

  /** Adapts the probability at `index` to the bit. */
  decodeBit(model: Uint16Array, index: number): number {
    this.#normalise();
    const probability = model[index]!;
    const bound = (this.#range >>> 11) * probability;
    if (this.#code < bound) {
      this.#range = bound;
      model[index] = probability + ((2048 - probability) >> 5);
      return 0;
    }
    this.#range -= bound;
    this.#code -= bound;
    model[index] = probability - (probability >> 5);
    return 1;
  }

  /** A number, highest bit first. Each bit's probability depends on those before it. */
  decodeTree(model: Uint16Array, offset: number, bits: number): number {
    let node = 1;
    for (let i = 0; i < bits; i += 1) node = node * 2 + this.decodeBit(model, offset + node);
    return node - (1 << bits);
  }

  decodeReverseTree(model: Uint16Array, offset: number, bits: number): number {
    const reversed = this.decodeTree(model, offset, bits);
    let value = 0;
    for (let i = 0; i < bits; i += 1) value = value * 2 + ((reversed >> i) & 1);
    return value;
  }

  decodeDirectBits(bits: number): number {
    let value = 0;
    for (let i = 0; i < bits; i += 1) {
      this.#normalise();
      this.#range >>>= 1;
      const bit = this.#code >= this.#range ? 1 : 0;
      this.#code -= bit * this.#range;
      value = value * 2 + bit;
    }
    return value;
  }

  #normalise(): void {
    if (this.#range >= 1 << 24) return;
    this.#range *= 256;
    this.#code = this.#code * 256 + this.#input.readUInt8(this.#position++);
  }
}

class LengthModel {
  readonly #choice = createProbabilities(2);
  readonly #short = createProbabilities(128);
  readonly #medium = createProbabilities(128);
  readonly #long = createProbabilities(256);

  read(input: RangeDecoder, positionState: number): number {
    if (!input.decodeBit(this.#choice, 0)) return 2 + input.decodeTree(this.#short, positionState * 8, 3);
    if (!input.decodeBit(this.#choice, 1)) return 10 + input.decodeTree(this.#medium, positionState * 8, 3);
    return 18 + input.decodeTree(this.#long, 0, 8);
  }
}

/** The state records the kinds of the last few packets. Below this value, the last one was a literal. */
const LITERAL_STATES = 7;
const STATES = 12;
const POSITION_STATES = 16;
/** The probabilities for each context of a literal. */
const LITERAL_CODER_SIZE = 0x300;
const STATE_AFTER_LITERAL = [0, 0, 0, 0, 1, 2, 3, 4, 5, 6, 4, 5];

export class LzmaDecoder {
  readonly #contextBits: number;
  readonly #literalMask: number;
  readonly #positionMask: number;
  readonly #literals: Uint16Array;
  readonly #isMatch = createProbabilities(STATES * POSITION_STATES);
  readonly #isRepeat = createProbabilities(STATES);
  readonly #isOlder = createProbabilities(STATES * 3);
  readonly #isLong = createProbabilities(STATES * POSITION_STATES);
  readonly #slots = createProbabilities(4 * 64);
  readonly #nearBits = createProbabilities(128);
  readonly #lowBits = createProbabilities(16);
  readonly #matchLength = new LengthModel();
  readonly #repeatLength = new LengthModel();
  /** The most recent first. */
  readonly #distances = [1, 1, 1, 1];
  #state = 0;

  /** `properties` is `(pb * 5 + lp) * 9 + lc`: the numbers of position, literal position and literal context bits. */
  constructor(properties: number) {
    if (properties >= 9 * 5 * 5) throw new UnreadableError('damaged');
    const literalBits = Math.floor(properties / 9) % 5;
    this.#contextBits = properties % 9;
    this.#literalMask = (1 << literalBits) - 1;
    this.#positionMask = (1 << Math.floor(properties / 45)) - 1;
    this.#literals = createProbabilities(LITERAL_CODER_SIZE << (this.#contextBits + literalBits));
  }

  /** Fills `output` from `start` on. The bytes before it are the dictionary. */
  decode(packed: Buffer, output: Buffer, start: number): void {
    const input = new RangeDecoder(packed);
    for (let position = start; position < output.length;) {
      const positionState = position & this.#positionMask;
      if (!input.decodeBit(this.#isMatch, this.#state * POSITION_STATES + positionState)) {
        output[position] = this.#decodeLiteral(input, output, position);
        position += 1;
        continue;
      }
      const end =
        position +
        (input.decodeBit(this.#isRepeat, this.#state)
          ? this.#decodeRepeat(input, positionState)
          : this.#decodeMatch(input, positionState));
      const distance = this.#distances[0]!;
      if (distance > position || end > output.length) throw new UnreadableError('damaged');
      for (; position < end; position += 1) output[position] = output[position - distance]!;
    }
  }

  #decodeLiteral(input: RangeDecoder, output: Buffer, position: number): number {
    const context = (position > 0 ? output[position - 1]! : 0) >> (8 - this.#contextBits);
    const offset = LITERAL_CODER_SIZE * (((position & this.#literalMask) << this.#contextBits) + context);
    let node = 1;
    // After a match, the byte that would have continued it predicts the bits, until one differs.
    if (this.#state >= LITERAL_STATES)
      for (let shift = 7; shift >= 0; shift -= 1) {
        const predicted = (output[position - this.#distances[0]!]! >> shift) & 1;
        node = node * 2 + input.decodeBit(this.#literals, offset + 0x100 * (1 + predicted) + node);
        if ((node & 1) !== predicted) break;
      }
    while (node < 0x100) node = node * 2 + input.decodeBit(this.#literals, offset + node);
    this.#state = STATE_AFTER_LITERAL[this.#state]!;
    return node & 0xff;
  }

  /** A match at a new distance. Returns its length. */
  #decodeMatch(input: RangeDecoder, positionState: number): number {
    const length = this.#matchLength.read(input, positionState);
    const slot = input.decodeTree(this.#slots, Math.min(length - 2, 3) * 64, 6);
    const bits = (slot >> 1) - 1;
    let distance = slot < 4 ? slot : ((2 | (slot & 1)) << bits) >>> 0;
    if (slot >= 14)
      distance += input.decodeDirectBits(bits - 4) * 16 + input.decodeReverseTree(this.#lowBits, 0, 4);
    else if (slot >= 4) distance += input.decodeReverseTree(this.#nearBits, distance - slot, bits);
    this.#moveToFront(3, distance + 1);
    this.#state = this.#state < LITERAL_STATES ? 7 : 10;
    return length;
  }

  /** A match at one of the last four distances. Returns its length. */
  #decodeRepeat(input: RangeDecoder, positionState: number): number {
    const state = this.#state;
    let index = 0;
    while (index < 3 && input.decodeBit(this.#isOlder, state * 3 + index)) index += 1;
    if (index === 0 && !input.decodeBit(this.#isLong, state * POSITION_STATES + positionState)) {
      this.#state = state < LITERAL_STATES ? 9 : 11;
      return 1;
    }
    this.#moveToFront(index, this.#distances[index]!);
    this.#state = state < LITERAL_STATES ? 8 : 11;
    return this.#repeatLength.read(input, positionState);
  }

  #moveToFront(index: number, distance: number): void {
    for (let i = index; i > 0; i -= 1) this.#distances[i] = this.#distances[i - 1]!;
    this.#distances[0] = distance;
  }
}

export function decompressLzma(
  packed: Buffer,
  properties: number,
  sizeBytes: number,
  context: ReaderContext,
): Buffer {
  context.reserveUnpackedBytes(sizeBytes);
  const output = Buffer.alloc(sizeBytes);
  new LzmaDecoder(properties).decode(packed, output, 0);
  return output;
}
