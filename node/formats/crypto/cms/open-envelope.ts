/**
 * Opens EnvelopedData and AuthEnvelopedData as a stream (RFC 5652 §6, RFC 5083) with keys that are elsewhere.
 *
 * Once a content key is in use, every failure is the same: `failed`, no reason, after the last octet.
 * GCM: nothing is released before the tag is right. CBC has no tag: `authenticated` is false, pieces are released as
 * they come, and the caller discards what its sink got unless the outcome is `opened`.
 */

import type { WeakCipher } from '#domain/policy/rule-book.ts';
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { contextTag, TAG } from '#node/formats/crypto/asn1/tags.ts';
import { BerStream } from './ber-stream.ts';
import {
  type AuthenticatedCipher,
  type PlainCipher,
  type ReadCipher,
  unreadCipherName,
} from './content-cipher.ts';
import { ALGORITHM_BYTES_MAX, type Head, readHead, SKIPPED_BYTES_MAX } from './envelope-head.ts';
import { keyStrength } from './key-strength.ts';
import type { DecryptionKey, RecipientMatch, UnwrapPort } from './recipient-match.ts';
import type { SeenRecipients } from './seen-recipients.ts';

/** Decrypted content that waits in memory for its tag; more is decrypted twice. */
const HELD_BYTES_MAX = 1024 * 1024;

export interface OpenRequest {
  /** Walked once; for large authenticated content again. */
  readonly cms: () => Iterable<Uint8Array>;
  /** Of the one envelope recipient; the first recipient in the message that is one of them is taken. */
  readonly keys: readonly DecryptionKey[];
  /** Where the message is opened for several recipients: the same for all of them, empty at first. */
  readonly seen?: SeenRecipients;
  readonly port: UnwrapPort;
  readonly onContent: (piece: Uint8Array) => void;
  /** The weak ciphers that are read, too. */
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
  /** Of `failed`, when it was seen without any key. */
  readonly reason: 'malformed' | 'unsupported-algorithm' | 'weak-cipher' | null;
  /** Of `unsupported-algorithm`: its name, where it has one. */
  readonly unknownMethod: string | null;
}

/** Errors: rejects as the port does (`unavailable`, `no-such-key`), and as source and sink do; never for the message. */
export async function openEnvelope(request: OpenRequest): Promise<OpenReport> {
  const stream = new BerStream(request.cms());
  try {
    const head = readHead(stream, request.keys, request.seen);
    const refusal = refusalOf(head, request.weakCiphers);
    if (refusal !== null) return { ...reportOf(head), ...refusal };
    const { cipher, match } = head as { cipher: ReadCipher; match: RecipientMatch };
    const key = await match.contentKey(request.port, cipher.keyBytes);
    const opened = cipher.authenticated
      ? openAuthenticated(stream, request, cipher, key)
      : openPlain(stream, request, cipher, key);
    return { ...reportOf(head), outcome: opened ? 'opened' : 'failed' };
  } catch (error) {
    if (!(error instanceof Asn1Error)) throw error;
    return { ...reportOf(null), reason: 'malformed' };
  } finally {
    stream.close();
  }
}

function refusalOf(
  { cipher, match, usesDiffieHellman }: Head,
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

function reportOf(head: Head | null): OpenReport {
  const key = head?.match?.key ?? null;
  const publicKey = key?.certificate.publicKey ?? null;
  const keyNamed = publicKey === null ? null : keyStrength(publicKey);
  const weak: string[] = [];
  if (head?.cipher?.strength === 'weak') weak.push(head.cipher.text);
  if (keyNamed !== null && keyNamed.strength !== 'fine') weak.push(keyNamed.text);
  const named = [
    head && (head.cipher?.text ?? unreadCipherName(head.cipherOid)),
    head?.usesDiffieHellman ? 'Diffie-Hellman' : head?.match?.text,
  ];
  return {
    outcome: 'failed',
    algorithms: named.filter((text): text is string => typeof text === 'string'),
    weak,
    authenticated: head?.authenticated ?? false,
    contentType: head?.contentType ?? null,
    keyId: key?.keyId ?? null,
    reason: null,
    unknownMethod: unknownMethodOf(head),
  };
}

function unknownMethodOf(head: Head | null): string | null {
  if (head?.usesDiffieHellman) return 'Diffie-Hellman';
  return head?.match && head.cipher === null ? unreadCipherName(head.cipherOid) : null;
}

/** [0] IMPLICIT OCTET STRING */
const ENCRYPTED_CONTENT = contextTag(0, false);

function openPlain(stream: BerStream, request: OpenRequest, cipher: PlainCipher, key: Uint8Array): boolean {
  const decipher = cipher.decipher(key);
  return sameOutcome(() => {
    for (const piece of stream.octets(ENCRYPTED_CONTENT)) release(request, decipher.update(piece));
    stream.leave();
    if (stream.peek === contextTag(1, true)) stream.element(SKIPPED_BYTES_MAX);
    for (let depth = 0; depth < 3; depth++) stream.leave();
    const last = finalOrNull(decipher);
    if (last === null) return false;
    release(request, last);
    return true;
  });
}

function release({ onContent }: OpenRequest, piece: Uint8Array): void {
  if (piece.length > 0) onContent(piece);
}

/** After the key is in use, broken structure is a failed decryption like any other. */
function sameOutcome(open: () => boolean): boolean {
  try {
    return open();
  } catch (error) {
    if (error instanceof Asn1Error) return false;
    throw error;
  }
}

function finalOrNull(decipher: { final(): Uint8Array }): Uint8Array | null {
  try {
    return decipher.final();
  } catch {
    return null; // OpenSSL throws for padding and tags that are wrong, and nothing else can be wrong here.
  }
}

interface Tagged {
  readonly additionalData: Uint8Array | null;
  readonly tag: Uint8Array;
}

/**
 * First pass: decrypt, hold what is small, learn the tag and the attributes behind the content. Attributes are
 * additional data, which GCM wants first: then again. What was not held is decrypted again, known to be right.
 */
function openAuthenticated(
  stream: BerStream,
  request: OpenRequest,
  cipher: AuthenticatedCipher,
  key: Uint8Array,
): boolean {
  return sameOutcome(() => {
    let pass = decryptTagged(stream, cipher, key, null);
    const { additionalData } = pass.tagged;
    if (additionalData !== null)
      pass = again(request, (next) => decryptTagged(next, cipher, key, additionalData));
    if (!pass.isRight) return false;
    if (pass.held !== null) {
      for (const piece of pass.held) release(request, piece);
      return true;
    }
    const onPiece = (piece: Uint8Array) => release(request, piece);
    const last = again(request, (next) => decryptTagged(next, cipher, key, additionalData, onPiece));
    if (!last.isRight) throw new Error('the message changed while it was read');
    return true;
  });
}

function again<T>(request: OpenRequest, read: (stream: BerStream) => T): T {
  const stream = new BerStream(request.cms());
  try {
    readHead(stream, [], request.seen);
    return read(stream);
  } finally {
    stream.close();
  }
}

interface Pass {
  readonly isRight: boolean;
  /** The content; null when it was too much to hold, or went to `onPiece`. */
  readonly held: readonly Uint8Array[] | null;
  readonly tagged: Tagged;
}

function decryptTagged(
  stream: BerStream,
  cipher: AuthenticatedCipher,
  key: Uint8Array,
  additionalData: Uint8Array | null,
  onPiece?: (piece: Uint8Array) => void,
): Pass {
  const decipher = cipher.decipher(key, additionalData);
  let held: Uint8Array[] | null = onPiece === undefined ? [] : null;
  let heldBytes = 0;
  for (const piece of stream.octets(ENCRYPTED_CONTENT)) {
    const open = decipher.update(piece);
    onPiece?.(open);
    heldBytes += open.length;
    if (heldBytes > HELD_BYTES_MAX) held = null;
    held?.push(open);
  }
  stream.leave();
  const tagged = readTagged(stream, cipher);
  decipher.setAuthTag(tagged.tag);
  return { isRight: finalOrNull(decipher) !== null, held, tagged };
}

/** RFC 5083 §2.1: authAttrs [1], mac, unauthAttrs [2]; the attributes are authenticated as SET OF (§2.2). */
function readTagged(stream: BerStream, cipher: AuthenticatedCipher): Tagged {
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
