/** Tells, without decoding it, that a page of a PDF can only repeat pictures that were examined on other pages. */
import { mayHaveInlinePictures } from './pdf-inline-pictures.ts';
import type { Picture } from './pdf-page-pictures.ts';
import { listPictures } from './pdf-picture-ids.ts';

export class Repetitions {
  readonly #bytes: Buffer;
  readonly #places = new Set<string>();
  readonly #pagesWithNewPlace = new Set<number>();
  readonly #examinedIds = new Set<number>();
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

  /** Takes the object numbers of pictures. */
  addExamined(ids: readonly number[]): void {
    for (const id of ids) this.#examinedIds.add(id);
  }

  /** Whether it has a picture where no earlier page has one. */
  hasNewPlace(pageNumber: number): boolean {
    return this.#pagesWithNewPlace.has(pageNumber);
  }

  isRepetition(pageNumber: number): boolean {
    if (this.hasNewPlace(pageNumber) || !this.#hasExaminedAll()) return false;
    this.#mayHaveInlinePictures ??= mayHaveInlinePictures(this.#bytes);
    return !this.#mayHaveInlinePictures;
  }

  #hasExaminedAll(): boolean {
    this.#digests ??= listPictures(this.#bytes);
    const examined = new Set([...this.#examinedIds].map((id) => this.#digests?.get(id)));
    return !examined.has(undefined) && [...this.#digests.values()].every((digest) => examined.has(digest));
  }
}
