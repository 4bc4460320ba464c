/**
 * The smallest form of a key that others can encrypt to, for a header field (Autocrypt Level 1 §2.1.1): the primary key, one
 * user id, one subkey, and the newest signature over each of them.
 */
import { LRUCache } from 'lru-cache';
import { addressKey } from '#domain/formats/address/address.ts';
import { parsedKey, validationTime } from './key-cache.ts';
import { joinParts, type KeyPart, keyParts, verifySelfSignature } from './key-parts.ts';
import { TAG } from './packets.ts';
import { addressOfUserId } from './user-id-address.ts';

const CACHE_TTL_MS = 60_000; // A key that expires in this time is advertised up to a minute too long, but with its expiry.
const CACHE_ENTRIES_MAX = 1000;

interface CacheEntry {
  readonly madeAtMs: number;
  readonly publicKey: Uint8Array;
  readonly minimal: Promise<Uint8Array | null>;
}

/** Cached by address, because checking the key's signatures again costs more than signing the message. */
const cache = new LRUCache<string, CacheEntry>({ max: CACHE_ENTRIES_MAX });

/** Null for a key that does not name the address, or that has no subkey to encrypt to now. */
export function minimalKey(publicKey: Uint8Array, address: string, atMs: number): Promise<Uint8Array | null> {
  const known = cache.get(address);
  const isRecent = known !== undefined && Math.abs(atMs - known.madeAtMs) < CACHE_TTL_MS;
  if (isRecent && Buffer.compare(known.publicKey, publicKey) === 0) return known.minimal;
  const minimal = makeMinimal(publicKey, address, atMs);
  cache.set(address, { madeAtMs: atMs, publicKey, minimal });
  minimal.catch(() => cache.delete(address));
  return minimal;
}

async function makeMinimal(publicKey: Uint8Array, address: string, atMs: number): Promise<Uint8Array | null> {
  const key = await parsedKey(publicKey);
  const date = validationTime(atMs);
  const encryptionKey = await key.getEncryptionKey(undefined, date).catch(() => null);
  const isNeeded = ({ tag, body }: KeyPart): boolean => {
    if (tag === TAG.publicSubkey) return encryptionKey !== null && hasBody(encryptionKey.keyPacket, body);
    const userIdAddress = addressOfUserId(Buffer.from(body).toString('utf8'));
    return tag === TAG.userId && userIdAddress !== null && addressKey(userIdAddress) === addressKey(address);
  };
  const [primary, ...others] = keyParts(publicKey);
  const bound: KeyPart[] = [];
  for (const part of others.filter(isNeeded)) {
    let newest: { readonly octets: Uint8Array; readonly madeAtMs: number } | null = null;
    for (const octets of part.signatures) {
      const selfSignature = await verifySelfSignature(key, part, octets, date);
      if (selfSignature?.binds && selfSignature.madeAtMs >= (newest?.madeAtMs ?? 0))
        newest = { octets, madeAtMs: selfSignature.madeAtMs };
    }
    if (newest) bound.push({ ...part, signatures: [newest.octets] });
  }
  const userId = bound.find(({ tag }) => tag === TAG.userId);
  const subkey = bound.find(({ tag }) => tag === TAG.publicSubkey);
  return primary && userId && subkey ? joinParts([{ ...primary, signatures: [] }, userId, subkey]) : null;
}

const hasBody = (packet: object, body: Uint8Array): boolean =>
  Buffer.compare((packet as { write(): Uint8Array }).write(), body) === 0;
