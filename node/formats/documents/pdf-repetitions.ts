/** Tells, without decoding it, that a page of a PDF can only repeat pictures that were examined on other pages. */
import { area, type Box } from './pdf-drawing.ts';
import { mayHaveInlinePictures } from './pdf-inline-pictures.ts';
import type { Picture } from './pdf-page-pictures.ts';
import { listPictures } from './pdf-picture-ids.ts';
import type { WholePicture } from './pdf-raster.ts';

/** A picture that is placed again is assumed to keep its aspect ratio within this factor. */
const DISTORTION_MAX = 1.25;
/** As a factor of its area. Enlarged further, a picture may show print that was too small to measure. */
const ENLARGEMENT_MAX = 1.25;

const aspectRatio = ({ left, top, right, bottom }: Box): number => (right - left) / (bottom - top);

/** Until a page is decoded, only the shape of a place tells which pictures may be in it. */
export function hasSameShape(a: Box, b: Box): boolean {
  const distortion = aspectRatio(a) / aspectRatio(b);
  return Math.max(distortion, 1 / distortion) <= DISTORTION_MAX;
}

export class Repetitions {
  readonly #bytes: Buffer;
  readonly #places = new Set<string>();
  readonly #pagesWithNewPlace = new Set<number>();
  /** The largest box in which each picture was examined, by object number. */
  readonly #examined = new Map<number, Box>();
  #digests: ReadonlyMap<number, string> | undefined;
  #mayHaveInlinePictures: boolean | undefined;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  /** Call in the order of the pages. The places of details are kept apart from those of regions. */
  addPlaces(pageNumber: number, pictures: readonly Picture[]): void {
    const knownPlaces = this.#places.size;
    for (const { box, isDetail } of pictures)
      this.#places.add([isDetail, ...Object.values(box).map(Math.round)].join());
    if (this.#places.size > knownPlaces) this.#pagesWithNewPlace.add(pageNumber);
  }

  addExamined(pictures: readonly WholePicture[]): void {
    for (const { id, box } of pictures) {
      const known = this.#examined.get(id);
      if (!known || area(box) > area(known)) this.#examined.set(id, box);
    }
  }

  /** Whether it has a picture where no earlier page has one. */
  hasNewPlace(pageNumber: number): boolean {
    return this.#pagesWithNewPlace.has(pageNumber);
  }

  /** `places` are those of the page whose pictures have to be read. */
  isRepetition(pageNumber: number, places: readonly Picture[]): boolean {
    if (this.hasNewPlace(pageNumber) || !this.#hasExaminedAll()) return false;
    if (places.some(({ box }) => this.#mayEnlarge(box))) return false;
    this.#mayHaveInlinePictures ??= mayHaveInlinePictures(this.#bytes);
    return !this.#mayHaveInlinePictures;
  }

  #mayEnlarge(place: Box): boolean {
    return [...this.#examined.values()].some(
      (box) => hasSameShape(box, place) && area(place) > ENLARGEMENT_MAX * area(box),
    );
  }

  #hasExaminedAll(): boolean {
    this.#digests ??= listPictures(this.#bytes);
    const examined = new Set([...this.#examined.keys()].map((id) => this.#digests?.get(id)));
    return !examined.has(undefined) && [...this.#digests.values()].every((digest) => examined.has(digest));
  }
}
