/**
 * The smallest form of a key that others can encrypt to, for a header field (Autocrypt Level 1 §2.1.1): the primary key, one
 * user id, one subkey, and the newest signature over each of them.
 */
import { LRUCache } from 'lru-cache';
import type { Key } from 'openpgp';
import { addressKey } from '#domain/formats/address/address.ts';
import { parseKeyCached, validationTime } from './key-cache.ts';
import { joinParts, type KeyPart, splitKeyParts, verifySelfSignature } from './key-parts.ts';
import { TAG } from './packets.ts';
import { parseUserIdAddress } from './user-id-address.ts';

const CACHE_TTL_MS = 60_000; // A key that expires in this time is advertised up to a minute too long, but with its expiry.
const CACHE_ENTRIES_MAX = 1000;

interface CacheEntry {
  readonly createdAtMs: number;
  readonly publicKey: Uint8Array;
  readonly minimal: Promise<Uint8Array | null>;
}

/** Cached by address, because checking the key's signatures again costs more than signing the message. */
const cache = new LRUCache<string, CacheEntry>({ max: CACHE_ENTRIES_MAX });

/** Null for a key that does not name the address, or that has no subkey to encrypt to now. */
export function getMinimalKey(
  publicKey: Uint8Array,
  address: string,
  atMs: number,
): Promise<Uint8Array | null> {
  const cached = cache.get(address);
  const isRecent = cached !== undefined && Math.abs(atMs - cached.createdAtMs) < CACHE_TTL_MS;
  if (isRecent && Buffer.compare(cached.publicKey, publicKey) === 0) return cached.minimal;
  const minimal = buildMinimalKey(publicKey, address, atMs);
  cache.set(address, { createdAtMs: atMs, publicKey, minimal });
  minimal.catch(() => cache.delete(address));
  return minimal;
}

async function buildMinimalKey(
  publicKey: Uint8Array,
  address: string,
  atMs: number,
): Promise<Uint8Array | null> {
  const key = await parseKeyCached(publicKey);
  const date = validationTime(atMs);
  const encryptionKey = await key.getEncryptionKey(undefined, date).catch(() => null);
  const isNeeded = ({ tag, body }: KeyPart): boolean => {
    if (tag === TAG.publicSubkey) return encryptionKey !== null && hasBody(encryptionKey.keyPacket, body);
    const userIdAddress = parseUserIdAddress(Buffer.from(body).toString('utf8'));
    return tag === TAG.userId && userIdAddress !== null && addressKey(userIdAddress) === addressKey(address);
  };
  const [primary, ...others] = splitKeyParts(publicKey);
  const bound: KeyPart[] = [];
  for (const part of others.filter(isNeeded)) {
    const binding = await findNewestBinding(key, part, date);
    if (binding) bound.push({ ...part, signatures: [binding] });
  }
  const userId = bound.find(({ tag }) => tag === TAG.userId);
  const subkey = bound.find(({ tag }) => tag === TAG.publicSubkey);
  return primary && userId && subkey ? joinParts([{ ...primary, signatures: [] }, userId, subkey]) : null;
}

/** The newest valid self-signature that binds the part to the key. */
async function findNewestBinding(key: Key, part: KeyPart, date: Date): Promise<Uint8Array | null> {
  let newest: { readonly octets: Uint8Array; readonly createdAtMs: number } | null = null;
  for (const octets of part.signatures) {
    const selfSignature = await verifySelfSignature(key, part, octets, date);
    if (selfSignature?.isBinding && selfSignature.createdAtMs >= (newest?.createdAtMs ?? 0))
      newest = { octets, createdAtMs: selfSignature.createdAtMs };
  }
  return newest?.octets ?? null;
}

const hasBody = (packet: object, body: Uint8Array): boolean =>
  Buffer.compare((packet as { write(): Uint8Array }).write(), body) === 0;
