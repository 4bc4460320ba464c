/**
 * Examines the pictures of a PDF in two passes. The first finds their places while the text is read. The second decodes those
 * that their places do not settle, and hands over the scans and screenshots. With OCR, it hands over every picture but a background,
 * and one that it could not examine makes the file unreadable.
 */
import type { PDFDocumentProxy, PDFPageProxy } from 'unpdf/pdfjs';
import { area, type Drawing, getPageGeometry, readDrawing } from './pdf-drawing.ts';
import { listPictureIds } from './pdf-picture-ids.ts';
import { measurePrint } from './pdf-print.ts';
import { encodeRaster, listPaintedIds, paintRaster, type Raster, shrinkPhoto } from './pdf-raster.ts';
import {
  countBodyCharacters,
  fillsCentre,
  findRegions,
  findSmallRegions,
  isMostlyIn,
  REGIONS_MAX,
  type Region,
  TITLE_SIZE_MIN,
} from './pdf-regions.ts';
import type { TextRun } from './pdf-runs.ts';
import {
  countPagesNeeded,
  findLetterhead,
  isBare,
  isCertainScan,
  isDensePrint,
  isScan,
  isScreenshot,
  isStrip,
  isUnderText,
  mayBeScan,
  PAGE_SIZED_MIN,
  type PageFacts,
  REPORT_PAGES_MIN,
} from './pdf-scans.ts';
import { type ReaderContext, SCAN_CHARACTERS } from './reader-context.ts';

/** Opens the PDF again, such that pictures of up to `pixelsMax` are decoded. */
type PdfOpener = (pixelsMax: number, read: (pdf: PDFDocumentProxy) => Promise<void>) => Promise<void>;

interface PicturePage extends PageFacts {
  readonly number: number;
  /** The largest picture that may be decoded on this page. */
  readonly pixelsMax: number;
  /** The pictures that cannot be scans or screenshots going by their size. They are examined only with OCR. */
  readonly figures: readonly Region[];
  /** No earlier page has a picture in one of the same places. */
  readonly hasNewPlace: boolean;
}

/** As a share of the page. Beside text, a smaller picture is only a figure, unless it is a strip. */
const SCREENSHOT_MIN = 0.02;
/** The numbers that describe paths. A glyph takes about 100, and a logo may take thousands. */
const PATH_NUMBERS_MIN = 1_000;
const PATH_NUMBERS_MIN_WITH_TEXT = 30_000;
const FULL_PAGE_CHARACTERS = 1_000;
/** Further pictures on a page are only figures. */
const LARGEST_REGIONS = 16;
/** There is no time to decode a watermark on every page of a long document. */
const COVERED_PAGES_MAX = 2;

/** A4 at 600 dpi. PDF.js decodes all the pictures of a page at once, so they share this. */
const PAGE_PIXELS_MAX = 36_000_000;
const PICTURE_PIXELS_MIN = 1_000_000;
/** Processor time after which no further page is decoded. */
const DECODING_MS_MAX = 4_000;
const FIGURES_MS_MAX = 1_500;
/** After this long for the whole file, decoding stops, and pages that are full of text are not searched for pictures. */
const FILE_MS_MAX = 8_000;
/** With OCR, figures are decoded until the file has taken this long. The process is stopped after 20 seconds. */
const FILE_MS_MAX_WITH_OCR = 14_000;

/** A certain scan need not be decoded to be reported. */
const isExamined = ({ regions, figures, print }: PicturePage): boolean =>
  [...regions, ...figures].every((region) => print.has(region) || isCertainScan(region));

export class PdfPictures {
  readonly #bytes: Buffer;
  readonly #context: ReaderContext;
  readonly #start = process.cpuUsage();
  readonly #pages: PicturePage[] = [];
  readonly #handedOver = new Set<Region>();
  readonly #places = new Set<string>();
  readonly #decodedIds = new Set<number>();
  #storedIds: ReadonlySet<number> | undefined;
  #hasSkippedPages = false;
  #filledPages = 0;
  #coveredPages = 0;
  /** How many pages the document needs for its bare pages to count as illustrations. */
  #pagesNeeded = 0;

  constructor(bytes: Buffer, context: ReaderContext) {
    this.#bytes = bytes;
    this.#context = context;
  }

  get #isReport(): boolean {
    return this.#filledPages >= REPORT_PAGES_MIN;
  }

  /** `characters` is the length of the page's text without white space. */
  async addPage(page: PDFPageProxy, runs: readonly TextRun[], characters: number): Promise<void> {
    if (characters > 0) this.#filledPages += 1;
    const { matrix, clip } = getPageGeometry(page);
    const isLate = this.#usedMs() > FILE_MS_MAX;
    if (isLate && characters >= FULL_PAGE_CHARACTERS && fillsCentre(runs, clip, matrix)) {
      this.#hasSkippedPages = true;
      return;
    }
    const drawing = await readDrawing(page);
    const { skipped, pathNumbers, hasPattern } = drawing;
    const hasTitle = runs.some(({ size }) => size >= TITLE_SIZE_MIN);
    const mayHaveOutlinedText =
      characters === 0
        ? hasPattern || pathNumbers >= PATH_NUMBERS_MIN
        : pathNumbers >= PATH_NUMBERS_MIN_WITH_TEXT &&
          countBodyCharacters(runs, clip, matrix) < SCAN_CHARACTERS;
    if (mayHaveOutlinedText && hasTitle) this.#pagesNeeded += REPORT_PAGES_MIN - 1;
    else if (mayHaveOutlinedText) this.#context.reportUnreadable('no-text');
    // A strip at the edge is stationery.
    const mayHavePrint = (region: Region): boolean =>
      region.share >= SCREENSHOT_MIN || (isStrip(region) && (page.pageNumber === 1 || !region.isAtEdge));
    const found = this.#withoutTextLayer(findRegions(skipped, runs, clip, matrix), drawing);
    const regions = found
      .slice(0, LARGEST_REGIONS)
      .filter((region) => (characters === 0 || mayHavePrint(region)) && !isUnderText(region));
    const figures = this.#context.hasOcr
      ? this.#selectFigures([...found, ...findSmallRegions(skipped, runs, clip, matrix)], regions)
      : [];
    if (regions.length + figures.length === 0) return;
    if (characters === 0) this.#filledPages += 1;
    const largePictures = skipped.filter((box) => area(box) >= SCREENSHOT_MIN * area(clip)).length;
    const pixelsMax = Math.max(
      PICTURE_PIXELS_MIN,
      PAGE_PIXELS_MAX / 2 ** Math.ceil(Math.log2(largePictures || 1)),
    );
    const knownPlaces = this.#places.size;
    for (const { box } of [...regions, ...figures])
      this.#places.add(Object.values(box).map(Math.round).join());
    this.#pages.push({
      number: page.pageNumber,
      pixelsMax,
      characters,
      hasTitle,
      regions,
      figures,
      hasNewPlace: this.#places.size > knownPlaces,
      print: new Map(),
    });
  }

  /**
   * The text layer of a scan is a scanner's guess, which may have misread or skipped anything. It is searched, but does not make
   * its picture a background. Text under a picture may also be under a transparent watermark, so only the pixels decide there.
   */
  #withoutTextLayer(regions: Region[], { visibleGlyphs, invisibleGlyphs, coveredGlyphs }: Drawing): Region[] {
    const isInvisible = invisibleGlyphs > visibleGlyphs;
    if (isInvisible && invisibleGlyphs >= SCAN_CHARACTERS)
      return regions.map((region) => ({ ...region, textBoxes: [], characters: 0 }));
    const isCovered = 2 * coveredGlyphs > visibleGlyphs && this.#coveredPages < COVERED_PAGES_MAX;
    if (isCovered) this.#coveredPages += 1;
    return isInvisible || isCovered ? regions.map((region) => ({ ...region, textBoxes: [] })) : regions;
  }

  /** Leaves out backgrounds. */
  #selectFigures(candidates: readonly Region[], regions: readonly Region[]): Region[] {
    if (regions.some(isCertainScan)) return [];
    if (candidates.length >= REGIONS_MAX) this.#context.reportUnreadable('no-text');
    return candidates.filter((region) => {
      const isBackground = region.share >= PAGE_SIZED_MIN || isUnderText(region);
      return !regions.includes(region) && !isBackground;
    });
  }

  /** Call after the last page. */
  async report(open: PdfOpener): Promise<void> {
    const deadlineMs = Math.min(FILE_MS_MAX, this.#usedMs() + DECODING_MS_MAX);
    // The time may not suffice for all pages. Possible scans come first, then possible screenshots.
    const pages = this.#pages.toSorted((a, b) => (b.regions[0]?.share ?? 0) - (a.regions[0]?.share ?? 0));
    const mayHaveScan = (page: PicturePage): boolean =>
      isBare(page) || page.regions.some((region) => mayBeScan(region, this.#isReport));
    await this.#decodePages(pages.filter(mayHaveScan), open, deadlineMs);
    const remaining = pages.filter((page) => page.print.size === 0);
    if (this.#context.hasOcr) await this.#decodeFigures(remaining, open, deadlineMs);
    else
      await this.#decodePages(
        remaining.filter((page) => !mayHaveScan(page)),
        open,
        this.#isReport ? Math.min(deadlineMs, this.#usedMs() + FIGURES_MS_MAX) : deadlineMs,
      );
    for (const page of pages) {
      const scans = page.regions.filter((region) => isScan(region, page, this.#isReport));
      if (scans.some((region) => !this.#handedOver.has(region)) || this.#mayHideScreenshot(page))
        this.#context.reportUnreadable('no-text');
      if (scans.length === 0)
        this.#pagesNeeded += countPagesNeeded(page, this.#isReport, this.#context.hasOcr);
    }
    if (this.#pagesNeeded >= Math.max(1, this.#filledPages)) this.#context.reportUnreadable('no-text');
  }

  /** New places come first. After `deadlineMs`, a logo is no longer decoded on every page. */
  async #decodeFigures(
    remaining: readonly PicturePage[],
    open: PdfOpener,
    deadlineMs: number,
  ): Promise<void> {
    const pages = remaining.filter(
      ({ regions }) => !regions.some((region) => mayBeScan(region, this.#isReport)),
    );
    const withNewPlace = pages.filter((page) => page.hasNewPlace);
    const others = pages.filter((page) => !page.hasNewPlace);
    await this.#decodePages(withNewPlace, open, FILE_MS_MAX_WITH_OCR);
    const isSettled = (page: PicturePage): boolean =>
      this.#usedMs() >= deadlineMs && this.#isRepetition(page);
    await this.#decodePages(others, open, FILE_MS_MAX_WITH_OCR, isSettled);
    if (this.#hasSkippedPages && !this.#hasDecodedAll()) this.#context.reportUnreadable('no-text');
  }

  #hasDecodedAll(): boolean {
    this.#storedIds ??= listPictureIds(this.#bytes);
    return this.#storedIds.size === this.#decodedIds.size && this.#storedIds.isSubsetOf(this.#decodedIds);
  }

  /** The page can only show pictures that were examined on other pages. */
  #isRepetition(page: PicturePage): boolean {
    return !page.hasNewPlace && this.#hasDecodedAll();
  }

  /** With OCR, and in a short document, a picture that was not decoded is not assumed to be harmless. */
  #mayHideScreenshot(page: PicturePage): boolean {
    if (this.#context.hasOcr) return !isExamined(page) && !this.#isRepetition(page);
    if (this.#isReport || this.#context.isPreview) return false;
    return page.regions.some(
      (region) =>
        !page.print.has(region) &&
        !region.isAtEdge &&
        region.characters < SCAN_CHARACTERS &&
        !isCertainScan(region),
    );
  }

  async #decodePages(
    pages: readonly PicturePage[],
    open: PdfOpener,
    deadlineMs: number,
    isSettled: (page: PicturePage) => boolean = () => false,
  ): Promise<void> {
    const isWanted = (page: PicturePage): boolean =>
      this.#usedMs() < deadlineMs &&
      !isSettled(page) &&
      [...page.regions, ...page.figures].some((region) => this.#needsPixels(region, page));
    for (const [pixelsMax, group] of Map.groupBy(pages, (page) => page.pixelsMax)) {
      if (!group.some(isWanted)) continue;
      await open(pixelsMax, async (pdf) => {
        for (const page of group)
          if (isWanted(page)) await this.#decodePage(await pdf.getPage(page.number), page);
      });
    }
  }

  async #decodePage(proxy: PDFPageProxy, page: PicturePage): Promise<void> {
    const drawing = await readDrawing(proxy);
    const handedOver: Region[] = [];
    for (const region of [...page.regions, ...page.figures]) {
      const whole =
        page.figures.includes(region) && handedOver.find(({ box }) => isMostlyIn(region.box, box));
      if (whole) {
        page.print.set(region, page.print.get(whole)!);
        continue;
      }
      const raster = this.#needsPixels(region, page) ? await paintRaster(proxy, drawing, region.box) : null;
      if (raster === null) continue;
      page.print.set(
        region,
        measurePrint(raster, region.box, [...region.textBoxes, ...findLetterhead(region)]),
      );
      if (this.#handOver(region, page, raster)) handedOver.push(region);
    }
    if (this.#context.hasOcr && isExamined(page))
      for (const id of await listPaintedIds(proxy, drawing)) this.#decodedIds.add(id);
    proxy.cleanup();
  }

  #needsPixels(region: Region, page: PicturePage): boolean {
    if (isCertainScan(region)) return this.#context.wantsPicture(true);
    if (isBare(page) || mayBeScan(region, this.#isReport)) return true;
    return (this.#context.hasOcr || region.characters < SCAN_CHARACTERS) && this.#context.wantsPicture(false);
  }

  /** Returns whether that covers the smaller pictures on it. In a photo, OCR would miss them more easily. */
  #handOver(region: Region, page: PicturePage, raster: Raster): boolean {
    const isPageSized = isScan(region, page, this.#isReport);
    const mustBeCleared = isScreenshot(region, page) && (!this.#isReport || isDensePrint(region, page));
    if ((isPageSized || mustBeCleared) && this.#context.wantsPicture(isPageSized)) {
      this.#context.readPicture(encodeRaster(raster), isPageSized);
      this.#handedOver.add(region);
      return true;
    }
    if (!this.#context.hasOcr || isPageSized || region.share >= PAGE_SIZED_MIN) return false;
    const { isPhoto } = page.print.get(region)!;
    this.#context.readFigure(encodeRaster(isPhoto ? shrinkPhoto(raster) : raster));
    return !isPhoto;
  }

  #usedMs(): number {
    const { user, system } = process.cpuUsage(this.#start);
    return (user + system) / 1000;
  }
}
