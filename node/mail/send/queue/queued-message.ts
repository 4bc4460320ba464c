/**
 * A mail of the queue, opened for delivery: small ones wholly in memory, large ones read from the sealed file piece
 * by piece, so that memory stays flat.
 */
import { isAscii } from 'node:buffer';
import { Readable } from 'node:stream';
import { parseHeader } from '#domain/formats/mime/header.ts';
import { type Octets, octetsOf } from '#domain/formats/mime/octets.ts';
import { type SevenBitForm, sevenBitForm } from '#domain/formats/mime/seven-bit-form.ts';
import { normaliseField } from '#domain/formats/mime/tidy-field.ts';
import type { ContentFacts, Transmission } from '#node/mail/smtp-client/transmission.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import { openSealedFile } from '#node/storage/spool/sealed-file.ts';
import type { OpenBox } from './queue-key.ts';

const SMALL_BYTES_MAX = 256 * 1024; // Some chunks of the sealed file; above it a stream costs less than the memory.
const HEADER_SCAN_BYTES_MAX = 1024 * 1024; // The mail line refuses longer header sections.
const HEADER_END = '\r\n\r\n';
const LINE_END_BYTES = 2;

type ContentForm = Pick<Transmission, 'asciiHeader' | 'sevenBit'>;
const UNCHANGED: ContentForm = { asciiHeader: false, sevenBit: false };

export interface QueuedMessage {
  readonly header: QueueHeader;
  readonly facts: ContentFacts;
  /** Octets held in memory. */
  readonly heldBytes: number;
  /** The header section without its empty line; at most HEADER_SCAN_BYTES_MAX of it. */
  headerBytes(): Uint8Array;
  /** For one transmission; may be asked for again. */
  content(form?: ContentForm): Buffer | Readable;
  /** Octets of `content` in that form. By BDAT what is beyond them would be read as commands. */
  sizeIn(form: ContentForm): number;
  /** Its contents are unusable afterwards. */
  close(): void;
}

/** Rejects with `SealedFileError` when the mail is damaged, with a system error when the file cannot be read. */
export async function openQueuedMessage(path: string, openBox: OpenBox): Promise<QueuedMessage> {
  const file = await openSealedFile<QueueHeader>(path, openBox);
  const { octets } = file;
  if (octets.sizeBytes > SMALL_BYTES_MAX) {
    const facts = factsOf(octets);
    return {
      header: file.header,
      facts,
      heldBytes: 0,
      headerBytes: () => headerBytesOf(octets),
      content: (form = UNCHANGED) => Readable.from(piecesIn(form, octets, facts), { objectMode: false }),
      sizeIn: (form) => sizeIn(form, octets, facts),
      close: file.close,
    };
  }
  try {
    const pieces = [...octets.chunks()];
    const first = pieces[0] ?? new Uint8Array(0);
    const bytes =
      pieces.length > 1 ? Buffer.concat(pieces) : Buffer.from(first.buffer, first.byteOffset, first.length);
    const whole = octetsOf(bytes);
    const facts = factsOf(whole);
    return {
      header: file.header,
      facts,
      heldBytes: bytes.length,
      headerBytes: () => headerBytesOf(whole),
      content: (form = UNCHANGED) =>
        form.asciiHeader || form.sevenBit ? Buffer.concat([...piecesIn(form, whole, facts)]) : bytes,
      sizeIn: (form) => sizeIn(form, whole, facts),
      close: () => {},
    };
  } finally {
    file.close();
  }
}

function factsOf(octets: Octets): ContentFacts {
  let eightBit: boolean | null = null;
  let sevenBit: SevenBitForm | null | undefined;
  return {
    sizeBytes: octets.sizeBytes,
    eightBit() {
      eightBit ??= hasEightBit(octets.chunks());
      return eightBit;
    },
    eightBitHeader: () => !isAscii(headerBytesOf(octets)),
    needsUtf8Header: () => !isAscii(asciiHeaderOf(headerBytesOf(octets))),
    sevenBitForm() {
      if (sevenBit === undefined) sevenBit = sevenBitForm(octets);
      return sevenBit;
    },
  };
}

/** As ASCII as it can be: a header beyond the limits stays as it is. */
function asciiHeaderOf(header: Buffer): Uint8Array {
  const parsed = parseHeader(header, 0);
  if (parsed === null || parsed.malformed.length > 0) return header;
  return Buffer.concat(parsed.fields.map((field) => normaliseField(field)));
}

function piecesIn(
  { asciiHeader, sevenBit }: ContentForm,
  octets: Octets,
  facts: ContentFacts,
): Iterable<Uint8Array> {
  const encoded = sevenBit ? facts.sevenBitForm()?.pieces() : undefined;
  if (encoded) return encoded;
  return asciiHeader ? withAsciiHeader(octets) : octets.chunks();
}

function sizeIn({ asciiHeader, sevenBit }: ContentForm, octets: Octets, facts: ContentFacts): number {
  const encoded = sevenBit ? facts.sevenBitForm() : null;
  if (encoded) return encoded.findings.sizeBytes;
  if (!asciiHeader) return octets.sizeBytes;
  const header = headerBytesOf(octets);
  return octets.sizeBytes - header.length + asciiHeaderOf(header).length;
}

function* withAsciiHeader(octets: Octets): Generator<Uint8Array> {
  const header = headerBytesOf(octets);
  yield asciiHeaderOf(header);
  yield* octets.chunks(header.length, octets.sizeBytes);
}

function headerBytesOf(octets: Octets): Buffer {
  const start = Buffer.from(octets.slice(0, Math.min(octets.sizeBytes, HEADER_SCAN_BYTES_MAX)));
  const end = start.indexOf(HEADER_END);
  return end < 0 ? start : start.subarray(0, end + LINE_END_BYTES);
}

function hasEightBit(pieces: Iterable<Uint8Array>): boolean {
  for (const piece of pieces) if (!isAscii(piece)) return true;
  return false;
}
