/**
 * The recipients of one encrypted message, kept from its first reading. It is opened once for each of our people, with their keys
 * alone; with a thousand of them, each would go through the entries of all the others.
 */
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { keyIdsOf } from './issuer-and-serial.ts';
import { type DecryptionKey, isDiffieHellman, namesInRecipient } from './recipient-match.ts';

/** Ten thousand entries of RSA-2048. A longer list is read each time. */
export const SEEN_BYTES_MAX = 4 * 1024 * 1024;

/** For the readings of one and the same message. */
export interface SeenRecipients {
  /** Absent: it was not read yet, or the list is too long. */
  list?: { readonly sizeBytes: number; readonly entriesFor: EntryFinder };
}

type EntryFinder = (keys: readonly DecryptionKey[]) => Uint8Array[];

const textOf = (octets: Uint8Array): string => Buffer.from(octets).toString('latin1');

/** In their order, the entries that can tell these keys anything: those that may name one, and those that tell everybody the same. */
export function entryFinder(entries: readonly Uint8Array[]): EntryFinder {
  let places: Map<string | null, number[]> | null = null;
  return (keys) => {
    const known = places ?? placesByName(entries);
    places = known;
    const names = keys.flatMap(({ certificate }) =>
      [certificate.serialOctets, ...keyIdsOf(certificate)].map(textOf),
    );
    const found = new Set([null, ...names].flatMap((name) => known.get(name) ?? []));
    return [...found].sort((a, b) => a - b).map((place) => entries[place] as Uint8Array);
  };
}

function placesByName(entries: readonly Uint8Array[]): Map<string | null, number[]> {
  const places = new Map<string | null, number[]>();
  for (const [place, entry] of entries.entries())
    for (const name of namesOf(entry)) {
      const all = places.get(name) ?? [];
      places.set(name, all);
      all.push(place);
    }
  return places;
}

/** Serial numbers or key identifiers. Null: for everybody, since it is damaged, or of a kind that nobody here can open. */
function namesOf(entry: Uint8Array): (string | null)[] {
  try {
    if (isDiffieHellman(entry)) return [null];
    return namesInRecipient(entry).map((name) => textOf('serial' in name ? name.serial : name.keyId));
  } catch (error) {
    if (error instanceof Asn1Error) return [null];
    throw error;
  }
}
