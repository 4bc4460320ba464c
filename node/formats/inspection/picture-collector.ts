/** Collects the pictures of one document in the confined process. They are judged afterwards, so the process is soon free again. */
import { hash } from 'node:crypto';
import {
  PICTURE_PLACEMENTS,
  type PicturePlacement,
  type PictureSink,
} from '#node/formats/documents/reader-context.ts';
import { readDimensions } from '#node/formats/pictures/dimensions.ts';
import { isIcon } from '#node/formats/pictures/size-classes.ts';
import { DOCUMENT_PAGE_PICTURES_MAX, DOCUMENT_PICTURES_MAX, FILE_BYTES_MAX } from './limits.ts';
import type { FoundPicture } from './port.ts';

export class PictureCollector implements PictureSink {
  readonly hasOcr: boolean;
  readonly #byDigest = new Map<string, FoundPicture>();
  readonly #pageDigests = new Set<string>();
  #bytesLeft = FILE_BYTES_MAX;

  constructor({ hasOcr }: { readonly hasOcr: boolean }) {
    this.hasOcr = hasOcr;
  }

  wants(isPageSized: boolean): boolean {
    return !this.#isFull() && !(isPageSized && this.#pageDigests.size >= DOCUMENT_PAGE_PICTURES_MAX);
  }

  add(bytes: Buffer, placement: PicturePlacement): boolean {
    if (placement !== 'page' && isIcon(readDimensions(bytes))) return true;
    const digest = hash('sha256', bytes);
    const earlier = this.#byDigest.get(digest);
    if (earlier === undefined) {
      if (this.#isFull()) return false;
      this.#bytesLeft -= bytes.length;
      if (this.#bytesLeft < 0) return false;
    }
    if (placement === 'page') this.#pageDigests.add(digest);
    if (!earlier || PICTURE_PLACEMENTS.indexOf(placement) > PICTURE_PLACEMENTS.indexOf(earlier.placement))
      this.#byDigest.set(digest, { bytes, placement });
    return true;
  }

  list(): FoundPicture[] {
    return [...this.#byDigest.values()];
  }

  #isFull(): boolean {
    return this.#byDigest.size >= DOCUMENT_PICTURES_MAX || this.#bytesLeft <= 0;
  }
}
