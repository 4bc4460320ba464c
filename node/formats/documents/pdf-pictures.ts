/**
 * Examines the pictures of a PDF in two passes. The first finds their places while the text is read. The second decodes those
 * that their places do not settle, and hands over the scans and screenshots. With OCR, it hands over every picture but a blank background.
 * A picture that it should have examined and could not makes the file unreadable.
 */
import type { PDFDocumentProxy, PDFPageProxy } from 'unpdf/pdfjs';
import { area, type Box, type Drawing, getPageGeometry, intersect, readDrawing } from './pdf-drawing.ts';
import { mayHaveInlinePictures } from './pdf-inline-pictures.ts';
import { listPictures } from './pdf-picture-ids.ts';
import { measurePrint, type PrintMeasure } from './pdf-print.ts';
import {
  encodeRaster,
  identifyDrawing,
  listPaintedIds,
  paintRaster,
  type Raster,
  shrinkPhoto,
} from './pdf-raster.ts';
import {
  countBodyCharacters,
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
  hasBodyPrint,
  isBackground,
  isBare,
  isCertainScan,
  isDensePrint,
  isScan,
  isScannedBackground,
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
  /** The pictures that are too small for `regions`, too many, or under text. Without OCR, only those that may be screenshots. */
  readonly figures: readonly Region[];
  /** No earlier page has a picture in one of the same places. */
  readonly hasNewPlace: boolean;
}

interface BackgroundPage extends PageRef {
  readonly region: Region;
  /** The pictures on the background that are judged on their own. */
  readonly foreground: readonly Region[];
  readonly hasNewPlace: boolean;
}

/** As a share of the page. Beside text, a smaller picture is only a figure, unless it is a strip. */
const SCREENSHOT_MIN = 0.02;
/** The numbers that describe paths. A glyph takes about 100, and a logo may take thousands. */
const PATH_NUMBERS_MIN = 1_000;
const PATH_NUMBERS_MIN_WITH_TEXT = 30_000;
/** Further pictures on a page are only figures. */
const LARGEST_REGIONS = 16;

/** A4 at 600 dpi. PDF.js decodes all the pictures of a page at once, so they share this. */
const PAGE_PIXELS_MAX = 36_000_000;
const PICTURE_PIXELS_MIN = 1_000_000;
/** Processor time after which no further scan is decoded. */
const DECODING_MS_MAX = 4_000;
/** The time for the stationery, and without OCR for the logos, of a long document. */
const LOGOS_MS_MAX = 1_500;
/** After this long for the whole file, no scan is decoded. */
const FILE_MS_MAX = 8_000;
/** Screenshots, figures and backgrounds are decoded until the file has taken this long. The process is stopped after 20 seconds. */
const FIGURES_END_MS = 14_000;

/** A certain scan need not be decoded to be reported. */
const isExamined = ({ regions, figures, print }: PicturePage): boolean =>
  [...regions, ...figures].every((region) => print.has(region) || isCertainScan(region));

const toPlace = (box: Box): string => Object.values(box).map(Math.round).join();

const isInForeground = (box: Box, { foreground }: BackgroundPage): boolean =>
  foreground.some((region) => area(intersect(box, region.box)) === area(box));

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
  /** The backgrounds that have not been examined yet, by page number. */
  readonly #backgrounds = new Map<number, BackgroundPage>();
  /** By the result of `identifyDrawing`. */
  readonly #backgroundPrint = new Map<string, PrintMeasure>();
  readonly #decodedIds = new Set<number>();
  #digests: ReadonlyMap<number, string> | undefined;
  #mayHaveInlinePictures: boolean | undefined;
  #filledPages = 0;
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
  addPage(page: PDFPageProxy, drawing: Drawing, runs: readonly TextRun[], characters: number): void {
    if (characters > 0) this.#filledPages += 1;
    const { matrix, clip } = getPageGeometry(page);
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
    const background = found.find(isBackground);
    const regions = found
      .slice(0, LARGEST_REGIONS)
      .filter((region) => region !== background || region.characters < SCAN_CHARACTERS)
      .filter((region) => (characters === 0 || mayHavePrint(region)) && !isUnderText(region));
    const isTiled = skipped.every((box) => area(box) < PAGE_SIZED_MIN * area(clip));
    const candidates = this.#context.hasOcr
      ? this.#selectFigures([...found, ...findSmallRegions(skipped, runs, clip, matrix)], regions)
      : found.filter(
          (region, index) =>
            (index >= LARGEST_REGIONS || isUnderText(region)) &&
            mayHavePrint(region) &&
            mayBeScreenshot(region),
        );
    // A background is examined as a whole, with its tiles. A preview needs no picture that lies under text.
    const isLeftOut = (region: Region): boolean =>
      region.share >= PAGE_SIZED_MIN || (background !== undefined && isTiled) || this.#context.isPreview;
    const figures = candidates.filter((region) => !(isUnderText(region) && isLeftOut(region)));
    const largePictures = skipped.filter((box) => area(box) >= SCREENSHOT_MIN * area(clip)).length;
    const pixelsMax = Math.max(
      PICTURE_PIXELS_MIN,
      PAGE_PIXELS_MAX / 2 ** Math.ceil(Math.log2(largePictures || 1)),
    );
    const pageRef = { number: page.pageNumber, pixelsMax };
    if (background && !(this.#context.isPreview && isUnderText(background))) {
      this.#backgrounds.set(page.pageNumber, {
        ...pageRef,
        region: background,
        foreground: isTiled ? [] : [...regions, ...figures].filter((region) => region !== background),
        hasNewPlace: this.#addPlaces([background]),
      });
    }
    if (regions.length + figures.length === 0) return;
    if (characters === 0) this.#filledPages += 1;
    this.#pages.push({
      ...pageRef,
      characters,
      hasTitle,
      regions,
      figures,
      hasNewPlace: this.#addPlaces([...regions, ...figures]),
      print: new Map(),
    });
  }

  /** Returns whether one of them is new. */
  #addPlaces(regions: readonly Region[]): boolean {
    const knownPlaces = this.#places.size;
    for (const { box } of regions) this.#places.add(toPlace(box));
    return this.#places.size > knownPlaces;
  }

  /**
   * The text layer of a scan is a scanner's guess, which may have misread or skipped anything. It is searched, but does not make
   * its picture a background. Text under a picture may also be under a transparent watermark, so only the pixels decide there.
   */
  #withoutTextLayer(regions: Region[], { visibleGlyphs, invisibleGlyphs, coveredGlyphs }: Drawing): Region[] {
    const isInvisible = invisibleGlyphs > visibleGlyphs;
    if (isInvisible && invisibleGlyphs >= SCAN_CHARACTERS)
      return regions.map((region) => ({ ...region, textBoxes: [], characters: 0 }));
    const isCovered = 2 * coveredGlyphs > visibleGlyphs;
    return isInvisible || isCovered ? regions.map((region) => ({ ...region, textBoxes: [] })) : regions;
  }

  /** Leaves out backgrounds. */
  #selectFigures(candidates: readonly Region[], regions: readonly Region[]): Region[] {
    if (regions.some(isCertainScan)) return [];
    if (candidates.length >= REGIONS_MAX) this.#context.reportUnreadable('no-text');
    return candidates.filter((region) => !regions.includes(region) && region.share < PAGE_SIZED_MIN);
  }

  /** Call after the last page. */
  async report(open: PdfOpener): Promise<void> {
    const deadlineMs = Math.min(FILE_MS_MAX, this.#usedMs() + DECODING_MS_MAX);
    // The time may not suffice for all pages. Possible scans come first, then possible screenshots.
    const pages = this.#pages.toSorted((a, b) => (b.regions[0]?.share ?? 0) - (a.regions[0]?.share ?? 0));
    const mayHaveScan = (page: PicturePage): boolean =>
      isBare(page) || page.regions.some((region) => mayBeScan(region, this.#isReport));
    await this.#decodePages(pages.filter(mayHaveScan), open, deadlineMs);
    // Stationery is examined once before the figures, which count as repetitions only when all stored pictures are known.
    const stationeryEndMs = Math.max(deadlineMs, this.#usedMs() + LOGOS_MS_MAX);
    await this.#decodeBackgrounds(
      open,
      (page) => this.#usedMs() < stationeryEndMs && (page.hasNewPlace || pages.length === 0),
    );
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
    await this.#decodeBackgrounds(
      open,
      (page) => this.#usedMs() < (this.#isRepetition(page) ? deadlineMs : FIGURES_END_MS),
    );
    if ([...this.#backgrounds.values()].some((page) => !this.#isRepetition(page)))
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
    await this.#decodePages(others, open, FIGURES_END_MS, isSettled);
  }

  async #decodeBackgrounds(open: PdfOpener, isWanted: (page: BackgroundPage) => boolean): Promise<void> {
    await visitPages([...this.#backgrounds.values()], open, isWanted, async (proxy, page) => {
      const whole = await readDrawing(proxy);
      const drawing: Drawing = {
        ...whole,
        painted: whole.painted.filter(({ box }) => !isInForeground(box, page)),
        skipped: whole.skipped.filter((box) => !isInForeground(box, page)),
      };
      await this.#examineBackground(proxy, drawing, page.region);
      this.#backgrounds.delete(page.number);
      await this.#recordDecoded(proxy, drawing);
    });
  }

  async #examineBackground(proxy: PDFPageProxy, drawing: Drawing, region: Region): Promise<void> {
    const key = await identifyDrawing(proxy, drawing);
    const known = key === null ? undefined : this.#backgroundPrint.get(key);
    if (known && !isScannedBackground(region, known)) return;
    const raster = await paintRaster(proxy, drawing, region.box);
    if (raster === null) {
      this.#context.reportUnreadable('no-text');
      return;
    }
    const print = measurePrint(raster, region.box, findLetterhead(region));
    if (key !== null) this.#backgroundPrint.set(key, print);
    if (!isScannedBackground(region, print)) this.#handOverStationery(raster, region, print);
    else if (this.#context.wantsPicture(true)) this.#context.readPicture(encodeRaster(raster), true);
    else this.#context.reportUnreadable('no-text');
  }

  /** `print` is what lies outside the letterhead. */
  #handOverStationery(raster: Raster, region: Region, print: PrintMeasure): void {
    if (this.#context.isPreview) return;
    if (hasBodyPrint(region, print)) this.#context.readPicture(encodeRaster(raster), false);
    else if (this.#context.hasOcr) {
      const { share, isPhoto } = measurePrint(raster, region.box, []);
      if (share > 0 || isPhoto)
        this.#context.readFigure(encodeRaster(isPhoto ? shrinkPhoto(raster) : raster));
    }
  }

  /** Leaves out a background that has yet to be examined. */
  async #recordDecoded(proxy: PDFPageProxy, drawing: Drawing): Promise<void> {
    const pending = this.#backgrounds.get(proxy.pageNumber);
    const painted = drawing.painted.filter(({ box }) => !pending || isInForeground(box, pending));
    for (const id of await listPaintedIds(proxy, { ...drawing, painted })) this.#decodedIds.add(id);
  }

  #hasOnlyFigures({ regions }: PicturePage): boolean {
    return !regions.some((region) => mayBeScan(region, this.#isReport));
  }

  #hasDecodedAll(): boolean {
    this.#digests ??= listPictures(this.#bytes);
    const decoded = new Set([...this.#decodedIds].map((id) => this.#digests?.get(id)));
    return !decoded.has(undefined) && [...this.#digests.values()].every((digest) => decoded.has(digest));
  }

  /** The page can only show pictures that were examined on other pages. */
  #isRepetition(page: PicturePage | BackgroundPage): boolean {
    if (page.hasNewPlace || !this.#hasDecodedAll()) return false;
    this.#mayHaveInlinePictures ??= mayHaveInlinePictures(this.#bytes);
    return !this.#mayHaveInlinePictures;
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
      page.print.set(region, measurePrint(raster, region.box, findLetterhead(region)));
      if (this.#handOver(region, page, raster)) handedOver.push(region);
    }
    if (this.#isJudged(page)) await this.#recordDecoded(proxy, drawing);
  }

  #needsPixels(region: Region, page: PicturePage): boolean {
    if (isCertainScan(region)) return this.#context.wantsPicture(true);
    if (isBare(page) || mayBeScan(region, this.#isReport)) return true;
    return this.#context.wantsPicture(false);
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
