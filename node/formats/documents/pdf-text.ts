/** Reads a PDF with PDF.js: pages, form fields, annotations, bookmarks and attached files. Nothing is drawn or executed. */
import type { PDFDocumentProxy, PDFPageProxy, TextItem } from 'unpdf/pdfjs';
import { Lock } from '#domain/kernel/lock.ts';
import { type ReaderContext, SCAN_CHARACTERS, tryRead, UnreadableError } from './reader-context.ts';

/** PDF.js skips what it cannot decode, and says so only in these warnings. */
const LOST_TEXT_WARNING =
  /Invalid stream|getContentStream|getTextContent - ignoring|Filter ".*" is not supported|Unterminated string/;

/** In square points: a unit square that is scaled to more than this holds a picture. */
const IMAGE_AREA_MIN = 1_000;
/** Beside some text, a picture smaller than this fraction of the page is a logo or a signature. */
const SCAN_AREA_RATIO = 0.2;
/** The numbers that describe paths. A glyph takes about 100, and a logo may take thousands. */
const PATH_NUMBERS_MIN = 1_000;
const PATH_NUMBERS_MIN_WITH_TEXT = 30_000;

interface Annotation {
  readonly contentsObj?: { readonly str: string };
  readonly fieldName?: string;
  readonly fieldValue?: unknown;
  readonly textContent?: readonly string[];
  readonly fileId?: string;
}

/** Warnings go to the global console, so only one PDF is open at a time. */
const consoleLock = new Lock();

export async function readPdf(bytes: Buffer, context: ReaderContext): Promise<void> {
  const files: Buffer[] = [];
  const read = context.filesOnly ? readFiles : readContent;
  await consoleLock.run(async () => {
    const { warn } = console;
    console.warn = (message: unknown): void => {
      if (LOST_TEXT_WARNING.test(String(message))) context.reportUnreadable('damaged');
    };
    try {
      await tryRead(context, () => withDocument(bytes, context, (pdf) => read(pdf, context, files)));
    } finally {
      console.warn = warn;
    }
  });
  if (!bytes.subarray(-64 * 1024).includes('%%EOF')) context.reportUnreadable('damaged');
  for (const file of files) await context.readFile(file);
}

async function withDocument(
  bytes: Buffer,
  context: ReaderContext,
  read: (pdf: PDFDocumentProxy) => Promise<void>,
): Promise<void> {
  const { getDocument, PasswordException, VerbosityLevel } = await import('unpdf/pdfjs');
  const task = getDocument({
    data: new Uint8Array(bytes), // A copy, since PDF.js takes ownership of the buffer.
    maxImageSize: 0, // Pictures are never decoded.
    verbosity: VerbosityLevel.WARNINGS,
    useWasm: false,
    useSystemFonts: false,
    BinaryDataFactory: class {
      /** Without the table of a Chinese, Japanese or Korean encoding, the text in that font is lost. */
      fetch({ kind }: { readonly kind: string }): Promise<never> {
        if (kind === 'cMapUrl') context.reportUnreadable('unsupported');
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
    throw isEncrypted ? new UnreadableError('encrypted') : error;
  } finally {
    await task.destroy();
  }
}

async function readContent(pdf: PDFDocumentProxy, context: ReaderContext, files: Buffer[]): Promise<void> {
  const attachmentIds = new Set((await pdf.getAttachments())?.keys());
  let isScan = false;
  let hasText = false;
  for (let pageNumber = 1; pageNumber <= pdf.numPages; pageNumber += 1) {
    const page = await pdf.getPage(pageNumber);
    const text = await extractPageText(page);
    context.write(text);
    for (const annotation of (await page.getAnnotations({ intent: 'any' })) as Annotation[]) {
      context.write(formatAnnotation(annotation));
      if (annotation.fileId) attachmentIds.add(annotation.fileId);
    }
    const visible = text.replace(/\s+/g, '');
    isScan ||=
      isGarbled(visible) || (visible.length < SCAN_CHARACTERS && (await isImagePage(page, visible !== '')));
    hasText ||= visible !== '';
    page.cleanup();
  }
  if (isScan || !hasText) context.reportUnreadable('no-text');
  const info = (await pdf.getMetadata()).info as Readonly<Record<string, unknown>>;
  // The pages of such a form only ask for Adobe Reader.
  if (info.IsXFAPresent && !info.IsAcroFormPresent) context.reportUnreadable('unsupported');
  context.writeAuxiliary(joinLines([info.Title, info.Subject, info.Keywords, info.Author]));
  const bookmarks = (await pdf.getOutline()) ?? [];
  for (const { title, items } of bookmarks) {
    context.writeAuxiliary(joinLines([title]));
    for (const item of items) bookmarks.push(item);
  }
  await readAttachments(pdf, attachmentIds, context, files);
}

async function readFiles(pdf: PDFDocumentProxy, context: ReaderContext, files: Buffer[]): Promise<void> {
  const attachmentIds = new Set((await pdf.getAttachments())?.keys());
  await tryRead(context, async () => {
    for (let pageNumber = 1; pageNumber <= pdf.numPages; pageNumber += 1) {
      const page = await pdf.getPage(pageNumber);
      for (const { fileId } of (await page.getAnnotations({ intent: 'any' })) as Annotation[])
        if (fileId) attachmentIds.add(fileId);
    }
  });
  await readAttachments(pdf, attachmentIds, context, files);
}

async function readAttachments(
  pdf: PDFDocumentProxy,
  ids: Set<string>,
  context: ReaderContext,
  files: Buffer[],
): Promise<void> {
  const attachments = await pdf.getAttachments();
  for (const id of ids) {
    context.writeAuxiliary(joinLines([attachments?.get(id)?.filename]));
    const content = attachments?.get(id)?.content ?? (await pdf.getAttachmentContent(id));
    if (!content) continue; // Only a reference to a file elsewhere.
    context.reserveUnpackedBytes(content.length);
    files.push(Buffer.from(content));
  }
}

/** A wide gap separates the cells of a table. */
async function extractPageText(page: PDFPageProxy): Promise<string> {
  let text = '';
  let last: TextItem | null = null;
  let gap = '';
  for (const item of (await page.getTextContent()).items) {
    if (!('str' in item)) continue;
    if (item.str.trim() === '') gap ||= item.str;
    else {
      text += (last === null ? '' : gapBetween(last, item, gap)) + item.str;
      last = item;
      gap = '';
    }
    if (item.hasEOL) gap = '\n';
  }
  return text === '' ? '' : `${text}\n`;
}

/** `defaultGap` is the separator from PDF.js. It misses gaps between text that was drawn separately. */
function gapBetween(left: TextItem, right: TextItem, defaultGap: string): string {
  const [a, b, , , x, y] = left.transform as [number, number, number, number, number, number];
  const dx = right.transform[4] - x;
  const dy = right.transform[5] - y;
  const scale = Math.hypot(a, b);
  const size = Math.max(left.height, right.height);
  if (defaultGap === '\n' || Math.abs(dy * a - dx * b) / scale > size) return '\n';
  if (left.dir !== 'ltr' || right.dir !== 'ltr') return defaultGap;
  const distance = (dx * a + dy * b) / scale - left.width;
  if (Math.abs(distance) > size) return '\t';
  return distance > size / 4 ? ' ' : defaultGap;
}

const joinLines = (values: readonly unknown[]): string =>
  values.map((value) => (typeof value === 'string' && value !== '' ? `${value}\n` : '')).join('');

/** A field's name is its label, as in `BSN: 123456782`. Empty fields and unticked boxes are skipped. */
function formatAnnotation({ contentsObj, fieldName = '', fieldValue, textContent = [] }: Annotation): string {
  const value = joinLines([fieldValue].flat()).replace(/^Off\n$/, '');
  return (value && `${fieldName}: ${value}`) + joinLines([contentsObj?.str, ...(value ? [] : textContent)]);
}

/** A font without a Unicode map yields glyph ids, many of which are control characters. */
const isGarbled = (text: string): boolean =>
  text.length >= 20 &&
  (text.replace(/[^\0-\x1f\ufffd]+/g, '').length * 12 > text.length ||
    text.replace(/[^\ue000-\uf8ff]+/g, '').length * 2 > text.length);

const areaScale = (matrix: ArrayLike<number> | null): number =>
  matrix ? Math.abs(matrix[0]! * matrix[3]! - matrix[1]! * matrix[2]!) : 1;

/**
 * Decides whether a PDF page with little text shows its content as a picture, or as letters drawn as outlines.
 * Pictures are left out of the list of operators, but the transformation that stretches a unit square for each is
 * not.
 */
async function isImagePage(page: PDFPageProxy, hasText: boolean): Promise<boolean> {
  const { OPS } = await import('unpdf/pdfjs');
  const { fnArray, argsArray } = await page.getOperatorList();
  const saved: number[] = [];
  let scale = 1;
  let imageArea = 0;
  let pathNumbers = 0;
  let hasPattern = false;
  for (const [index, operator] of fnArray.entries()) {
    const operands = argsArray[index];
    if (operator === OPS.save || operator === OPS.paintFormXObjectBegin || operator === OPS.beginAnnotation)
      saved.push(scale);
    if (operator === OPS.restore || operator === OPS.paintFormXObjectEnd || operator === OPS.endAnnotation)
      scale = saved.pop() ?? 1;
    if (operator === OPS.paintFormXObjectBegin) scale *= areaScale(operands[0]);
    if (operator === OPS.beginAnnotation) scale = areaScale(operands[2]) * areaScale(operands[3]);
    if (operator === OPS.constructPath) pathNumbers += operands[1]?.[0]?.length ?? 0;
    if (operator === OPS.setFillColorN) hasPattern ||= operands[0] === 'TilingPattern';
    if (operator !== OPS.transform) continue;
    scale *= areaScale(operands);
    if (scale >= IMAGE_AREA_MIN && fnArray[index + 1] !== OPS.transform) imageArea += scale;
  }
  if (!hasText) return imageArea > 0 || hasPattern || pathNumbers >= PATH_NUMBERS_MIN;
  const [left = 0, bottom = 0, right = 0, top = 0] = page.view;
  return (
    imageArea >= SCAN_AREA_RATIO * (right - left) * (top - bottom) ||
    pathNumbers >= PATH_NUMBERS_MIN_WITH_TEXT
  );
}
