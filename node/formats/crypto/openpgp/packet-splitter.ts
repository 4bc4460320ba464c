/** Splits data that arrives in chunks into packets (RFC 9580 §4.2), and removes partial lengths. Throws `malformed`. */
import { OpenPgpError } from './openpgp-error.ts';
import {
  countLengthOctets,
  decodePartialLength,
  decodeTwoOctetLength,
  isPartialLength,
  TAG,
} from './packets.ts';

interface PacketChunk {
  readonly tag: number;
  /** Marks the start of a packet. Such a chunk has no octets. */
  readonly isStart: boolean;
  /** A part of the body; a view of the input. */
  readonly octets: Uint8Array;
}

/** Only data packets can have partial lengths (§4.2.1.4). */
const DATA_TAGS: ReadonlySet<number> = new Set([
  TAG.compressed,
  TAG.symmetricallyEncrypted,
  TAG.literal,
  TAG.seipd,
  TAG.aeadEncrypted,
]);

const NO_OCTETS = new Uint8Array(0);

export class PacketSplitter {
  /** The first octet of the packet whose length is being read, or 0 if no length is due. */
  #headerOctet = 0;
  #tag = 0;
  #lengthOctets: number[] = [];
  /** What remains of the body, or of its current part. */
  #remainingBytes = 0;

  *split(chunk: Uint8Array): Generator<PacketChunk> {
    for (let offset = 0; offset < chunk.length;) {
      if (this.#remainingBytes > 0) {
        const octets = chunk.subarray(offset, offset + this.#remainingBytes);
        this.#remainingBytes -= octets.length;
        offset += octets.length;
        yield { tag: this.#tag, isStart: false, octets };
      } else if (this.#headerOctet === 0) {
        this.#begin(chunk[offset++] as number);
        yield { tag: this.#tag, isStart: true, octets: NO_OCTETS };
      } else this.#readLength(chunk[offset++] as number);
    }
  }

  /** Throws unless the input ended at a packet boundary. */
  end(): void {
    if (this.#remainingBytes > 0 && this.#remainingBytes !== Infinity)
      throw new OpenPgpError('malformed', 'packet longer than the message');
    if (this.#headerOctet !== 0) throw new OpenPgpError('malformed', 'truncated packet header');
  }

  #begin(first: number): void {
    if ((first & 0x80) === 0) throw new OpenPgpError('malformed', 'not an OpenPGP packet');
    this.#tag = first & 0x40 ? first & 0x3f : (first >> 2) & 0x0f;
    const isIndeterminate = (first & 0x43) === 3;
    if (isIndeterminate) this.#remainingBytes = Infinity;
    else this.#headerOctet = first;
  }

  #readLength(octet: number): void {
    const octets = this.#lengthOctets;
    octets.push(octet);
    const lead = octets[0] as number;
    const isNewFormat = (this.#headerOctet & 0x40) !== 0;
    if (isNewFormat && isPartialLength(lead)) {
      if (!DATA_TAGS.has(this.#tag))
        throw new OpenPgpError('malformed', 'partial length in a non-data packet');
      this.#remainingBytes = decodePartialLength(lead);
    } else {
      const needed = isNewFormat ? countLengthOctets(lead) : 1 << (this.#headerOctet & 3);
      if (octets.length < needed) return;
      this.#remainingBytes =
        isNewFormat && needed === 2
          ? decodeTwoOctetLength(lead, octet)
          : octets.slice(-4).reduce((value, next) => value * 256 + next);
      this.#headerOctet = 0;
    }
    octets.length = 0;
  }
}

export function* splitPackets(chunks: Iterable<Uint8Array>): Generator<PacketChunk> {
  const splitter = new PacketSplitter();
  for (const chunk of chunks) yield* splitter.split(chunk);
  splitter.end();
}

/** The bodies of all packets with this tag. */
export function* packetBodies(chunks: Iterable<Uint8Array>, targetTag: number): Generator<Uint8Array> {
  for (const { tag, octets } of splitPackets(chunks)) if (tag === targetTag) yield octets;
}
