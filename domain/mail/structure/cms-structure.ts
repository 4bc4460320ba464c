/** The outer structure of a CMS message (RFC 5652), as far as rules need it. Nothing is verified or decrypted. */
import { Buffer } from 'node:buffer';
import { ByteReader, expectContent, tryParse } from './byte-reader.ts';

const TAG = { integer: 0x02, octets: 0x04, oid: 0x06, sequence: 0x30, set: 0x31, context0: 0xa0 } as const;
const CONSTRUCTED = 0x20;
/** Added to the number of length bytes that follow. With none, the length is indefinite. */
const LONG_FORM = 0x80;
const LENGTH_BYTES_MAX = 6;
// The object identifiers of the content types, DER-encoded and in hex.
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
export function isEnvelopedCms(chunks: Iterable<Uint8Array>): boolean {
  const read = (): true => {
    const reader = new ByteReader(chunks);
    const enclosing = enterContent(reader, [ENVELOPED_DATA, AUTH_ENVELOPED_DATA]);
    if (reader.peek() === TAG.context0) skipElement(reader, readElementHeader(reader)); // OriginatorInfo
    const recipients = readElementHeader(reader, TAG.set);
    expectContent(hasMore(reader, recipients));
    skipElement(reader, recipients);
    const encrypted = readElementHeader(reader, TAG.sequence);
    readOid(reader);
    skipElement(reader, readElementHeader(reader, TAG.sequence)); // The cipher
    expectContent(hasMore(reader, encrypted));
    const ciphertext = readElementHeader(reader);
    expectContent((ciphertext.tag | CONSTRUCTED) === TAG.context0);
    for (const element of [ciphertext, encrypted, ...enclosing]) skipElement(reader, element);
    reader.expectEnd();
    return true;
  };
  return tryParse(read) ?? false;
}

/** The content of one complete SignedData, in memory; null for anything else, including a detached signature. */
export function extractSignedCmsContent(chunks: Iterable<Uint8Array>): Uint8Array | null {
  return tryParse(() => {
    const reader = new ByteReader(chunks);
    const enclosing = enterContent(reader, [SIGNED_DATA]);
    skipElement(reader, readElementHeader(reader, TAG.set)); // Digest algorithms
    const encapsulated = readElementHeader(reader, TAG.sequence);
    readOid(reader);
    expectContent(hasMore(reader, encapsulated));
    const explicit = readElementHeader(reader, TAG.context0);
    const content = readElementHeader(reader);
    expectContent((content.tag & ~CONSTRUCTED) === TAG.octets);
    let bytes = Buffer.alloc(0);
    let sizeBytes = 0;
    skipElement(reader, content, (chunk) => {
      if (sizeBytes + chunk.length > bytes.length)
        bytes = Buffer.concat([bytes], 2 * sizeBytes + chunk.length);
      bytes.set(chunk, sizeBytes);
      sizeBytes += chunk.length;
    });
    for (const element of [explicit, encapsulated, ...enclosing]) skipElement(reader, element);
    reader.expectEnd();
    return bytes.subarray(0, sizeBytes);
  });
}

/** Reads a ContentInfo of one of `types` up to the end of the version number. Returns the open elements, innermost first. */
function enterContent(reader: ByteReader, types: readonly string[]): Element[] {
  const info = readElementHeader(reader, TAG.sequence);
  expectContent(types.includes(readOid(reader)));
  const explicit = readElementHeader(reader, TAG.context0);
  const content = readElementHeader(reader, TAG.sequence);
  skipElement(reader, readElementHeader(reader, TAG.integer));
  return [content, explicit, info];
}

function readElementHeader(reader: ByteReader, expectedTag?: number): Element {
  const tag = reader.readByte();
  expectContent(expectedTag === undefined || tag === expectedTag);
  const first = reader.readByte();
  if (first === LONG_FORM) {
    expectContent((tag & CONSTRUCTED) !== 0);
    return { tag, end: null };
  }
  expectContent(first <= LONG_FORM + LENGTH_BYTES_MAX);
  const length = first < LONG_FORM ? first : reader.readInteger(first - LONG_FORM);
  return { tag, end: reader.position + length };
}

const hasMore = (reader: ByteReader, { end }: Element): boolean =>
  end === null ? reader.peek() !== 0 : reader.position < end;

/** Reads to the end of an element; `onChunk` receives the content of the primitive elements in it. */
function skipElement(
  reader: ByteReader,
  element: Element,
  onChunk?: (chunk: Uint8Array) => void,
  depth = 0,
): void {
  expectContent(depth < DEPTH_MAX);
  const { tag, end } = element;
  if (end !== null && (tag & CONSTRUCTED) === 0) reader.skip(end - reader.position, onChunk);
  while (hasMore(reader, element)) skipElement(reader, readElementHeader(reader), onChunk, depth + 1);
  expectContent(end === null ? reader.readInteger(2) === 0 : reader.position === end);
}

function readOid(reader: ByteReader): string {
  const length = (readElementHeader(reader, TAG.oid).end ?? 0) - reader.position;
  expectContent(length <= OID_BYTES_MAX);
  return Buffer.from(Array.from({ length }, () => reader.readByte())).toString('hex');
}
