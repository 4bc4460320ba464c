/**
 * Splits a transferable public key (RFC 9580 §10.1) into its primary key, user ids and subkeys, each with its
 * signatures, and verifies self-signatures.
 */
import { enums, type Key, PacketList, PublicSubkeyPacket, SignaturePacket, UserIDPacket } from 'openpgp';
import { LENIENT_CONFIG } from './algorithms.ts';
import { toPlainUint8Array } from './packet-list.ts';
import { scanPackets, TAG } from './packets.ts';

export interface KeyPart {
  readonly tag: number;
  /** The packet with its header. */
  readonly packet: Uint8Array;
  /** The packet body, which identifies the part. */
  readonly body: Uint8Array;
  readonly signatures: Uint8Array[];
}

const COMPONENT_TAGS: readonly number[] = [TAG.publicKey, TAG.userId, TAG.publicSubkey];

/** Drops other packets, such as photo ids. Throws `malformed`. */
export function splitKeyParts(publicKey: Uint8Array): KeyPart[] {
  const parts: KeyPart[] = [];
  let current: KeyPart | null = null;
  for (const { tag, start, bodyStart, end } of scanPackets(publicKey)) {
    const packet = publicKey.subarray(start, end);
    if (tag === TAG.signature) current?.signatures.push(packet);
    else {
      const isPart = COMPONENT_TAGS.includes(tag);
      current = isPart ? { tag, packet, body: publicKey.subarray(bodyStart, end), signatures: [] } : null;
      if (current) parts.push(current);
    }
  }
  return parts;
}

export const joinParts = (parts: readonly KeyPart[]): Buffer =>
  Buffer.concat(parts.flatMap(({ packet, signatures }) => [packet, ...signatures]));

/** Ignores packet headers and unhashed subpackets, which programs rewrite (RFC 9580 §5.2.3). */
export function isSameSignature(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(stripUnhashedArea(a), stripUnhashedArea(b)) === 0;
}

/** `packet` is a single packet including its header. */
export function packetBody(packet: Uint8Array): Uint8Array {
  const [span] = scanPackets(packet);
  return span ? packet.subarray(span.bodyStart, span.end) : packet.subarray(packet.length);
}

function stripUnhashedArea(packet: Uint8Array): Buffer {
  const body = Buffer.from(packetBody(packet));
  const lengthBytes = body[0] === 6 ? 4 : 2;
  const unhashedOffset = 4 + lengthBytes + (body.length > 8 ? body.readUIntBE(4, lengthBytes) : 0);
  if (body[0] === 3 || unhashedOffset + lengthBytes > body.length) return body;
  const restOffset = unhashedOffset + lengthBytes + body.readUIntBE(unhashedOffset, lengthBytes);
  return Buffer.concat([body.subarray(0, unhashedOffset), body.subarray(restOffset)]);
}

const { signature: SIGNATURE_TYPE } = enums;
const CERTIFICATIONS = [
  SIGNATURE_TYPE.certGeneric,
  SIGNATURE_TYPE.certPersona,
  SIGNATURE_TYPE.certCasual,
  SIGNATURE_TYPE.certPositive,
];

/** The self-signature types of each part (RFC 9580 §5.2.1). Bindings tie the part to the key. */
const SELF_SIGNATURE_TYPES: Readonly<
  Record<number, { readonly bindings: readonly number[]; readonly revocations: readonly number[] }>
> = {
  [TAG.publicKey]: { bindings: [SIGNATURE_TYPE.key], revocations: [SIGNATURE_TYPE.keyRevocation] },
  [TAG.userId]: { bindings: CERTIFICATIONS, revocations: [SIGNATURE_TYPE.certRevocation] },
  [TAG.publicSubkey]: {
    bindings: [SIGNATURE_TYPE.subkeyBinding],
    revocations: [SIGNATURE_TYPE.subkeyRevocation],
  },
};

export interface SelfSignature {
  /** False for a revocation. */
  readonly isBinding: boolean;
  readonly createdAtMs: number;
}

/** Verifies a self-signature over this part as of `date`, or returns null. Never throws on untrusted input. */
export async function verifySelfSignature(
  { keyPacket }: Key,
  part: KeyPart,
  octets: Uint8Array,
  date: Date,
): Promise<SelfSignature | null> {
  const types = SELF_SIGNATURE_TYPES[part.tag];
  if (!types) return null;
  try {
    const signature = await parseSinglePacket(octets, SignaturePacket);
    const kind = signature.signatureType as enums.signature;
    const isBinding = types.bindings.includes(kind);
    if (!isBinding && !types.revocations.includes(kind)) return null;
    const signed = { key: keyPacket, ...(await signedComponent(part)) };
    await signature.verify(keyPacket, kind, signed, date, false, LENIENT_CONFIG);
    return { isBinding, createdAtMs: signature.created?.getTime() ?? 0 };
  } catch {
    return null;
  }
}

async function signedComponent({ tag, packet }: KeyPart): Promise<object> {
  if (tag === TAG.userId) return { userID: await parseSinglePacket(packet, UserIDPacket) };
  return tag === TAG.publicSubkey ? { bind: await parseSinglePacket(packet, PublicSubkeyPacket) } : {};
}

async function parseSinglePacket<P>(
  octets: Uint8Array,
  packetClass: { new (): P; readonly tag: enums.packet },
): Promise<P> {
  const allowed = { [packetClass.tag]: packetClass } as unknown as Map<enums.packet, object>; // The typings say Map.
  const [packet] = await PacketList.fromBinary(toPlainUint8Array(Uint8Array.from(octets)), allowed);
  if (!(packet instanceof packetClass)) throw new Error('another packet');
  return packet;
}
