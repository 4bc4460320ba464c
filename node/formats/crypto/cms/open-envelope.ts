/**
 * Decrypts EnvelopedData and AuthEnvelopedData as a stream (RFC 5652 §6, RFC 5083), using private keys held elsewhere.
 *
 * Once a content key is in use, all failures look the same: `failed`, without a reason, after the last octet. With GCM,
 * nothing is released until the tag has been verified. CBC has no tag: `authenticated` is false, chunks are released as
 * they are decrypted, and the caller must discard them unless the outcome is `opened`.
 */

import type { WeakCipher } from '#domain/policy/rule-set.ts';
import { readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { Asn1Error, readOrNull } from '#node/formats/crypto/asn1/asn1-error.ts';
import { BerCursor, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { contextTag, TAG } from '#node/formats/crypto/asn1/tags.ts';
import { BerStream } from './ber-stream.ts';
import { enterContentInfo, readType } from './cms-type.ts';
import {
  type AuthenticatedCipher,
  type ReceivedCipher,
  readContentCipher,
  type UnauthenticatedCipher,
  unsupportedCipherName,
} from './content-cipher.ts';
import { keyStrength } from './key-strength.ts';
import { entryFinder, RECIPIENT_CACHE_BYTES_MAX, type RecipientCache } from './recipient-cache.ts';
import type { DecryptionKey, RecipientMatch, UnwrapPort } from './recipient-match.ts';
import { isDiffieHellman, matchRecipient } from './recipient-match.ts';

/** Two certificates for each recipient of the largest allowed SMTP envelope. */
const RECIPIENTS_MAX = 20_000;
const RECIPIENT_BYTES_MAX = 64 * 1024; // One agreement may carry many recipients.
const ALGORITHM_BYTES_MAX = 4096;
/** The limit for skipped elements: the originator's certificates and CRLs, and attributes. */
const SKIPPED_BYTES_MAX = 16 * 1024 * 1024;

export interface EnvelopeHeader {
  readonly authenticated: boolean;
  readonly contentType: string;
  /** Null = unknown. */
  readonly cipher: ReceivedCipher | null;
  readonly cipherOid: string;
  readonly match: RecipientMatch | null;
  /** No recipient matched, and one uses finite-field Diffie-Hellman, for which Node has no keys. */
  readonly usesDiffieHellman: boolean;
}

/** Reads up to the encrypted content. Throws Asn1Error. */
function readEnvelopeHeader(
  stream: BerStream,
  keys: readonly DecryptionKey[],
  recipientCache: RecipientCache = {},
): EnvelopeHeader {
  const type = enterContentInfo(stream);
  if (type !== OID.envelopedData && type !== OID.authEnvelopedData) {
    throw new Asn1Error('malformed', 'not an encrypted message');
  }
  const authenticated = type === OID.authEnvelopedData;
  stream.enter(contextTag(0, true));
  stream.enter(TAG.sequence);
  stream.element(ALGORITHM_BYTES_MAX); // The version is redundant.
  if (stream.peek === contextTag(0, true)) stream.element(SKIPPED_BYTES_MAX);
  const { match, usesDiffieHellman } = readRecipients(stream, keys, recipientCache);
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
  recipientCache: RecipientCache,
): Pick<EnvelopeHeader, 'match' | 'usesDiffieHellman'> {
  let match: RecipientMatch | null = null;
  let usesDiffieHellman = false;
  if (recipientCache.list) stream.pass(recipientCache.list.sizeBytes);
  for (const raw of recipientCache.list?.entriesFor(keys) ?? entriesIn(stream, recipientCache)) {
    match ??= matchRecipient(raw, keys);
    usesDiffieHellman ||= match === null && isDiffieHellman(raw);
  }
  return { match, usesDiffieHellman: usesDiffieHellman && match === null };
}

function* entriesIn(stream: BerStream, recipientCache: RecipientCache): Generator<Uint8Array> {
  const cached: Uint8Array[] = [];
  const start = stream.offset;
  let sizeBytes = 0;
  stream.enter(TAG.set);
  for (let count = 0; stream.peek !== null; count++) {
    if (count >= RECIPIENTS_MAX) throw new Asn1Error('too-large', 'too many recipients');
    const raw = stream.element(RECIPIENT_BYTES_MAX);
    sizeBytes += raw.length;
    if (sizeBytes <= RECIPIENT_CACHE_BYTES_MAX) cached.push(raw);
    yield raw;
  }
  stream.leave();
  if (sizeBytes <= RECIPIENT_CACHE_BYTES_MAX)
    recipientCache.list = { sizeBytes: stream.offset - start, entriesFor: entryFinder(cached) };
}

/** Up to this much plaintext is buffered until its tag is verified; larger content is decrypted twice. */
const BUFFERED_BYTES_MAX = 1024 * 1024;

export interface OpenRequest {
  /** Called once, and again for large authenticated content. */
  readonly cms: () => Iterable<Uint8Array>;
  /** The keys of one envelope recipient. The first matching RecipientInfo is used. */
  readonly keys: readonly DecryptionKey[];
  /** A cache to share when the message is decrypted for several recipients; initially empty. */
  readonly seen?: RecipientCache;
  readonly port: UnwrapPort;
  readonly onContent: (chunk: Uint8Array) => void;
  /** The weak ciphers to accept. */
  readonly weakCiphers: readonly WeakCipher[];
}

export interface OpenReport {
  readonly outcome: 'opened' | 'no-key' | 'failed';
  /** Display names: `AES-256-GCM`, `RSA-OAEP with SHA-256`. */
  readonly algorithms: readonly string[];
  readonly weak: readonly string[];
  readonly authenticated: boolean;
  /** `OID.data` for a MIME entity. */
  readonly contentType: string | null;
  /** Which key was used. */
  readonly keyId: string | null;
  /** Why it `failed`, if that was detected before any key was used. */
  readonly reason: 'malformed' | 'unsupported-algorithm' | 'weak-cipher' | null;
  /** The name of the unsupported algorithm, if known. */
  readonly unknownMethod: string | null;
}

/** Rejects only if the port (`unavailable`, `no-such-key`), the source or the sink fails, never because of the message. */
export async function openEnvelope(request: OpenRequest): Promise<OpenReport> {
  const stream = new BerStream(request.cms());
  try {
    const header = readEnvelopeHeader(stream, request.keys, request.seen);
    const refusal = refusalOf(header, request.weakCiphers);
    if (refusal !== null) return { ...reportOf(header), ...refusal };
    const { cipher, match } = header as { cipher: ReceivedCipher; match: RecipientMatch };
    const key = await match.contentKey(request.port, cipher.keyBytes);
    const opened = cipher.authenticated
      ? decryptAuthenticated(stream, request, cipher, key)
      : decryptUnauthenticated(stream, request, cipher, key);
    return { ...reportOf(header), outcome: opened ? 'opened' : 'failed' };
  } catch (error) {
    if (!(error instanceof Asn1Error)) throw error;
    return { ...reportOf(null), reason: 'malformed' };
  } finally {
    stream.close();
  }
}

function refusalOf(
  { cipher, match, usesDiffieHellman }: EnvelopeHeader,
  weakCiphers: readonly WeakCipher[],
): Pick<OpenReport, 'outcome' | 'reason'> | null {
  if (match === null) {
    return usesDiffieHellman
      ? { outcome: 'failed', reason: 'unsupported-algorithm' }
      : { outcome: 'no-key', reason: null };
  }
  if (cipher === null || match.text === null) return { outcome: 'failed', reason: 'unsupported-algorithm' };
  const { weakCipher } = cipher;
  if (weakCipher === null || weakCiphers.includes(weakCipher)) return null;
  return { outcome: 'failed', reason: 'weak-cipher' };
}

function reportOf(header: EnvelopeHeader | null): OpenReport {
  const key = header?.match?.key ?? null;
  const publicKey = key?.certificate.publicKey ?? null;
  const strength = publicKey === null ? null : keyStrength(publicKey);
  const weak: string[] = [];
  if (header?.cipher?.strength === 'weak') weak.push(header.cipher.text);
  if (strength !== null && strength.strength !== 'fine') weak.push(strength.text);
  const algorithms = [
    header && (header.cipher?.text ?? unsupportedCipherName(header.cipherOid)),
    header?.usesDiffieHellman ? 'Diffie-Hellman' : header?.match?.text,
  ];
  return {
    outcome: 'failed',
    algorithms: algorithms.filter((text): text is string => typeof text === 'string'),
    weak,
    authenticated: header?.authenticated ?? false,
    contentType: header?.contentType ?? null,
    keyId: key?.keyId ?? null,
    reason: null,
    unknownMethod: unknownMethodOf(header),
  };
}

function unknownMethodOf(header: EnvelopeHeader | null): string | null {
  if (header?.usesDiffieHellman) return 'Diffie-Hellman';
  return header?.match && header.cipher === null ? unsupportedCipherName(header.cipherOid) : null;
}

/** [0] IMPLICIT OCTET STRING */
const ENCRYPTED_CONTENT = contextTag(0, false);

function decryptUnauthenticated(
  stream: BerStream,
  request: OpenRequest,
  cipher: UnauthenticatedCipher,
  key: Uint8Array,
): boolean {
  const decipher = cipher.decipher(key);
  return withUniformFailure(() => {
    for (const chunk of stream.octets(ENCRYPTED_CONTENT)) emitPlaintext(request, decipher.update(chunk));
    stream.leave();
    if (stream.peek === contextTag(1, true)) stream.element(SKIPPED_BYTES_MAX);
    for (let depth = 0; depth < 3; depth++) stream.leave();
    const last = finalOrNull(decipher);
    if (last === null) return false;
    emitPlaintext(request, last);
    return true;
  });
}

function emitPlaintext({ onContent }: OpenRequest, chunk: Uint8Array): void {
  if (chunk.length > 0) onContent(chunk);
}

/** Once the key is in use, a malformed structure must look like any other decryption failure. */
const withUniformFailure = (open: () => boolean): boolean => readOrNull(open) ?? false;

function finalOrNull(decipher: { final(): Uint8Array }): Uint8Array | null {
  try {
    return decipher.final();
  } catch {
    return null; // OpenSSL throws for bad padding or a bad tag, the only possible errors here.
  }
}

interface AuthTrailer {
  readonly additionalData: Uint8Array | null;
  readonly tag: Uint8Array;
}

/**
 * The first pass decrypts, buffers small content, and reads the tag and attributes that follow it. GCM needs the
 * attributes first as additional data, so they force a second pass. Content too large to buffer is decrypted once more
 * after verification.
 */
function decryptAuthenticated(
  stream: BerStream,
  request: OpenRequest,
  cipher: AuthenticatedCipher,
  key: Uint8Array,
): boolean {
  return withUniformFailure(() => {
    let pass = decryptAndAuthenticate(stream, cipher, key, null);
    const { additionalData } = pass.tagged;
    if (additionalData !== null)
      pass = rereadContent(request, (next) => decryptAndAuthenticate(next, cipher, key, additionalData));
    if (!pass.isAuthentic) return false;
    if (pass.held !== null) {
      for (const chunk of pass.held) emitPlaintext(request, chunk);
      return true;
    }
    const onChunk = (chunk: Uint8Array) => emitPlaintext(request, chunk);
    const last = rereadContent(request, (next) =>
      decryptAndAuthenticate(next, cipher, key, additionalData, onChunk),
    );
    if (!last.isAuthentic) throw new Error('the message changed while it was read');
    return true;
  });
}

function rereadContent<T>(request: OpenRequest, read: (stream: BerStream) => T): T {
  const stream = new BerStream(request.cms());
  try {
    readEnvelopeHeader(stream, [], request.seen);
    return read(stream);
  } finally {
    stream.close();
  }
}

interface DecryptionPass {
  readonly isAuthentic: boolean;
  /** The plaintext, or null if it was too large to buffer or went to `onChunk`. */
  readonly held: readonly Uint8Array[] | null;
  readonly tagged: AuthTrailer;
}

function decryptAndAuthenticate(
  stream: BerStream,
  cipher: AuthenticatedCipher,
  key: Uint8Array,
  additionalData: Uint8Array | null,
  onChunk?: (chunk: Uint8Array) => void,
): DecryptionPass {
  const decipher = cipher.decipher(key, additionalData);
  let buffered: Uint8Array[] | null = onChunk === undefined ? [] : null;
  let bufferedBytes = 0;
  for (const chunk of stream.octets(ENCRYPTED_CONTENT)) {
    const open = decipher.update(chunk);
    onChunk?.(open);
    bufferedBytes += open.length;
    if (bufferedBytes > BUFFERED_BYTES_MAX) buffered = null;
    buffered?.push(open);
  }
  stream.leave();
  const tagged = readAuthTrailer(stream, cipher);
  decipher.setAuthTag(tagged.tag);
  return { isAuthentic: finalOrNull(decipher) !== null, held: buffered, tagged };
}

/** RFC 5083 §2.1: authAttrs [1], mac, unauthAttrs [2]; the attributes are authenticated as SET OF (§2.2). */
function readAuthTrailer(stream: BerStream, cipher: AuthenticatedCipher): AuthTrailer {
  let additionalData: Uint8Array | null = null;
  if (stream.peek === contextTag(1, true)) {
    additionalData = stream.element(SKIPPED_BYTES_MAX);
    additionalData[0] = TAG.set;
  }
  const tag = readBer(stream.element(ALGORITHM_BYTES_MAX), TAG.octetString).octets();
  if (tag.length !== cipher.tagBytes)
    throw new Asn1Error('malformed', 'authentication tag of another length');
  if (stream.peek === contextTag(2, true)) stream.element(SKIPPED_BYTES_MAX);
  for (let depth = 0; depth < 3; depth++) stream.leave();
  return { additionalData, tag };
}
