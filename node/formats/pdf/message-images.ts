/** Resolves the images that a text references, by Content-ID or `data:` URL. Nothing is ever fetched. */
import { Buffer } from 'node:buffer';
import { getFileName } from '#domain/formats/mime/attachment.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { isolateBidi } from '#domain/kernel/text/bidi.ts';
import { findPartByCid } from '#domain/partners/pdf/message-content.ts';
import type { PdfLabels } from '#domain/partners/pdf/standard-texts.ts';
import type { PdfImage } from './image/image.ts';
import { readImage } from './image/read-image.ts';

/** Enough for a phone photo. Larger images are only attached. */
const PICTURE_BYTES_MAX = 12_000_000;
/** All images are in memory at once. */
export const TOTAL_PICTURE_BYTES_MAX = 40_000_000;
/** Signatures repeat their images, and a gallery has a few dozen. */
export const PICTURES_MAX = 300;
const DATA_URL = /^data:image\/[\w.+-]+;base64,/i;

export class MessageImages {
  /** The parts that appear on a page. */
  readonly shown = new Set<MimeEntity>();
  readonly #octets: Octets;
  readonly #images = new Map<MimeEntity | string, PdfImage | null>();
  #sizeBytes = 0;

  constructor(octets: Octets) {
    this.#octets = octets;
  }

  /** Returns null if the image is missing, unsupported, damaged or too large. `byId` holds the parts that `source` may refer to. */
  find(source: string, byId: ReadonlyMap<string, MimeEntity>): PdfImage | null {
    const text = source.trim();
    if (DATA_URL.test(text))
      return this.#loadCached(text, () => Buffer.from(text.slice(text.indexOf(',') + 1), 'base64'));
    const entity = findPartByCid(text, byId);
    return entity === undefined ? null : this.loadPart(entity);
  }

  loadPart(entity: MimeEntity): PdfImage | null {
    const image = this.#loadCached(entity, () => readImageBytes(this.#octets, entity));
    if (image !== null) this.shown.add(entity);
    return image;
  }

  #loadCached(key: MimeEntity | string, read: () => Buffer | null): PdfImage | null {
    const cached = this.#images.get(key);
    if (cached !== undefined) return cached;
    if (this.#images.size >= PICTURES_MAX) return null;
    const octets = read();
    const remaining = TOTAL_PICTURE_BYTES_MAX - this.#sizeBytes;
    const image = octets === null || octets.length > remaining ? null : readImage(octets);
    if (image !== null) this.#sizeBytes += image.octets.length + (image.mask?.length ?? 0);
    this.#images.set(key, image);
    return image;
  }
}

/**
 * The text in place of an image that is not shown. `part` is set if the image is in the message, and therefore attached.
 * Any other image without alternative text is a tracking pixel or decoration.
 */
export function imagePlaceholder(part: MimeEntity | undefined, alt: string, labels: PdfLabels): string {
  const text = alt.replace(/\s+/g, ' ').trim();
  if (part) return `[${isolateBidi(text || getFileName(part) || labels.picture)}: ${labels.pictureAttached}]`;
  return text && `[${isolateBidi(text)}: ${labels.pictureNotShown}]`;
}

/** Returns null if the image is too large to show. */
export function readImageBytes(octets: Octets, entity: MimeEntity): Buffer | null {
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  for (const chunk of decodedBody(octets, entity)) {
    sizeBytes += chunk.length;
    if (sizeBytes > PICTURE_BYTES_MAX) return null;
    chunks.push(Uint8Array.from(chunk)); // The source may reuse the chunk.
  }
  return Buffer.concat(chunks);
}
