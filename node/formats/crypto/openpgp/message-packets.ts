/**
 * Reads the packets of a decrypted, decompressed or signed-only message.
 *
 * The literal data goes to scratch space. The library parses and checks an outline of the message, in which the literal and
 * compressed packets are empty.
 */
import { LiteralDataPacket } from 'openpgp';
import { type Octets, sliceOctets, toOctets } from '#domain/formats/mime/octets.ts';
import type { Scratch } from './chunks.ts';
import { OpenPgpError } from './openpgp-error.ts';
import { collectOctets, toPlainUint8Array } from './packet-list.ts';
import { PacketSplitter, packetBodies } from './packet-splitter.ts';
import { packet, TAG } from './packets.ts';

/** A signed message has three packets, of less than 2 KB without the data. */
const PACKETS_MAX = 1_000;
const OUTLINE_BYTES_MAX = 4 * 1024 * 1024;

export interface MessagePackets {
  /** The library's packet objects. */
  readonly packets: readonly unknown[];
  /** The content of the first literal packet. */
  readonly content: Octets;
  /** The body of the compressed packet, if there is exactly one. */
  readonly compressed: PacketBody;
}

export interface PacketBody {
  readonly sizeBytes: number;
  chunks(): Iterable<Uint8Array>;
}

/** Gives the outline to the library. */
type ParseOutline = (outline: Uint8Array<ArrayBuffer>) => Promise<unknown[]>;

const EMPTY = new Uint8Array(0);

/** Replaces the library's compressed data packet while a message is read, and keeps the raw octets. */
export class RawCompressedPacket {
  static readonly tag = TAG.compressed;
  octets: Uint8Array = EMPTY;

  async read(body: unknown): Promise<void> {
    this.octets = await collectOctets(body);
  }
}

/** For packets that the library has read together with their data. */
export function toMessagePackets(packets: readonly unknown[]): MessagePackets {
  const literal = packets.find((item) => item instanceof LiteralDataPacket) as
    | { getBytes(): Uint8Array }
    | undefined;
  const compressed = packets.find((item) => item instanceof RawCompressedPacket);
  return {
    packets,
    content: toOctets(literal?.getBytes() ?? EMPTY),
    compressed: toOctets(compressed?.octets ?? EMPTY),
  };
}

/** Turns the library's rejection into `malformed`. */
export const rethrowAsMalformed = (error: Error): never => {
  throw new OpenPgpError('malformed', error.message);
};

/** The body of a compressed packet is not stored, but read from `message` again. Throws like `MessageReader`. */
export async function readPackets(
  message: () => Iterable<Uint8Array>,
  scratch: Scratch,
  parse: ParseOutline,
): Promise<MessagePackets> {
  const reader = new MessageReader(scratch);
  for (const chunk of message()) reader.write(chunk);
  const compressed = {
    sizeBytes: reader.compressedBytes,
    chunks: () => packetBodies(message(), TAG.compressed),
  };
  return { ...(await reader.end(parse)), compressed };
}

/** Throws `OpenPgpError` for an invalid message, and other errors if the scratch space fails. */
export class MessageReader {
  readonly #scratch: Scratch;
  readonly #splitter = new PacketSplitter();
  readonly #packets: { readonly tag: number; readonly start: number }[] = [];
  #sizeBytes = 0;
  compressedBytes = 0;

  constructor(scratch: Scratch) {
    this.#scratch = scratch;
  }

  write(chunk: Uint8Array): void {
    for (const { tag, isStart, octets } of this.#splitter.split(chunk)) {
      if (isStart) {
        if (this.#packets.push({ tag, start: this.#sizeBytes }) > PACKETS_MAX)
          throw new OpenPgpError('too-large', 'too many packets');
      } else if (tag === TAG.compressed) this.compressedBytes += octets.length;
      else if (tag !== TAG.padding) {
        this.#scratch.write(octets);
        this.#sizeBytes += octets.length;
      }
    }
  }

  async end(parse: ParseOutline): Promise<Omit<MessagePackets, 'compressed'>> {
    this.#splitter.end();
    const bodies = this.#scratch.octets();
    let content: Octets | null = null;
    let outlineBytes = 0;
    const outline = this.#packets.map(({ tag, start }, i) => {
      const body = sliceOctets(bodies, start, this.#packets[i + 1]?.start ?? this.#sizeBytes);
      const headBytes = Math.min(outlineByteCount(tag, body), body.sizeBytes);
      outlineBytes += headBytes;
      if (outlineBytes > OUTLINE_BYTES_MAX) throw new OpenPgpError('too-large', 'packets too large');
      if (tag === TAG.literal) content ??= sliceOctets(body, headBytes, body.sizeBytes);
      return packet(tag, body.slice(0, headBytes));
    });
    return {
      packets: await parse(toPlainUint8Array(Buffer.concat(outline))).catch(rethrowAsMalformed),
      content: content ?? toOctets(EMPTY),
    };
  }
}

/** How much of a packet's body belongs in the outline. */
function outlineByteCount(tag: number, body: Octets): number {
  if (tag !== TAG.literal || body.sizeBytes < 2) return body.sizeBytes;
  return 6 + (body.slice(1, 2)[0] as number); // Format, file name with its length, date (RFC 9580 §5.9).
}
