/**
 * Caches and indexes the recipient list of an encrypted message. The message is decrypted once per user with only that
 * user's keys, so scanning the list each time would be quadratic.
 */
import { readOrNull } from '#node/formats/crypto/asn1/asn1-error.ts';
import { candidateKeyIds } from './issuer-and-serial.ts';
import { type DecryptionKey, isDiffieHellman, readRecipientIdentifiers } from './recipient-match.ts';

/** About 10,000 RSA-2048 entries. A longer list is not cached. */
export const RECIPIENT_CACHE_BYTES_MAX = 4 * 1024 * 1024;

/** Shared between all passes over one message. */
export interface RecipientCache {
  /** Absent before the first pass, or if the list is too long. */
  list?: { readonly sizeBytes: number; readonly findEntries: EntryFinder };
}

type EntryFinder = (keys: readonly DecryptionKey[]) => Uint8Array[];

const toBinaryString = (octets: Uint8Array): string => Buffer.from(octets).toString('latin1');

/**
 * Finds, in order, the entries relevant to the given keys: those that may name one of them, and those that affect every
 * recipient.
 */
export function createEntryFinder(entries: readonly Uint8Array[]): EntryFinder {
  let lazyIndex: Map<string | null, number[]> | undefined;
  return (keys) => {
    lazyIndex ??= indexByRecipientId(entries);
    const index = lazyIndex;
    const recipientIds = keys.flatMap(({ certificate }) =>
      [certificate.serialOctets, ...candidateKeyIds(certificate)].map(toBinaryString),
    );
    const found = new Set([null, ...recipientIds].flatMap((recipientId) => index.get(recipientId) ?? []));
    return [...found].sort((a, b) => a - b).map((position) => entries[position] as Uint8Array);
  };
}

function indexByRecipientId(entries: readonly Uint8Array[]): Map<string | null, number[]> {
  const positions = new Map<string | null, number[]>();
  for (const [position, entry] of entries.entries())
    for (const recipientId of readRecipientIds(entry)) {
      const idPositions = positions.get(recipientId) ?? [];
      positions.set(recipientId, idPositions);
      idPositions.push(position);
    }
  return positions;
}

/** Serial numbers or key identifiers. Null marks an entry that affects every recipient, because it is malformed or unsupported. */
function readRecipientIds(entry: Uint8Array): (string | null)[] {
  const identifiers = readOrNull(() => (isDiffieHellman(entry) ? null : readRecipientIdentifiers(entry)));
  if (!identifiers) return [null];
  return identifiers.map((identifier) =>
    toBinaryString('serial' in identifier ? identifier.serial : identifier.keyId),
  );
}
