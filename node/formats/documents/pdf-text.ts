/** Reads a PDF with PDF.js: pages, form fields, annotations, bookmarks and attached files. Nothing is executed. */
import type { PDFDocumentProxy } from 'unpdf/pdfjs';
import { Lock } from '#domain/kernel/lock.ts';
import { readDrawing } from './pdf-drawing.ts';
import { withoutGlyphOutlines } from './pdf-fonts.ts';
import { isGarbled } from './pdf-garbled.ts';
import { readSpacedLines } from './pdf-letter-spacing.ts';
import { PageWriter } from './pdf-page-writer.ts';
import { PdfPictures } from './pdf-pictures.ts';
import { type Annotation, joinLines, joinRuns, readTextRuns } from './pdf-runs.ts';
import { hasUnmappedWord } from './pdf-unmapped.ts';
import { type ReaderContext, tryRead, UnreadableError } from './reader-context.ts';

/** PDF.js skips what it cannot decode, and says so only in these warnings. */
const LOST_TEXT_WARNING =
  /Invalid stream|getContentStream|getTextContent - ignoring|Filter ".*" is not supported|Unterminated string/;

/** How many times longer a pixel takes to decode in JPEG 2000 than in JPEG. */
const JPEG_2000_SLOWDOWN = 12;
/** In bytes from the end. Without the marker there, the file counts as truncated. */
const END_MARKER_DISTANCE_MAX = 64 * 1024;

/** Warnings go to the global console, so only one PDF is open at a time. */
const consoleLock = new Lock();

/** Receives each attached file. They are read after the PDF is closed, because one of them may be a PDF too. */
type FileCollector = (file: Buffer) => void;

export async function readPdf(bytes: Buffer, context: ReaderContext): Promise<void> {
  const files: Buffer[] = [];
  const onFile: FileCollector = (file) => files.push(file);
  const pictures = new PdfPictures(context);
  await consoleLock.run(async () => {
    const { warn } = console;
    console.warn = (message: unknown): void => {
      if (LOST_TEXT_WARNING.test(String(message))) context.reportUnreadable('damaged');
    };
    try {
      await tryRead(context, () =>
        withDocument(bytes, context, 0, (pdf) =>
          context.filesOnly ? readFiles(pdf, context, onFile) : readContent(pdf, context, onFile, pictures),
        ),
      );
      console.warn = (): void => {}; // A damaged picture loses no text.
      await tryRead(context, () =>
        pictures.report((pixelsMax, read) => withPictures(bytes, context, pixelsMax, read)),
      );
    } finally {
      console.warn = warn;
    }
  });
  if (!bytes.subarray(-END_MARKER_DISTANCE_MAX).includes('%%EOF')) context.reportUnreadable('damaged');
  for (const file of files) await context.readFile(file);
}

async function withPictures(
  bytes: Buffer,
  context: ReaderContext,
  pixelsMax: number,
  read: (pdf: PDFDocumentProxy) => Promise<void>,
): Promise<void> {
  const { registerImageDecoders } = await import('unpdf');
  registerImageDecoders(); // For CCITT, JBIG2 and JPEG 2000.
  const slowdown = bytes.includes('JPXDecode') ? JPEG_2000_SLOWDOWN : 1;
  await withDocument(bytes, context, pixelsMax / slowdown, read);
}

/** Pictures of more than `pixelsMax` are not decoded. */
async function withDocument(
  bytes: Buffer,
  context: ReaderContext,
  pixelsMax: number,
  read: (pdf: PDFDocumentProxy) => Promise<void>,
): Promise<void> {
  const { getDocument, PasswordException, VerbosityLevel } = await import('unpdf/pdfjs');
  const task = getDocument({
    data: new Uint8Array(bytes), // A copy, since PDF.js takes ownership of the buffer.
    maxImageSize: pixelsMax,
    verbosity: VerbosityLevel.WARNINGS,
    fontExtraProperties: true,
    ...withoutGlyphOutlines(),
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

async function readContent(
  pdf: PDFDocumentProxy,
  context: ReaderContext,
  onFile: FileCollector,
  pictures: PdfPictures,
): Promise<void> {
  const attachmentIds = new Set((await pdf.getAttachments())?.keys());
  const pageWriter = new PageWriter(context);
  let hasText = false;
  let spacedLines = '';
  try {
    for (let pageNumber = 1; pageNumber <= pdf.numPages; pageNumber += 1) {
      const page = await pdf.getPage(pageNumber);
      const runs = await readTextRuns(page);
      const annotations = (await page.getAnnotations({ intent: 'any' })) as Annotation[];
      pageWriter.write(runs, annotations, page.rotate);
      if (!context.isPreview) spacedLines += await readSpacedLines(page, runs);
      for (const { fileId } of annotations) if (fileId) attachmentIds.add(fileId);
      const visible = joinRuns(runs).replace(/\s+/g, '');
      const drawing = await readDrawing(page);
      if (isGarbled(runs) || (await hasUnmappedWord(page, runs, drawing.glyphsByFont)))
        context.reportUnreadable('no-text');
      pictures.addPage(page, drawing, runs, visible.length);
      hasText ||= visible !== '';
      page.cleanup();
    }
  } finally {
    pageWriter.end();
    context.writeAuxiliary(spacedLines);
  }
  if (!hasText) context.reportUnreadable('no-text');
  await readMetadata(pdf, context);
  await readAttachments(pdf, attachmentIds, context, onFile);
}

/** The document's properties and bookmarks. */
async function readMetadata(pdf: PDFDocumentProxy, context: ReaderContext): Promise<void> {
  const info = (await pdf.getMetadata()).info as Readonly<Record<string, unknown>>;
  // XFA data is not read, and may hold values that no page or field shows.
  if (info.IsXFAPresent) context.reportUnreadable('unsupported');
  context.writeAuxiliary(joinLines([info.Title, info.Subject, info.Keywords, info.Author]));
  const bookmarks = (await pdf.getOutline()) ?? [];
  for (const { title, items } of bookmarks) {
    context.writeAuxiliary(joinLines([title]));
    for (const item of items) bookmarks.push(item);
  }
}

async function readFiles(
  pdf: PDFDocumentProxy,
  context: ReaderContext,
  onFile: FileCollector,
): Promise<void> {
  const attachmentIds = new Set((await pdf.getAttachments())?.keys());
  await tryRead(context, async () => {
    for (let pageNumber = 1; pageNumber <= pdf.numPages; pageNumber += 1) {
      const page = await pdf.getPage(pageNumber);
      for (const { fileId } of (await page.getAnnotations({ intent: 'any' })) as Annotation[])
        if (fileId) attachmentIds.add(fileId);
    }
  });
  await readAttachments(pdf, attachmentIds, context, onFile);
}

async function readAttachments(
  pdf: PDFDocumentProxy,
  ids: Set<string>,
  context: ReaderContext,
  onFile: FileCollector,
): Promise<void> {
  const attachments = await pdf.getAttachments();
  for (const id of ids) {
    context.writeAuxiliary(joinLines([attachments?.get(id)?.filename]));
    const content = attachments?.get(id)?.content ?? (await pdf.getAttachmentContent(id));
    if (!content) continue; // Only a reference to a file elsewhere.
    context.reserveUnpackedBytes(content.length);
    onFile(Buffer.from(content));
  }
}
