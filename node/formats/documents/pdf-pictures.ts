/**
 * Examines the pictures of a PDF (ADR 0032). They are listed while the text is read. Afterwards they are decoded within one
 * budget of processor time, and classified by the table in `pdf-picture-kinds.ts`. Those that may show text are passed to the
 * reader context, whose caller has them checked or read by OCR. A picture that cannot be classified in time makes the file unreadable.
 */
import type { PDFDocumentProxy, PDFPageProxy } from 'unpdf/pdfjs';
import {
  hasLittleText,
  mayHaveOutlinedText,
  type PageText,
  REPORT_PAGES_MIN,
  UNREAD_PAGE_WEIGHT,
  weighPage,
} from './pdf-bare-pages.ts';
import { area, type Box, type Drawing, getPageGeometry, intersect, readDrawing } from './pdf-drawing.ts';
import { isUnderText, listPagePictures, type PagePictures, type Picture } from './pdf-page-pictures.ts';
import {
  classifyPicture,
  KINDS_TO_READ,
  PAGE_SIZED_MIN,
  type PictureKind,
  type PicturePixels,
  type ReadingMode,
} from './pdf-picture-kinds.ts';
import { findLetterhead, measurePrint } from './pdf-print.ts';
import { encodeRaster, identifyRaster, paintRaster, type Raster, shrinkPhoto } from './pdf-raster.ts';
import { countBodyCharacters, isMostlyIn, TITLE_SIZE_MIN } from './pdf-regions.ts';
import type { TextRun } from './pdf-runs.ts';
import type { ReaderContext } from './reader-context.ts';

/** Opens the PDF again, such that pictures of up to `pixelsMax` are decoded. */
type PdfOpener = (pixelsMax: number, read: (pdf: PDFDocumentProxy) => Promise<void>) => Promise<void>;

interface Page extends PageText, PagePictures {
  readonly number: number;
}

interface Measurement extends PicturePixels {
  readonly isPhoto: boolean;
}

interface Examination {
  readonly measurement: Measurement;
  readonly kind: PictureKind;
}

// The budget, in processor time.
/** For this long, every page is decoded. A file with more possible scans than fit is most likely scanned. */
const THOROUGH_MS_MAX = 4_000;
/** Decoding every page stops once the file has taken this long, text included, to leave time for the undecided pages. */
const THOROUGH_END_MS = 8_000;
/** Nothing is decoded once the file has taken this long. A page takes seconds, and the process is stopped after 20. */
const END_MS = 14_000;

export class PdfPictures {
  readonly #context: ReaderContext;
  readonly #mode: ReadingMode;
  readonly #start = process.cpuUsage();
  /** The pages with pictures. */
  readonly #pages: Page[] = [];
  readonly #measurements = new Map<Picture, Measurement>();
  /** By pixels and place, so that a logo or stationery is examined once, however many pages repeat it. */
  readonly #examinations = new Map<string, Examination>();
  /** The number of pages with any text or picture. */
  #nonEmptyPageCount = 0;
  /** The number of pages that have a title as text, but whose body may be drawn as outlines and cannot be extracted. */
  #outlinedPageCount = 0;

  constructor(context: ReaderContext) {
    this.#context = context;
    if (context.isPreview) this.#mode = 'preview';
    else this.#mode = context.hasOcr ? 'with-ocr' : 'without-ocr';
  }

  /** `characters` is the length of the page's text without white space. */
  addPage(proxy: PDFPageProxy, drawing: Drawing, runs: readonly TextRun[], characters: number): void {
    const { matrix, clip } = getPageGeometry(proxy);
    const page: Page = {
      number: proxy.pageNumber,
      characters,
      hasTitle: runs.some(({ size }) => size >= TITLE_SIZE_MIN),
      ...listPagePictures(drawing, runs, clip, matrix, this.#mode, proxy.pageNumber === 1),
    };
    if (mayHaveOutlinedText(page, drawing, () => countBodyCharacters(runs, clip, matrix))) {
      if (page.hasTitle) this.#outlinedPageCount += 1;
      else this.#context.reportUnreadable('no-text');
    }
    if (!page.isComplete && this.#mustRead('figure')) this.#context.reportUnreadable('no-text');
    if (characters > 0 || page.pictures.length > 0) this.#nonEmptyPageCount += 1;
    if (page.pictures.length > 0) this.#pages.push(page);
  }

  /** Decodes and classifies the pictures, and reports the file if it is unreadable. Call after the last page. */
  async report(open: PdfOpener): Promise<void> {
    await this.#decodeWithinBudget(open);
    const weight = this.#pages.reduce(
      (sum, page) => sum + this.#barePageWeight(page),
      this.#outlinedPageCount * UNREAD_PAGE_WEIGHT,
    );
    if (weight >= Math.max(1, this.#nonEmptyPageCount) || this.#pages.some((page) => this.#isUndecided(page)))
      this.#context.reportUnreadable('no-text');
  }

  /** A long document is treated as a report, in which figures are expected and stationery repeats. */
  get #isReport(): boolean {
    return this.#nonEmptyPageCount >= REPORT_PAGES_MIN;
  }

  /** Until the picture is measured, this is the strictest kind that it can have. */
  #classify(picture: Picture): PictureKind {
    return classifyPicture(picture, this.#isReport, this.#measurements.get(picture));
  }

  #mustRead(kind: PictureKind): boolean {
    return KINDS_TO_READ[this.#mode].includes(kind);
  }

  #isPending(picture: Picture): boolean {
    return !this.#measurements.has(picture) && this.#mustRead(this.#classify(picture));
  }

  /** Ignores a picture under a body of text: it is most likely stationery or a watermark, which a report has on every page. */
  #mayBeScanned({ pictures }: Page): boolean {
    return pictures.some(
      (picture) => !picture.isBackground && !isUnderText(picture) && this.#classify(picture) === 'scan',
    );
  }

  #isUndecided({ pictures }: Page): boolean {
    return pictures.some((picture) => this.#isPending(picture));
  }

  /** How much the page counts towards an unreadable document for having pictures and little text (pdf-bare-pages.ts). */
  #barePageWeight(page: Page): number {
    const regions = page.pictures.filter(({ isBackground, isDetail }) => !isBackground && !isDetail);
    if (regions.some((region) => this.#classify(region) === 'scan')) return 0;
    const measured = regions.map((region) => ({ ...region, pixels: this.#measurements.get(region) }));
    return weighPage(page, measured, this.#isReport, this.#context.hasOcr);
  }

  async #decodeWithinBudget(open: PdfOpener): Promise<void> {
    const thoroughEndMs = Math.min(THOROUGH_END_MS, this.#usedMs() + THOROUGH_MS_MAX);
    const hasTimeFor = (page: Page): boolean => {
      const usedMs = this.#usedMs();
      return (
        usedMs < thoroughEndMs || (usedMs < END_MS && !this.#mayBeScanned(page) && this.#isUndecided(page))
      );
    };
    const isWanted = (page: Page): boolean =>
      page.pictures.some(
        (picture) =>
          (hasLittleText(page) || this.#isPending(picture)) && this.#isWorthMeasuring(picture, page),
      ) && hasTimeFor(page);
    for (const { pixelsMax, pages } of this.#listBatches()) {
      if (!pages.some(isWanted)) continue;
      await open(pixelsMax, async (pdf) => {
        for (const page of pages)
          if (isWanted(page)) await this.#decodePage(await pdf.getPage(page.number), page);
      });
    }
  }

  /** Possible scans come first, and likely repetitions last. The file is opened once for each batch. */
  #listBatches(): { pixelsMax: number; pages: Page[] }[] {
    const bySize = this.#pages.toSorted((a, b) => b.pictures[0]!.share - a.pictures[0]!.share);
    const withNewPlace = findPagesWithNewPlace(this.#pages);
    const {
      scans = [],
      newPlaces = [],
      others = [],
    } = Object.groupBy(bySize, (page) => {
      if (this.#mayBeScanned(page) || hasLittleText(page)) return 'scans';
      return withNewPlace.has(page) ? 'newPlaces' : 'others';
    });
    return [scans, newPlaces, others]
      .flatMap((group) => [...Map.groupBy(group, ({ pixelsMax }) => pixelsMax)])
      .map(([pixelsMax, pages]) => ({ pixelsMax, pages }));
  }

  /** Whether decoding the picture can change the verdict, or the reader context still wants such pictures. */
  #isWorthMeasuring(picture: Picture, page: Page): boolean {
    const isScanEvenIfBlank =
      classifyPicture(picture, this.#isReport, { print: 0, isBlank: true }) === 'scan';
    if (isScanEvenIfBlank) return this.#context.wantsPicture(true);
    return hasLittleText(page) || this.#classify(picture) === 'scan' || this.#context.wantsPicture(false);
  }

  async #decodePage(proxy: PDFPageProxy, page: Page): Promise<void> {
    const drawing = await readDrawing(proxy);
    for (const picture of page.pictures) {
      const whole = page.pictures.find((other) => this.#includes(other, picture));
      // A detail in a figure is measured on its own, since it may be a screenshot.
      if (whole && this.#classify(whole) !== 'figure')
        this.#measurements.set(picture, this.#measurements.get(whole)!);
      else if (picture.isBackground) await this.#examine(proxy, omit(drawing, page.foreground), picture);
      else if (this.#isWorthMeasuring(picture, page)) await this.#examine(proxy, drawing, picture, whole);
    }
    proxy.cleanup();
  }

  /** Whether the detail has been examined as a part of `whole`. In a photo, OCR would miss it more easily. */
  #includes(whole: Picture, detail: Picture): boolean {
    if (!detail.isDetail || whole.isDetail || whole.isBackground) return false;
    const measurement = this.#measurements.get(whole);
    if (!measurement || !isMostlyIn(detail.box, whole.box)) return false;
    const kind = this.#classify(whole);
    return kind === 'scan' || (kind !== 'decoration' && !measurement.isPhoto);
  }

  /** A picture that cannot be decoded gets no measurement. A figure is not passed to the context if `whole` includes it. */
  async #examine(proxy: PDFPageProxy, drawing: Drawing, picture: Picture, whole?: Picture): Promise<void> {
    const { box, share, isBackground } = picture;
    const key = [await identifyRaster(proxy, drawing, box), share, isBackground, whole !== undefined].join();
    const known = this.#examinations.get(key);
    // The kind also depends on the text: stationery may count as a scan where less text covers it.
    if (known && classifyPicture(picture, this.#isReport, known.measurement) === known.kind) {
      this.#measurements.set(picture, known.measurement);
      return;
    }
    const raster = await paintRaster(proxy, drawing, box);
    if (raster === null) return;
    const measurement = measure(raster, picture);
    this.#measurements.set(picture, measurement);
    const kind = this.#classify(picture);
    this.#examinations.set(key, { measurement, kind });
    if (this.#mustRead(kind) && !(whole && kind === 'figure')) this.#passToContext(raster, measurement, kind);
  }

  #passToContext(raster: Raster, measurement: Measurement, kind: PictureKind): void {
    const isScan = kind === 'scan';
    if (kind === 'figure')
      this.#context.readFigure(encodeRaster(measurement.isPhoto ? shrinkPhoto(raster) : raster));
    else if (this.#context.wantsPicture(isScan)) this.#context.readPicture(encodeRaster(raster), isScan);
    else this.#context.reportUnreadable('no-text');
  }

  #usedMs(): number {
    const { user, system } = process.cpuUsage(this.#start);
    return (user + system) / 1000;
  }
}

/** The pages that have a picture where no earlier page has one. */
function findPagesWithNewPlace(pages: readonly Page[]): Set<Page> {
  const firstPages = new Map<string, Page>();
  for (const page of pages)
    for (const { box } of page.pictures) {
      const place = Object.values(box).map(Math.round).join();
      if (!firstPages.has(place)) firstPages.set(place, page);
    }
  return new Set(firstPages.values());
}

/** Leaves out the pictures that lie wholly in one of the boxes. */
function omit(drawing: Drawing, boxes: readonly Box[]): Drawing {
  const isKept = (box: Box): boolean => !boxes.some((outer) => area(intersect(box, outer)) === area(box));
  return {
    ...drawing,
    painted: drawing.painted.filter(({ box }) => isKept(box)),
    skipped: drawing.skipped.filter(isKept),
  };
}

function measure(raster: Raster, { box, share, isBackground }: Picture): Measurement {
  const body = measurePrint(raster, box, share >= PAGE_SIZED_MIN ? findLetterhead(box) : []);
  // OCR reads a background with its letterhead, so the letterhead counts towards `isPhoto` and `isBlank`.
  const whole = isBackground ? measurePrint(raster, box, []) : body;
  return { print: body.share, isPhoto: whole.isPhoto, isBlank: whole.share === 0 && !whole.isPhoto };
}
