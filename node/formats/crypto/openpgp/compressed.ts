/**
 * Decompresses compressed data packets (RFC 9580 §5.6) instead of openpgp.js, in order to enforce the message's size
 * budget, allow only one layer, and tolerate the padding that Sequoia puts after the deflate stream. BZip2 is left to
 * the library.
 */
import { inflateRawSync, inflateSync } from 'node:zlib';
import {
  CompressedDataPacket,
  type Config,
  enums,
  LiteralDataPacket,
  OnePassSignaturePacket,
  PacketList,
  SignaturePacket,
} from 'openpgp';
import { LENIENT_CONFIG } from './algorithms.ts';
import { allOctets, allPackets, plainOctets } from './packet-list.ts';

/** The decompression budget shared by all layers of a message. Each layer deducts what it used. */
export interface DecompressionBudget {
  remainingBytes: number;
}

/** Replaces the library's compressed data packet while a message is read, and keeps the raw octets. */
export class RawCompressedPacket {
  static readonly tag = enums.packet.compressedData;
  octets: Uint8Array = new Uint8Array(0);

  async read(body: unknown): Promise<void> {
    this.octets = await allOctets(body);
  }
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

/** The packets in decrypted data. The library drops padding. */
export async function parseDecryptedPackets(plain: Uint8Array): Promise<unknown[]> {
  const allowed = { ...INNER_PACKETS, [RawCompressedPacket.tag]: RawCompressedPacket };
  return allPackets(await PacketList.fromBinary(plainOctets(plain), allowed, DECRYPT_CONFIG));
}

/** Rejects when it is malformed or larger than the budget allows. */
export async function decompress(
  { octets }: RawCompressedPacket,
  budget: DecompressionBudget,
): Promise<unknown[]> {
  const body = octets.subarray(1);
  const options = { maxOutputLength: Math.max(1, budget.remainingBytes) };
  let plain: Uint8Array;
  switch (octets[0]) {
    case enums.compression.uncompressed:
      plain = body;
      break;
    case enums.compression.zip:
      plain = inflateRawSync(body, options);
      break;
    case enums.compression.zlib:
      plain = inflateSync(body, options);
      break;
    default:
      return decompressWithLibrary(octets, budget);
  }
  budget.remainingBytes -= plain.length;
  return allPackets(await PacketList.fromBinary(plainOctets(plain), INNER_PACKETS, LENIENT_CONFIG));
}

/** Members of the openpgp.js packet that its typings omit. */
interface ReadingPacket {
  packets: unknown;
  read(octets: Uint8Array, config: Config): Promise<void>;
}

async function decompressWithLibrary(octets: Uint8Array, budget: DecompressionBudget): Promise<unknown[]> {
  const packet = new CompressedDataPacket() as unknown as ReadingPacket;
  await packet.read(octets, { ...LENIENT_CONFIG, maxDecompressedMessageSize: budget.remainingBytes });
  const packets = await allPackets(packet.packets);
  for (const literal of packets) {
    if (literal instanceof LiteralDataPacket) {
      budget.remainingBytes -= (literal as unknown as { getBytes(): Uint8Array }).getBytes().length;
    }
  }
  return packets;
}
