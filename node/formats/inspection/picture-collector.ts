/** Collects the pictures of one document in the confined process. They are judged afterwards, so the process is soon free again. */
import { hash } from 'node:crypto';
import { PICTURE_PLACEMENTS, type PictureSink } from '#node/formats/documents/reader-context.ts';
import { readDimensions } from '#node/formats/pictures/dimensions.ts';
import { isIcon } from '#node/formats/pictures/size-classes.ts';
import { DOCUMENT_PAGE_PICTURES_MAX, DOCUMENT_PICTURES_MAX, FILE_BYTES_MAX } from './limits.ts';
import type { FoundPicture } from './port.ts';

export interface PictureCollector extends PictureSink {
  list(): FoundPicture[];
}

export function createPictureCollector(hasOcr: boolean): PictureCollector {
  const pictures = new Map<string, FoundPicture>();
  const pages = new Set<string>();
  let bytesLeft = FILE_BYTES_MAX;
  const isFull = (): boolean => pictures.size >= DOCUMENT_PICTURES_MAX || bytesLeft <= 0;
  return {
    hasOcr,
    wants: (isPageSized) => !isFull() && !(isPageSized && pages.size >= DOCUMENT_PAGE_PICTURES_MAX),
    add(bytes, placement) {
      if (placement !== 'page' && isIcon(readDimensions(bytes))) return true;
      const key = hash('sha256', bytes);
      const earlier = pictures.get(key);
      if (earlier === undefined) {
        if (isFull()) return false;
        bytesLeft -= bytes.length;
        if (bytesLeft < 0) return false;
      }
      if (placement === 'page') pages.add(key);
      if (!earlier || PICTURE_PLACEMENTS.indexOf(placement) > PICTURE_PLACEMENTS.indexOf(earlier.placement))
        pictures.set(key, { bytes, placement });
      return true;
    },
    list: () => [...pictures.values()],
  };
}
