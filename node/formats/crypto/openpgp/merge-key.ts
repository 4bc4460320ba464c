/**
 * Merges updates from another copy of a known key: a later expiry, a revocation or a new subkey.
 *
 * Anyone can send a copy, so only self-signatures count and nothing is ever removed; an old copy changes nothing. A
 * user id for an additional address is ignored, since only an operator may accept that.
 */
import type { Key } from 'openpgp';
import { addressKey } from '#domain/formats/address/address.ts';
import { KEY_BYTES_MAX, parseKeyCached, validationTime } from './key-cache.ts';
import { isSameSignature, joinParts, type KeyPart, splitKeyParts, verifySelfSignature } from './key-parts.ts';
import { TAG } from './packets.ts';
import { parseUserIdAddress } from './user-id-address.ts';

/** The limit on new signatures per copy, each of which costs a verification. A key extended monthly for years has fewer. */
const SIGNATURES_MAX = 100;

/** Returns null if the copy adds nothing. Both are binary transferable public keys with the same fingerprint. */
export async function mergeKey(
  known: Uint8Array,
  copy: Uint8Array,
  atMs: number,
): Promise<Uint8Array | null> {
  const key = await parseKeyCached(known);
  const parts = splitKeyParts(known);
  const knownAddresses = new Set(parts.filter(({ tag }) => tag === TAG.userId).map(userIdAddressKey));
  const date = validationTime(atMs);
  let checksLeft = SIGNATURES_MAX;
  let hasChanged = false;
  for (const part of splitKeyParts(copy)) {
    const existing = parts.find((candidate) => isSamePart(candidate, part));
    const isOtherAddress = part.tag === TAG.userId && !knownAddresses.has(userIdAddressKey(part));
    if (!existing && (part.tag === TAG.publicKey || isOtherAddress)) continue;
    const signatures = findNewSignatures(part, existing, checksLeft);
    checksLeft -= signatures.length;
    const accepted = await acceptSignatures(key, { ...part, signatures }, existing, date);
    if (accepted.length === 0) continue;
    hasChanged = true;
    if (existing) existing.signatures.push(...accepted);
    else parts.push({ ...part, signatures: accepted });
  }
  if (!hasChanged) return null;
  const merged = joinParts(sortParts(parts));
  return merged.length > KEY_BYTES_MAX ? null : merged;
}

/** Merges a standalone revocation signature. */
export function withRevocation(
  known: Uint8Array,
  signature: Uint8Array,
  atMs: number,
): Promise<Uint8Array | null> {
  const primary = splitKeyParts(known).slice(0, 1);
  return mergeKey(known, joinParts(primary.map((part) => ({ ...part, signatures: [signature] }))), atMs);
}

function findNewSignatures(part: KeyPart, existing: KeyPart | undefined, countMax: number): Uint8Array[] {
  const found: Uint8Array[] = [];
  for (const signature of part.signatures) {
    if (found.length === countMax) break;
    if (!existing?.signatures.some((known) => isSameSignature(known, signature))) found.push(signature);
  }
  return found;
}

/** The part's valid self-signatures. A part that is not known yet gets none unless one of them binds it to the key. */
async function acceptSignatures(
  key: Key,
  part: KeyPart,
  existing: KeyPart | undefined,
  date: Date,
): Promise<Uint8Array[]> {
  const accepted: Uint8Array[] = [];
  let isBound = existing !== undefined;
  for (const signature of part.signatures) {
    const selfSignature = await verifySelfSignature(key, part, signature, date);
    if (!selfSignature) continue;
    const { isBinding, createdAtMs } = selfSignature;
    // Some programs drop a superseded signature, which an old copy must not bring back.
    if (!isBinding || createdAtMs > (await latestBindingTime(key, existing, date))) accepted.push(signature);
    isBound ||= isBinding;
  }
  return isBound ? accepted : [];
}

/** The creation time of the part's newest known binding signature. */
async function latestBindingTime(key: Key, part: KeyPart | undefined, date: Date): Promise<number> {
  if (part === undefined) return 0;
  const selfSignatures = await Promise.all(
    part.signatures.map((signature) => verifySelfSignature(key, part, signature, date)),
  );
  return Math.max(0, ...selfSignatures.map((verified) => (verified?.isBinding ? verified.createdAtMs : 0)));
}

const isSamePart = (a: KeyPart, b: KeyPart): boolean =>
  a.tag === b.tag && Buffer.compare(a.body, b.body) === 0;

/** Empty for a user id without an address. */
function userIdAddressKey({ body }: KeyPart): string {
  return addressKey(parseUserIdAddress(Buffer.from(body).toString('utf8')) ?? '');
}

/** RFC 9580 §10.1.1: user ids precede subkeys. */
const sortParts = (parts: readonly KeyPart[]): KeyPart[] =>
  [TAG.publicKey, TAG.userId, TAG.publicSubkey].flatMap((tag) => parts.filter((part) => part.tag === tag));
