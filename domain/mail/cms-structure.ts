/** The outer structure of a CMS message (RFC 5652), as far as rules need it. Nothing is verified or decrypted. */
import { Buffer } from 'node:buffer';
import { ByteReader, expectContent, unlessUnexpected } from './byte-reader.ts';

const TAG = { integer: 0x02, octets: 0x04, oid: 0x06, sequence: 0x30, set: 0x31, first: 0xa0 } as const;
const CONSTRUCTED = 0x20;
const SIGNED_DATA = '2a864886f70d010702';
const ENVELOPED_DATA = '2a864886f70d010703';
const AUTH_ENVELOPED_DATA = '2a864886f70d0109100117';
const DEPTH_MAX = 30;
const OID_BYTES_MAX = 64;

interface Element {
  readonly tag: number;
  /** The position where its content ends; null for the indefinite length (X.690 §8.1.3.6). */
  readonly end: number | null;
}

/** True if the bytes are one complete EnvelopedData or AuthEnvelopedData with a recipient and a ciphertext, and nothing else. */
export function isEnvelopedCms(pieces: Iterable<Uint8Array>): boolean {
  const read = (): true => {
    const reader = new ByteReader(pieces);
    const enclosing = enterContent(reader, [ENVELOPED_DATA, AUTH_ENVELOPED_DATA]);
    if (reader.peek() === TAG.first) finish(reader, enter(reader)); // OriginatorInfo
    const recipients = enter(reader, TAG.set);
    expectContent(hasMore(reader, recipients));
    finish(reader, recipients);
    const encrypted = enter(reader, TAG.sequence);
    readOid(reader);
    finish(reader, enter(reader, TAG.sequence)); // The cipher
    expectContent(hasMore(reader, encrypted));
    const ciphertext = enter(reader);
    expectContent((ciphertext.tag | CONSTRUCTED) === TAG.first);
    for (const element of [ciphertext, encrypted, ...enclosing]) finish(reader, element);
    reader.expectEnd();
    return true;
  };
  return unlessUnexpected(read) ?? false;
}

/** The content of one complete SignedData, in memory; null for anything else, including a detached signature. */
export function signedCmsContent(pieces: Iterable<Uint8Array>): Uint8Array | null {
  return unlessUnexpected(() => {
    const reader = new ByteReader(pieces);
    const enclosing = enterContent(reader, [SIGNED_DATA]);
    finish(reader, enter(reader, TAG.set)); // Digest algorithms
    const encapsulated = enter(reader, TAG.sequence);
    readOid(reader);
    expectContent(hasMore(reader, encapsulated));
    const explicit = enter(reader, TAG.first);
    const content = enter(reader);
    expectContent((content.tag & ~CONSTRUCTED) === TAG.octets);
    let bytes = Buffer.alloc(0);
    let sizeBytes = 0;
    finish(reader, content, (piece) => {
      if (sizeBytes + piece.length > bytes.length)
        bytes = Buffer.concat([bytes], 2 * sizeBytes + piece.length);
      bytes.set(piece, sizeBytes);
      sizeBytes += piece.length;
    });
    for (const element of [explicit, encapsulated, ...enclosing]) finish(reader, element);
    reader.expectEnd();
    return bytes.subarray(0, sizeBytes);
  });
}

/** Reads a ContentInfo of one of `types` up to the end of the version number. Returns the open elements, innermost first. */
function enterContent(reader: ByteReader, types: readonly string[]): Element[] {
  const info = enter(reader, TAG.sequence);
  expectContent(types.includes(readOid(reader)));
  const explicit = enter(reader, TAG.first);
  const content = enter(reader, TAG.sequence);
  finish(reader, enter(reader, TAG.integer));
  return [content, explicit, info];
}

function enter(reader: ByteReader, expectedTag?: number): Element {
  const tag = reader.byte();
  expectContent(tag === (expectedTag ?? tag));
  const first = reader.byte();
  if (first === 0x80) {
    expectContent((tag & CONSTRUCTED) !== 0);
    return { tag, end: null };
  }
  expectContent(first <= 0x86);
  const length = first < 0x80 ? first : reader.integer(first - 0x80);
  return { tag, end: reader.position + length };
}

const hasMore = (reader: ByteReader, { end }: Element): boolean =>
  end === null ? reader.peek() !== 0 : reader.position < end;

/** Reads to the end of an element; `onPiece` receives the content of the primitive elements in it. */
function finish(
  reader: ByteReader,
  element: Element,
  onPiece?: (piece: Uint8Array) => void,
  depth = 0,
): void {
  expectContent(depth < DEPTH_MAX);
  const { tag, end } = element;
  if (end !== null && (tag & CONSTRUCTED) === 0) reader.skip(end - reader.position, onPiece);
  while (hasMore(reader, element)) finish(reader, enter(reader), onPiece, depth + 1);
  expectContent(end === null ? reader.integer(2) === 0 : reader.position === end);
}

function readOid(reader: ByteReader): string {
  const length = (enter(reader, TAG.oid).end ?? 0) - reader.position;
  expectContent(length <= OID_BYTES_MAX);
  return Buffer.from(Array.from({ length }, () => reader.byte())).toString('hex');
}
