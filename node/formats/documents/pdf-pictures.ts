/**
 * Examines the pictures of a PDF in two passes. The first finds their places while the text is read. The second decodes those
 * that their places do not settle, and hands over the scans and screenshots. With OCR, it hands over every picture but a background.
 * A picture that it should have examined and could not makes the file unreadable.
 */
import type { PDFDocumentProxy, PDFPageProxy } from 'unpdf/pdfjs';
import { area, type Box, type Drawing, getPageGeometry, readDrawing } from './pdf-drawing.ts';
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
  mayBeScreenshot,
  PAGE_SIZED_MIN,
  type PageFacts,
  REPORT_PAGES_MIN,
} from './pdf-scans.ts';
import { type ReaderContext, SCAN_CHARACTERS } from './reader-context.ts';

/** Opens the PDF again, such that pictures of up to `pixelsMax` are decoded. */
type PdfOpener = (pixelsMax: number, read: (pdf: PDFDocumentProxy) => Promise<void>) => Promise<void>;

interface PageRef {
  readonly number: number;
  /** The largest picture that may be decoded on this page. */
  readonly pixelsMax: number;
}

interface PicturePage extends PageFacts, PageRef {
  /** The pictures that are too small for `regions`, or too many. Without OCR, only those that may be screenshots. */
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
/** Processor time after which no further scan is decoded. */
const DECODING_MS_MAX = 4_000;
/** Without OCR, the time for the logos of a long document. */
const LOGOS_MS_MAX = 1_500;
/** After this long for the whole file, no scan is decoded, and pages that are full of text are not searched for pictures. */
const FILE_MS_MAX = 8_000;
/** Screenshots and figures are decoded until the file has taken this long. The process is stopped after 20 seconds. */
const FIGURES_END_MS = 14_000;

/** A certain scan need not be decoded to be reported. */
const isExamined = ({ regions, figures, print }: PicturePage): boolean =>
  [...regions, ...figures].every((region) => print.has(region) || isCertainScan(region));

const toPlace = (box: Box): string => Object.values(box).map(Math.round).join();

/** Opens the file once for each limit on pixels. */
async function visitPages<Page extends PageRef>(
  pages: readonly Page[],
  open: PdfOpener,
  isWanted: (page: Page) => boolean,
  visit: (proxy: PDFPageProxy, page: Page) => Promise<void>,
): Promise<void> {
  for (const [pixelsMax, group] of Map.groupBy(pages, (page) => page.pixelsMax)) {
    if (!group.some(isWanted)) continue;
    await open(pixelsMax, async (pdf) => {
      for (const page of group) {
        if (!isWanted(page)) continue;
        const proxy = await pdf.getPage(page.number);
        await visit(proxy, page);
        proxy.cleanup();
      }
    });
  }
}

export class PdfPictures {
  readonly #bytes: Buffer;
  readonly #context: ReaderContext;
  readonly #start = process.cpuUsage();
  readonly #pages: PicturePage[] = [];
  readonly #handedOver = new Set<Region>();
  readonly #places = new Set<string>();
  /** The first page with a picture in each place, including icons and backgrounds. */
  readonly #firstPages = new Map<string, PageRef>();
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
      : found.slice(LARGEST_REGIONS).filter((region) => mayHavePrint(region) && mayBeScreenshot(region));
    const largePictures = skipped.filter((box) => area(box) >= SCREENSHOT_MIN * area(clip)).length;
    const pixelsMax = Math.max(
      PICTURE_PIXELS_MIN,
      PAGE_PIXELS_MAX / 2 ** Math.ceil(Math.log2(largePictures || 1)),
    );
    const pageRef = { number: page.pageNumber, pixelsMax };
    for (const place of skipped.slice(0, REGIONS_MAX).map(toPlace))
      if (!this.#firstPages.has(place)) this.#firstPages.set(place, pageRef);
    if (regions.length + figures.length === 0) return;
    if (characters === 0) this.#filledPages += 1;
    const knownPlaces = this.#places.size;
    for (const { box } of [...regions, ...figures]) this.#places.add(toPlace(box));
    this.#pages.push({
      ...pageRef,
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
    else {
      await this.#decodePages(
        remaining.filter((page) => !mayHaveScan(page)),
        open,
        this.#isReport ? Math.min(deadlineMs, this.#usedMs() + LOGOS_MS_MAX) : deadlineMs,
      );
      if (!this.#context.isPreview) await this.#decodeScreenshots(remaining, open);
    }
    if (this.#hasSkippedPages && !this.#context.isPreview && !this.#hasDecodedAll())
      this.#context.reportUnreadable('no-text');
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
    const pages = remaining.filter((page) => this.#hasOnlyFigures(page));
    const withNewPlace = pages.filter((page) => page.hasNewPlace);
    const others = pages.filter((page) => !page.hasNewPlace);
    await this.#decodePages(withNewPlace, open, FIGURES_END_MS);
    const isSettled = (page: PicturePage): boolean =>
      this.#usedMs() >= deadlineMs && this.#isRepetition(page);
    await this.#decodePages(others, open, FIGURES_END_MS, isSettled);
  }

  /** Without OCR, goes on with the pages that would otherwise make the file unreadable. New places come first. */
  async #decodeScreenshots(remaining: readonly PicturePage[], open: PdfOpener): Promise<void> {
    const pages = remaining.filter((page) => page.print.size === 0 && this.#hasOnlyFigures(page));
    const withNewPlace = pages.filter((page) => page.hasNewPlace);
    const others = pages.filter((page) => !page.hasNewPlace);
    const isSettled = (page: PicturePage): boolean => !this.#mayHideScreenshot(page);
    await this.#decodePages(withNewPlace, open, FIGURES_END_MS, isSettled);
    if (this.#hasSkippedPages) await this.#identifyLogos(open);
    await this.#decodePages(others, open, FIGURES_END_MS, isSettled);
  }

  /** Finds out which of the stored pictures are logos and backgrounds, which need no judgement without OCR. */
  async #identifyLogos(open: PdfOpener): Promise<void> {
    const deadlineMs = this.#usedMs() + LOGOS_MS_MAX;
    const isWanted = (): boolean => this.#usedMs() < deadlineMs && !this.#hasDecodedAll();
    const unjudged = new Set(this.#pages.filter((page) => !this.#isJudged(page)).map(({ number }) => number));
    const pages = [...new Set(this.#firstPages.values())].filter(({ number }) => !unjudged.has(number));
    await visitPages(pages, open, isWanted, async (proxy) =>
      this.#recordDecoded(proxy, await readDrawing(proxy)),
    );
  }

  async #recordDecoded(proxy: PDFPageProxy, drawing: Drawing): Promise<void> {
    for (const id of await listPaintedIds(proxy, drawing)) this.#decodedIds.add(id);
  }

  #hasOnlyFigures({ regions }: PicturePage): boolean {
    return !regions.some((region) => mayBeScan(region, this.#isReport));
  }

  #hasDecodedAll(): boolean {
    this.#storedIds ??= listPictureIds(this.#bytes);
    return this.#storedIds.size === this.#decodedIds.size && this.#storedIds.isSubsetOf(this.#decodedIds);
  }

  /** The page can only show pictures that were examined on other pages. */
  #isRepetition(page: PicturePage): boolean {
    return !page.hasNewPlace && this.#hasDecodedAll();
  }

  /** A picture that was not decoded is not assumed to be harmless. */
  #mayHideScreenshot(page: PicturePage): boolean {
    if (this.#context.isPreview || this.#isJudged(page)) return false;
    return !((this.#context.hasOcr || this.#isReport) && this.#isRepetition(page));
  }

  /** Whether every picture whose pixels matter was decoded. */
  #isJudged(page: PicturePage): boolean {
    if (this.#context.hasOcr) return isExamined(page);
    return ![...page.regions, ...page.figures].some(
      (region) =>
        !page.print.has(region) &&
        (this.#isReport ? mayBeScreenshot(region) : !region.isAtEdge) &&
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
    await visitPages(pages, open, isWanted, (proxy, page) => this.#decodePage(proxy, page));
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
    if (this.#isJudged(page)) await this.#recordDecoded(proxy, drawing);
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
