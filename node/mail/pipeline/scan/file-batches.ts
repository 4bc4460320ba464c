/** Packs files into messages of a form that every scanner parses in the same way: one multipart, with each file in base64. */

import { encodeBase64 } from '#domain/formats/mime/base64.ts';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { asBuffer, asciiBytes, concatChunks } from '#domain/formats/mime/text.ts';
import { createSealedScratch, type SealedScratch } from '#node/storage/spool/sealed-scratch.ts';

/** Below the size limits of scanners, even after encoding. A larger file travels alone. */
const BATCH_BYTES = 2 * 1024 * 1024;
const HEADER = asciiBytes(
  'Return-Path: <>\r\nMIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=file\r\n\r\n',
);
const END = asciiBytes('--file--\r\n');
const DELIMITER = '--file\r\n';

/** Divides the files of a batch between two batches. Returns none if it has only one file, or is not a batch. */
export function splitBatch(batch: Octets): Octets[] {
  if (batch.sizeBytes > 2 * BATCH_BYTES) return [];
  const bytes = asBuffer(concatChunks(batch.chunks(0, batch.sizeBytes)));
  if (!bytes.subarray(0, HEADER.length).equals(HEADER)) return [];
  const files = bytes
    .toString('latin1', HEADER.length, bytes.length - END.length)
    .split(DELIMITER)
    .slice(1);
  if (files.length < 2) return [];
  const middle = Math.floor(files.length / 2);
  return [files.slice(0, middle), files.slice(middle)].map((half) =>
    toOctets(concatChunks([HEADER, asciiBytes(DELIMITER + half.join(DELIMITER)), END])),
  );
}

export class FileBatches {
  readonly #scratchFolder: string;
  readonly #batches: SealedScratch[] = [];
  /** The room in the current batch. Starts negative, so that the first file opens a batch. */
  #bytesLeft = -1;

  constructor(scratchFolder: string) {
    this.#scratchFolder = scratchFolder;
  }

  /** `sizeBytes` may be an estimate. HTML keeps its type, on which checks for phishing depend. */
  add(chunks: Iterable<Uint8Array>, sizeBytes: number, isHtml: boolean): void {
    if (sizeBytes === 0) return;
    const header = asciiBytes(
      `${DELIMITER}Content-Type: ${isHtml ? 'text/html' : 'application/octet-stream'}\r\n` +
        'Content-Disposition: attachment; filename=file\r\nContent-Transfer-Encoding: base64\r\n\r\n',
    );
    if (sizeBytes > this.#bytesLeft) {
      this.#batches.push(createSealedScratch(this.#scratchFolder));
      this.#batches.at(-1)!.write(HEADER);
      this.#bytesLeft = BATCH_BYTES;
    }
    this.#bytesLeft -= header.length + sizeBytes;
    const batch = this.#batches.at(-1)!;
    batch.write(header);
    for (const piece of encodeBase64(chunks)) batch.write(piece);
  }

  /** Nothing may be added afterwards. */
  messages(): Octets[] {
    return this.#batches.map((batch) => {
      batch.write(END);
      return batch.octets();
    });
  }
}
