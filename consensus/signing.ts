/**
 * Signing and verification of events: Ed25519 (RFC 8032) over the event's hash.
 *
 * The calling process supplies the key. `consensus/` stores none.
 */
import { createPublicKey, type KeyObject, sign, verify } from 'node:crypto';
import { promisify } from 'node:util';
import type { Position, StoredEvent } from './event-log.ts';

const SPKI_PREFIX = Buffer.from('302a300506032b6570032100', 'hex'); // RFC 8410 §4: SubjectPublicKeyInfo of Ed25519

/** Signs with one gateway's private key. */
export interface Signer {
  readonly node: string;
  sign(message: Uint8Array): Uint8Array;
}

/**
 * Returns a gateway's public key, or null if it is unknown or not authorised to write at `position`. Without a
 * position, any current or former gateway matches.
 */
export type KeyRing = (node: string, position?: Position) => KeyObject | null;

export function createSigner(node: string, privateKey: KeyObject): Signer {
  return { node, sign: (message) => sign(null, message, privateKey) };
}

export function ed25519PublicKey(raw: Uint8Array): KeyObject {
  return createPublicKey({ key: Buffer.concat([SPKI_PREFIX, raw]), format: 'der', type: 'spki' });
}

/** The raw 32-byte public key of an Ed25519 key. */
export function rawEd25519(key: KeyObject): Buffer {
  const publicKey = key.type === 'private' ? createPublicKey(key) : key;
  return publicKey.export({ format: 'der', type: 'spki' }).subarray(SPKI_PREFIX.length);
}

/** Runs in the thread pool, because a scrub verifies many signatures and must not block the event loop. */
const verifyInPool = promisify<null, Uint8Array, KeyObject, Uint8Array, boolean>(verify);

export async function verifySignature(event: StoredEvent, keys: KeyRing): Promise<boolean> {
  const key = keys(event.node, event.position);
  return key !== null && (await verifyInPool(null, event.hash, key, event.signature));
}

export function verifyMessageSignature(
  node: string,
  message: Uint8Array,
  signature: Uint8Array,
  keys: KeyRing,
): boolean {
  const key = keys(node);
  return key !== null && verify(null, message, key, signature);
}
