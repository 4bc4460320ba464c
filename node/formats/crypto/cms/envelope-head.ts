/** What stands before the encrypted octets of an envelope: its kind, who can open it, and the cipher (RFC 5652 §6.1). */
import { readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { BerCursor } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { contextTag, TAG } from '#node/formats/crypto/asn1/tags.ts';
import type { BerStream } from './ber-stream.ts';
import { enterContentInfo, readType } from './cms-type.ts';
import { type ReadCipher, readContentCipher } from './content-cipher.ts';
import {
  type DecryptionKey,
  isDiffieHellman,
  matchRecipient,
  type RecipientMatch,
} from './recipient-match.ts';
import { entryFinder, SEEN_BYTES_MAX, type SeenRecipients } from './seen-recipients.ts';

/** Two certificates of a mail to the largest list that an envelope takes. */
const RECIPIENTS_MAX = 20_000;
const RECIPIENT_BYTES_MAX = 64 * 1024; // One agreement may carry many recipients.
export const ALGORITHM_BYTES_MAX = 4096;
/** Certificates and CRLs of the originator, and attributes: read over. */
export const SKIPPED_BYTES_MAX = 16 * 1024 * 1024;

export interface Head {
  readonly authenticated: boolean;
  readonly contentType: string;
  /** Null = unknown. */
  readonly cipher: ReadCipher | null;
  readonly cipherOid: string;
  readonly match: RecipientMatch | null;
  /** Of a recipient, when none is ours: Node has no such keys, so that nobody here can have one. */
  readonly usesDiffieHellman: boolean;
}

/** Up to the encrypted octets. Throws Asn1Error. */
export function readHead(stream: BerStream, keys: readonly DecryptionKey[], seen: SeenRecipients = {}): Head {
  const type = enterContentInfo(stream);
  if (type !== OID.envelopedData && type !== OID.authEnvelopedData) {
    throw new Asn1Error('malformed', 'not an encrypted message');
  }
  const authenticated = type === OID.authEnvelopedData;
  stream.enter(contextTag(0, true));
  stream.enter(TAG.sequence);
  stream.element(ALGORITHM_BYTES_MAX); // The version says nothing that the structure does not.
  if (stream.peek === contextTag(0, true)) stream.element(SKIPPED_BYTES_MAX);
  const { match, usesDiffieHellman } = readRecipients(stream, keys, seen);
  stream.enter(TAG.sequence);
  const contentType = readType(stream);
  const algorithm = readAlgorithm(new BerCursor(stream.element(ALGORITHM_BYTES_MAX)));
  const cipher = readContentCipher(algorithm);
  if (cipher !== null && cipher.authenticated !== authenticated) {
    throw new Asn1Error('malformed', 'a cipher of the other kind');
  }
  return { authenticated, contentType, cipher, cipherOid: algorithm.oid, match, usesDiffieHellman };
}

function readRecipients(
  stream: BerStream,
  keys: readonly DecryptionKey[],
  seen: SeenRecipients,
): Pick<Head, 'match' | 'usesDiffieHellman'> {
  let match: RecipientMatch | null = null;
  let usesDiffieHellman = false;
  if (seen.list) stream.pass(seen.list.sizeBytes);
  for (const raw of seen.list?.entriesFor(keys) ?? entriesIn(stream, seen)) {
    match ??= matchRecipient(raw, keys);
    usesDiffieHellman ||= match === null && isDiffieHellman(raw);
  }
  return { match, usesDiffieHellman: usesDiffieHellman && match === null };
}

function* entriesIn(stream: BerStream, seen: SeenRecipients): Generator<Uint8Array> {
  const kept: Uint8Array[] = [];
  const start = stream.offset;
  let sizeBytes = 0;
  stream.enter(TAG.set);
  for (let count = 0; stream.peek !== null; count++) {
    if (count >= RECIPIENTS_MAX) throw new Asn1Error('too-large', 'too many recipients');
    const raw = stream.element(RECIPIENT_BYTES_MAX);
    sizeBytes += raw.length;
    if (sizeBytes <= SEEN_BYTES_MAX) kept.push(raw);
    yield raw;
  }
  stream.leave();
  if (sizeBytes <= SEEN_BYTES_MAX)
    seen.list = { sizeBytes: stream.offset - start, entriesFor: entryFinder(kept) };
}
