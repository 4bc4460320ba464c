/** Reads a PDF with PDF.js: pages, form fields, annotations, bookmarks and attached files. Nothing is drawn or executed. */
import type { PDFDocumentProxy, PDFPageProxy, TextItem } from 'unpdf/pdfjs';
import { Lock } from '#domain/kernel/lock.ts';
import { attempt, type Reading, SCAN_CHARACTERS, Unreadable } from './reading.ts';

/** PDF.js skips what it cannot decode, and says so only in these warnings. */
const LOST_TEXT =
  /Invalid stream|getContentStream|getTextContent - ignoring|Filter ".*" is not supported|Unterminated string/;

/** In square points: a unit square that is scaled to more than this holds a picture. */
const PICTURE_AREA_MIN = 1_000;
/** Beside some text, a picture smaller than this share of the page is a logo or a signature. */
const SCAN_SHARE = 0.2;
/** The numbers that describe paths. A letter takes about 100, and a logo may take thousands. */
const [OUTLINES_ALONE, OUTLINES_BESIDE_TEXT] = [1_000, 30_000];

interface Annotation {
  readonly contentsObj?: { readonly str: string };
  readonly fieldName?: string;
  readonly fieldValue?: unknown;
  readonly textContent?: readonly string[];
  readonly fileId?: string;
}

/** Warnings go to the global console, so only one PDF is open at a time. */
const consoleLock = new Lock();

export async function readPdf(bytes: Buffer, reading: Reading): Promise<void> {
  const files: Buffer[] = [];
  const read = reading.onlyFiles ? readFiles : readContent;
  await consoleLock.run(async () => {
    const { warn } = console;
    console.warn = (message: unknown): void => {
      if (LOST_TEXT.test(String(message))) reading.unreadable('damaged');
    };
    try {
      await attempt(reading, () => withDocument(bytes, reading, (pdf) => read(pdf, reading, files)));
    } finally {
      console.warn = warn;
    }
  });
  if (!bytes.subarray(-64 * 1024).includes('%%EOF')) reading.unreadable('damaged');
  for (const file of files) await reading.readFile(file);
}

async function withDocument(
  bytes: Buffer,
  reading: Reading,
  read: (pdf: PDFDocumentProxy) => Promise<void>,
): Promise<void> {
  const { getDocument, PasswordException, VerbosityLevel } = await import('unpdf/pdfjs');
  const task = getDocument({
    data: new Uint8Array(bytes), // A copy, since PDF.js takes it over.
    maxImageSize: 0, // Pictures are never decoded.
    verbosity: VerbosityLevel.WARNINGS,
    useWasm: false,
    useSystemFonts: false,
    BinaryDataFactory: class {
      /** Without the table of a Chinese, Japanese or Korean encoding, the text in that font is lost. */
      fetch({ kind }: { readonly kind: string }): Promise<never> {
        if (kind === 'cMapUrl') reading.unreadable('unsupported');
        return Promise.reject(new Error('not available'));
      }
    },
  });
  try {
    await read(await task.promise);
  } catch (error) {
    // PDF.js knows only passwords, not certificates or rights management.
    const isEncrypted =
      error instanceof PasswordException || /encryption (?:method|algorithm)/.test(String(error));
    throw isEncrypted ? new Unreadable('encrypted') : error;
  } finally {
    await task.destroy();
  }
}

async function readContent(pdf: PDFDocumentProxy, reading: Reading, files: Buffer[]): Promise<void> {
  const attached = new Set((await pdf.getAttachments())?.keys());
  let [isScan, hasText] = [false, false];
  for (let number = 1; number <= pdf.numPages; number += 1) {
    const page = await pdf.getPage(number);
    const text = await pageText(page);
    reading.write(text);
    for (const annotation of (await page.getAnnotations({ intent: 'any' })) as Annotation[]) {
      reading.write(annotationText(annotation));
      if (annotation.fileId) attached.add(annotation.fileId);
    }
    const visible = text.replace(/\s+/g, '');
    isScan ||=
      isGarbled(visible) || (visible.length < SCAN_CHARACTERS && (await isPicturePage(page, visible !== '')));
    hasText ||= visible !== '';
    page.cleanup();
  }
  if (isScan || !hasText) reading.unreadable('no-text');
  const info = (await pdf.getMetadata()).info as Readonly<Record<string, unknown>>;
  // The pages of such a form only ask for Adobe Reader.
  if (info.IsXFAPresent && !info.IsAcroFormPresent) reading.unreadable('unsupported');
  reading.writeAside(linesOf([info.Title, info.Subject, info.Keywords, info.Author]));
  const bookmarks = (await pdf.getOutline()) ?? [];
  for (const { title, items } of bookmarks) {
    reading.writeAside(linesOf([title]));
    for (const item of items) bookmarks.push(item);
  }
  await readAttached(pdf, attached, reading, files);
}

async function readFiles(pdf: PDFDocumentProxy, reading: Reading, files: Buffer[]): Promise<void> {
  const attached = new Set((await pdf.getAttachments())?.keys());
  await attempt(reading, async () => {
    for (let number = 1; number <= pdf.numPages; number += 1) {
      const page = await pdf.getPage(number);
      for (const { fileId } of (await page.getAnnotations({ intent: 'any' })) as Annotation[])
        if (fileId) attached.add(fileId);
    }
  });
  await readAttached(pdf, attached, reading, files);
}

async function readAttached(
  pdf: PDFDocumentProxy,
  ids: Set<string>,
  reading: Reading,
  files: Buffer[],
): Promise<void> {
  const named = await pdf.getAttachments();
  for (const id of ids) {
    reading.writeAside(linesOf([named?.get(id)?.filename]));
    const content = named?.get(id)?.content ?? (await pdf.getAttachmentContent(id));
    if (!content) continue; // Only a reference to a file elsewhere.
    reading.unpack(content.length);
    files.push(Buffer.from(content));
  }
}

/** A wide gap separates the cells of a table. */
async function pageText(page: PDFPageProxy): Promise<string> {
  let text = '';
  let last: TextItem | null = null;
  let gap = '';
  for (const item of (await page.getTextContent()).items) {
    if (!('str' in item)) continue;
    if (item.str.trim() === '') gap ||= item.str;
    else {
      text += (last === null ? '' : gapBetween(last, item, gap)) + item.str;
      [last, gap] = [item, ''];
    }
    if (item.hasEOL) gap = '\n';
  }
  return text === '' ? '' : `${text}\n`;
}

/** `found` is what PDF.js put between the two. It misses gaps between text that was drawn separately. */
function gapBetween(left: TextItem, right: TextItem, found: string): string {
  const [a, b, , , x, y] = left.transform as [number, number, number, number, number, number];
  const [dx, dy] = [right.transform[4] - x, right.transform[5] - y];
  const [scale, size] = [Math.hypot(a, b), Math.max(left.height, right.height)];
  if (found === '\n' || Math.abs(dy * a - dx * b) / scale > size) return '\n';
  if (left.dir !== 'ltr' || right.dir !== 'ltr') return found;
  const distance = (dx * a + dy * b) / scale - left.width;
  if (Math.abs(distance) > size) return '\t';
  return distance > size / 4 ? ' ' : found;
}

const linesOf = (values: readonly unknown[]): string =>
  values.map((value) => (typeof value === 'string' && value !== '' ? `${value}\n` : '')).join('');

/** A field's name is its label, as in `BSN: 123456782`. An empty field or a box that is not ticked says nothing. */
function annotationText({ contentsObj, fieldName = '', fieldValue, textContent = [] }: Annotation): string {
  const value = linesOf([fieldValue].flat()).replace(/^Off\n$/, '');
  return (value && `${fieldName}: ${value}`) + linesOf([contentsObj?.str, ...(value ? [] : textContent)]);
}

/** A font that does not say which characters its shapes stand for yields their numbers, many of them control characters. */
const isGarbled = (text: string): boolean =>
  text.length >= 20 &&
  (text.replace(/[^\0-\x1f\ufffd]+/g, '').length * 12 > text.length ||
    text.replace(/[^\ue000-\uf8ff]+/g, '').length * 2 > text.length);

const scaleOf = (matrix: ArrayLike<number> | null): number =>
  matrix ? Math.abs(matrix[0]! * matrix[3]! - matrix[1]! * matrix[2]!) : 1;

/**
 * Decides whether a PDF page with little text shows its content as a picture, or as letters drawn as outlines.
 * Pictures are left out of the list of operators, but the transformation that stretches a unit square for each is
 * not.
 */
async function isPicturePage(page: PDFPageProxy, hasText: boolean): Promise<boolean> {
  const { OPS } = await import('unpdf/pdfjs');
  const { fnArray, argsArray } = await page.getOperatorList();
  const saved: number[] = [];
  let [scale, pictureArea, pathNumbers, hasPattern] = [1, 0, 0, false];
  for (const [index, operator] of fnArray.entries()) {
    const operands = argsArray[index];
    if (operator === OPS.save || operator === OPS.paintFormXObjectBegin || operator === OPS.beginAnnotation)
      saved.push(scale);
    if (operator === OPS.restore || operator === OPS.paintFormXObjectEnd || operator === OPS.endAnnotation)
      scale = saved.pop() ?? 1;
    if (operator === OPS.paintFormXObjectBegin) scale *= scaleOf(operands[0]);
    if (operator === OPS.beginAnnotation) scale = scaleOf(operands[2]) * scaleOf(operands[3]);
    if (operator === OPS.constructPath) pathNumbers += operands[1]?.[0]?.length ?? 0;
    if (operator === OPS.setFillColorN) hasPattern ||= operands[0] === 'TilingPattern';
    if (operator !== OPS.transform) continue;
    scale *= scaleOf(operands);
    if (scale >= PICTURE_AREA_MIN && fnArray[index + 1] !== OPS.transform) pictureArea += scale;
  }
  if (!hasText) return pictureArea > 0 || hasPattern || pathNumbers >= OUTLINES_ALONE;
  const [left = 0, bottom = 0, right = 0, top = 0] = page.view;
  return pictureArea >= SCAN_SHARE * (right - left) * (top - bottom) || pathNumbers >= OUTLINES_BESIDE_TEXT;
}
