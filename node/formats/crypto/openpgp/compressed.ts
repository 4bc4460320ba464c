/**
 * Decompresses compressed data packets (RFC 9580 §5.6) instead of openpgp.js, in order to enforce the message's size
 * budget, allow only one layer, and tolerate the padding that Sequoia puts after the deflate stream. BZip2 is left to
 * the library, which works in memory.
 */
import { createInflate, createInflateRaw, type Inflate, inflateRawSync, inflateSync } from 'node:zlib';
import {
  CompressedDataPacket,
  type Config,
  enums,
  LiteralDataPacket,
  OnePassSignaturePacket,
  PacketList,
  SignaturePacket,
} from 'openpgp';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { LENIENT_CONFIG } from './algorithms.ts';
import { ChunkReader, type Scratch } from './chunks.ts';
import {
  type MessagePackets,
  MessageReader,
  type PacketBody,
  RawCompressedPacket,
  rethrowAsMalformed,
  toMessagePackets,
} from './message-packets.ts';
import { OpenPgpError } from './openpgp-error.ts';
import { collectPackets, toPlainUint8Array } from './packet-list.ts';

/** The decompression budget shared by all layers of a message. Each layer deducts what it used. */
export interface DecompressionBudget {
  remainingBytes: number;
}

/**
 * Settings for reading a message. A packet class given here overrides the library's own. Malformed packets, such as
 * another recipient's session key, are skipped.
 */
export const DECRYPT_CONFIG: Config = {
  ...LENIENT_CONFIG,
  ignoreMalformedPackets: true,
  additionalAllowedPackets: [RawCompressedPacket] as unknown as Config['additionalAllowedPackets'],
};

/** The packets allowed inside: no nested compression or encryption. */
const INNER_PACKETS = {
  [LiteralDataPacket.tag]: LiteralDataPacket,
  [OnePassSignaturePacket.tag]: OnePassSignaturePacket,
  [SignaturePacket.tag]: SignaturePacket,
} as unknown as Map<enums.packet, object>; // The typings say Map, but the library takes an object.

/** The library drops padding. With DECRYPT_CONFIG, it also allows a compressed packet. */
export const parseInnerPackets = async (octets: Uint8Array, config: Config): Promise<unknown[]> =>
  collectPackets(await PacketList.fromBinary(toPlainUint8Array(octets), INNER_PACKETS, config));

/** Inflated in one call, without the thread pool. Deflate expands data by a factor of 1,032 at most. */
const SMALL_BYTES_MAX = 16 * 1024;
/** Each block is a round trip to the thread pool. */
const BLOCK_BYTES = 192 * 1024;
const STREAM_OPTIONS = { chunkSize: BLOCK_BYTES };

/** `packet` is the body of a compressed packet. Throws `OpenPgpError` if it is malformed or exceeds the budget. */
export async function decompress(
  packet: PacketBody,
  budget: DecompressionBudget,
  scratch: Scratch,
): Promise<Omit<MessagePackets, 'compressed'>> {
  const packetReader = new ChunkReader(packet.chunks());
  const [algorithm] = packetReader.fill(Buffer.alloc(Math.min(1, packet.sizeBytes)));
  const { uncompressed, zip, zlib } = enums.compression;
  if (algorithm !== uncompressed && algorithm !== zip && algorithm !== zlib)
    return decompressWithLibrary(concatChunks(packet.chunks()), budget).catch(rethrowAsMalformed);
  const body = packetReader.blocks(packet.sizeBytes - 1, BLOCK_BYTES);
  const reader = new MessageReader(scratch);
  const limit = { maxOutputLength: Math.max(1, budget.remainingBytes) };
  let sizeBytes = 0;
  const write = (chunk: Uint8Array): void => {
    sizeBytes += chunk.length;
    if (sizeBytes > budget.remainingBytes) throw new OpenPgpError('too-large', 'expands beyond the limit');
    reader.write(chunk);
  };
  try {
    if (algorithm === uncompressed) for (const chunk of body) write(chunk);
    else if (packet.sizeBytes <= SMALL_BYTES_MAX)
      write((algorithm === zip ? inflateRawSync : inflateSync)(Buffer.concat([...body]), limit));
    else await inflate((algorithm === zip ? createInflateRaw : createInflate)(STREAM_OPTIONS), body, write);
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (code.startsWith('Z_') || code === 'ERR_BUFFER_TOO_LARGE') rethrowAsMalformed(error as Error);
    throw error;
  } finally {
    budget.remainingBytes -= Math.min(sizeBytes, budget.remainingBytes);
  }
  return reader.end((outline) => parseInnerPackets(outline, LENIENT_CONFIG));
}

/** Stops at the end of the deflate stream. */
async function inflate(
  inflater: Inflate,
  body: Iterable<Uint8Array>,
  write: (chunk: Uint8Array) => void,
): Promise<void> {
  async function feed(): Promise<void> {
    for (const chunk of body) {
      await new Promise((resolve) => inflater.write(chunk, resolve)); // One at a time, since the chunk's buffer is reused.
      if (inflater.destroyed) return;
    }
    inflater.end();
  }
  feed().catch((error: Error) => inflater.destroy(error));
  for await (const chunk of inflater) write(chunk);
}

/** Members of the openpgp.js packet that its typings omit. */
interface ReadablePacket {
  packets: unknown;
  read(octets: Uint8Array, config: Config): Promise<void>;
}

async function decompressWithLibrary(
  octets: Uint8Array,
  budget: DecompressionBudget,
): Promise<MessagePackets> {
  const packet = new CompressedDataPacket() as unknown as ReadablePacket;
  const config = { ...LENIENT_CONFIG, maxDecompressedMessageSize: budget.remainingBytes };
  await packet.read(toPlainUint8Array(octets), config);
  const packets = await collectPackets(packet.packets);
  for (const literal of packets) {
    if (literal instanceof LiteralDataPacket) {
      budget.remainingBytes -= (literal as unknown as { getBytes(): Uint8Array }).getBytes().length;
    }
  }
  return toMessagePackets(packets);
}
