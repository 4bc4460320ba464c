/** A queued message opened for delivery. Small ones are held in memory; large ones are streamed from the sealed file. */
import { isAscii } from 'node:buffer';
import { Readable } from 'node:stream';
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { parseHeader } from '#domain/formats/mime/header.ts';
import { normaliseField } from '#domain/formats/mime/normalise-field.ts';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { type SevenBitForm, toSevenBitForm } from '#domain/formats/mime/seven-bit-form.ts';
import { asBuffer } from '#domain/formats/mime/text.ts';
import type { ContentInfo, Transmission } from '#node/mail/smtp-client/transmission.ts';
import { type QueueHeader, withSenderEnvelope } from '#node/storage/queue/queue-header.ts';
import { type OpenedFile, openSealedFile } from '#node/storage/spool/sealed-file.ts';
import type { OpenBox } from './queue-key.ts';

const SMALL_BYTES_MAX = 256 * 1024; // A few chunks of the sealed file. Above this, streaming is cheaper.
const HEADER_SCAN_BYTES_MAX = 1024 * 1024; // The pipeline rejects longer headers.
const USUAL_HEADER_BYTES_MAX = 32 * 1024;
const SCAN_BYTES_PER_TURN = 1024 * 1024;
const HEADER_END = '\r\n\r\n';
const LINE_END_BYTES = 2;

type ContentForm = Pick<Transmission, 'asciiHeader' | 'sevenBit'>;
const UNCHANGED: ContentForm = { asciiHeader: false, sevenBit: false };

export interface QueuedMessage {
  readonly header: QueueHeader;
  readonly contentInfo: ContentInfo;
  /** Determines `contentInfo.hasEightBit` in advance, while other deliveries continue. Never rejects. */
  scan(): Promise<void>;
  /** The bytes held in memory. */
  readonly memoryBytes: number;
  /** The header without the empty line, up to HEADER_SCAN_BYTES_MAX. */
  headerBytes(): Uint8Array;
  /** The content for one transmission. May be called repeatedly. */
  content(form?: ContentForm): Buffer | Readable;
  /** The exact size of `content` in that form. With BDAT, any excess would be read as commands. */
  contentSize(form: ContentForm): number;
  /** Content obtained earlier is unusable afterwards. With `freeChunks`, no write of it may be pending. */
  close: OpenedFile<QueueHeader>['close'];
}

/** Rejects with `SealedFileError` if the file is damaged, or with a system error if it cannot be read. */
export async function openQueuedMessage(path: string, openBox: OpenBox): Promise<QueuedMessage> {
  const file = await openSealedFile<QueueHeader>(path, openBox);
  const { octets } = file;
  if (octets.sizeBytes > SMALL_BYTES_MAX)
    return { ...toStreamedMessage(file.header, octets), close: file.close };
  try {
    const chunks = [...octets.chunks()];
    const bytes = chunks.length > 1 ? Buffer.concat(chunks) : asBuffer(chunks[0] ?? new Uint8Array(0));
    const inMemory = toOctets(bytes);
    const message = toStreamedMessage(file.header, inMemory);
    return {
      ...message,
      memoryBytes: bytes.length,
      content: (form = UNCHANGED) =>
        form.asciiHeader || form.sevenBit
          ? Buffer.concat([...contentPieces(form, inMemory, message.contentInfo)])
          : bytes,
      close: () => {},
    };
  } finally {
    file.close();
  }
}

function toStreamedMessage(header: QueueHeader, octets: Octets): Omit<QueuedMessage, 'close'> {
  const { contentInfo, scan } = createContentInfo(octets);
  return {
    header: withSenderEnvelope(header),
    contentInfo,
    scan,
    memoryBytes: 0,
    headerBytes: () => readHeaderBytes(octets),
    content: (form = UNCHANGED) => Readable.from(contentPieces(form, octets, contentInfo)),
    contentSize: (form) => contentSize(form, octets, contentInfo),
  };
}

function createContentInfo(octets: Octets): Pick<QueuedMessage, 'contentInfo' | 'scan'> {
  let eightBit: boolean | null = null;
  let scannedBytes = 0;
  let sevenBit: SevenBitForm | null | undefined;

  /** A read error leaves `scannedBytes` unchanged, so `hasEightBit` reads that range again. */
  function scanNext(bytes: number): void {
    const end = Math.min(octets.sizeBytes, scannedBytes + bytes);
    if (hasEightBit(octets.chunks(scannedBytes, end))) eightBit = true;
    else if (end === octets.sizeBytes) eightBit = false;
    scannedBytes = end;
  }

  async function scanInSteps(): Promise<void> {
    while (eightBit === null && octets.sizeBytes - scannedBytes > SCAN_BYTES_PER_TURN) {
      scanNext(SCAN_BYTES_PER_TURN);
      await yieldToEventLoop();
    }
  }

  const contentInfo: ContentInfo = {
    sizeBytes: octets.sizeBytes,
    hasEightBit() {
      if (eightBit === null) scanNext(octets.sizeBytes);
      return eightBit === true;
    },
    hasEightBitHeader: () => !isAscii(readHeaderBytes(octets)),
    needsUtf8Header: () => !isAscii(toAsciiHeader(readHeaderBytes(octets))),
    toSevenBit() {
      if (sevenBit === undefined) sevenBit = toSevenBitForm(octets);
      return sevenBit;
    },
  };
  return { contentInfo, scan: () => scanInSteps().catch(() => {}) };
}

/** Encodes the header as ASCII where possible. One that exceeds the limits is left unchanged. */
function toAsciiHeader(header: Buffer): Uint8Array {
  const parsed = parseHeader(header, 0);
  if (parsed === null || parsed.malformed.length > 0) return header;
  return Buffer.concat(parsed.fields.map((field) => normaliseField(field)));
}

function contentPieces(
  { asciiHeader, sevenBit }: ContentForm,
  octets: Octets,
  contentInfo: ContentInfo,
): Iterable<Uint8Array> {
  const encoded = sevenBit ? contentInfo.toSevenBit()?.chunks() : undefined;
  if (encoded) return encoded;
  return asciiHeader ? withAsciiHeader(octets) : octets.chunks();
}

function contentSize(
  { asciiHeader, sevenBit }: ContentForm,
  octets: Octets,
  contentInfo: ContentInfo,
): number {
  const encoded = sevenBit ? contentInfo.toSevenBit() : null;
  if (encoded) return encoded.findings.sizeBytes;
  if (!asciiHeader) return octets.sizeBytes;
  const header = readHeaderBytes(octets);
  return octets.sizeBytes - header.length + toAsciiHeader(header).length;
}

function* withAsciiHeader(octets: Octets): Generator<Uint8Array> {
  const header = readHeaderBytes(octets);
  yield toAsciiHeader(header);
  yield* octets.chunks(header.length, octets.sizeBytes);
}

function readHeaderBytes(octets: Octets): Buffer {
  const readStart = (bytes: number): Buffer => asBuffer(octets.slice(0, Math.min(octets.sizeBytes, bytes)));
  const usual = readStart(USUAL_HEADER_BYTES_MAX);
  const start = usual.includes(HEADER_END) ? usual : readStart(HEADER_SCAN_BYTES_MAX);
  const end = start.indexOf(HEADER_END);
  return Buffer.from(end < 0 ? start : start.subarray(0, end + LINE_END_BYTES)); // Outlives the file's chunks.
}

function hasEightBit(chunks: Iterable<Uint8Array>): boolean {
  for (const piece of chunks) if (!isAscii(piece)) return true;
  return false;
}
