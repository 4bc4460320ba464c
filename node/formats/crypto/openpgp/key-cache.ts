/**
 * Parsed public keys, the most used ones kept: the library verifies a key's own signatures once per parsed object.
 *
 * What is too large or carries too many signatures is refused before the library sees it.
 */

import { hash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import type { Subkey } from 'openpgp';
import { type Key, readKey } from 'openpgp';
import { OpenPgpError } from './openpgp-error.ts';
import { packetsOf, TAG } from './packets.ts';

export const KEY_BYTES_MAX = 1024 * 1024; // A key of a well-known person with a thousand certifications has about 500 KiB.
export const KEY_SIGNATURES_MAX = 2_000; // About 0.3 ms each to check: below a second.
const KEPT_MAX = 1200; // More than the recipients of one mail, or each would push out the next before its turn.

/** A partner's clock may be ahead by so much: a key made just now is no key of the future. */
export const CLOCK_SKEW_MS = 10 * 60_000;

/** When a key is judged. Keys end CLOCK_SKEW_MS early by it. */
export const validationTime = (atMs: number): Date => new Date(atMs + CLOCK_SKEW_MS);

const kept = new LRUCache<string, Promise<Key>>({ max: KEPT_MAX });

/** `publicKey`: one binary transferable public key. Throws `malformed` or `too-large`. */
export async function parsedKey(publicKey: Uint8Array): Promise<Key> {
  const id = hash('sha256', publicKey, 'base64');
  const key = kept.get(id) ?? parse(publicKey);
  kept.set(id, key);
  try {
    return await key;
  } catch (error) {
    kept.delete(id);
    throw error;
  }
}

async function parse(publicKey: Uint8Array): Promise<Key> {
  refuseFlooded(publicKey);
  try {
    // The library keeps views into what it was given.
    return await readKey({ binaryKey: Uint8Array.from(publicKey) });
  } catch (error) {
    throw new OpenPgpError('malformed', `not an OpenPGP key: ${(error as Error).message}`);
  }
}

function refuseFlooded(publicKey: Uint8Array): void {
  if (publicKey.length > KEY_BYTES_MAX) {
    throw new OpenPgpError('too-large', `a key of ${publicKey.length} octets`);
  }
  let signatures = 0;
  for (const { tag } of packetsOf(publicKey)) if (tag === TAG.signature) signatures += 1;
  if (signatures > KEY_SIGNATURES_MAX) {
    throw new OpenPgpError('too-large', `a key with ${signatures} signatures`);
  }
}

// Which part of a key encrypts or signs, found once a minute instead of for each mail: the library goes through all of a
// key's signatures each time.

const REMEMBERED_MS = 60_000;

interface Remembered<T> {
  readonly fromMs: number;
  readonly value: Promise<T>;
}

/**
 * `find` rejects when no part is good at that time. What holds at the beginning of the minute and at its end is remembered for it:
 * nothing is used past its end.
 */
export function oncePerMinute<T extends { readonly part: Key | Subkey }>(
  find: (key: Key, date: Date) => Promise<T>,
): (key: Key, date: Date) => Promise<T> {
  const remembered = new WeakMap<Key, Remembered<T>>();
  return (key, date) => {
    const atMs = date.getTime();
    const known = remembered.get(key);
    if (known && atMs >= known.fromMs && atMs < known.fromMs + REMEMBERED_MS) return known.value;
    const value = find(key, date);
    const holds = async (): Promise<void> => {
      const later = await find(key, new Date(atMs + REMEMBERED_MS));
      if (later.part === (await value).part) remembered.set(key, { fromMs: atMs, value });
    };
    holds().catch(() => {}); // It ends within the minute, or has ended: looked for each time.
    return value;
  };
}
