/**
 * Reads the text of a file, whose type is recognised by its content. Call it only in a confined process: it counts what it
 * unpacks, but limits on time and memory are the caller's.
 */
import { isDecodable } from '#domain/formats/mime/charset.ts';
import { readMboxMessages } from '#domain/formats/mime/mbox.ts';
import { asBuffer } from '#domain/formats/mime/text.ts';
import type { UnreadableCause } from '#domain/policy/content/inspection.ts';
import { countPixels, readDimensions } from '#node/formats/pictures/dimensions.ts';
import { countBitmapPixels, readMetafileText, unwrapBitmap } from '#node/formats/pictures/metafile.ts';
import { isShapedLikePage, SMALL_LOGO_PIXELS_MAX } from '#node/formats/pictures/size-classes.ts';
import { readGzip, readTar, readZip } from './archives.ts';
import { readBzip2 } from './bzip2.ts';
import { detectCompoundType, readCompoundFile } from './compound-document.ts';
import { unfoldQuotedFields } from './csv-text.ts';
import { readDicom } from './dicom-text.ts';
import { decodeEmbeddedContent } from './encoded-text.ts';
import {
  findArchiveOffset,
  isArchive,
  isCiphertext,
  isMarkup,
  isPicture,
  sniffMediaType,
} from './file-type.ts';
import { writeHtmlText } from './html-text.ts';
import { detectPackageType, readOfficePackage } from './office-package.ts';
import { readPdf } from './pdf-text.ts';
import { decodePlainText, isBinary, isMisdecoded, readDeclaredCharset } from './plain-text.ts';
import {
  type DocumentLimits,
  type DocumentSink,
  type PicturePlacement,
  type ReaderContext,
  SCAN_CHARACTERS,
  toUnreadableCause,
  UnreadableError,
} from './reader-context.ts';
import { readRtf } from './rtf-text.ts';
import { readSevenZip } from './seven-zip.ts';
import { readXml } from './xml-text.ts';
import { readXz } from './xz.ts';

const CHUNK_CHARACTERS = 64 * 1024;
/** A page scanned in black and white is rarely smaller, and a logo rarely larger. */
const LARGE_PICTURE_BYTES = 30_000;
/** A shorter text beside a large picture is a covering note. */
const COVERING_NOTE_CHARACTERS = 500;
/** Pictures wait in memory until the amount of text is known. */
const WAITING_PICTURE_BYTES_MAX = 50 * 1024 * 1024;

type Reader = (bytes: Buffer, context: ReaderContext) => Promise<void> | void;

const READERS: Readonly<Record<string, Reader>> = {
  'application/dicom': readDicom,
  'application/gzip': readGzip,
  'application/pdf': readPdf,
  'application/rtf': readRtf,
  'application/x-7z-compressed': readSevenZip,
  'application/x-bzip2': readBzip2,
  'application/x-ole-storage': readCompoundFile,
  'application/x-tar': readTar,
  'application/x-xz': readXz,
  'application/xml': readXml,
  'image/svg+xml': readXml,
  'text/html': readHtml,
  'text/plain': readText,
  'text/x-script': readText,
};
const MEDIA_TYPES = /^(?:image|audio|video)\/(?!svg)/;
/** Drawings, and the original that Office keeps beside a picture with an effect. */
const DRAWING_TYPES = /^image\/(?:emf|wmf|x-svm|vnd\.ms-photo)$/;
/** As wide as a line of base64, and wider than words and account numbers. */
const BASE64_LINE = /[A-Za-z\d+/]{40}/;

/** The media type. Unlike `sniffMediaType`, it opens containers to tell Office documents apart. */
async function detectType(bytes: Uint8Array): Promise<string> {
  const signature = sniffMediaType(bytes);
  try {
    if (signature === 'application/zip') return (await detectPackageType(asBuffer(bytes))) ?? signature;
    return signature === 'application/x-ole-storage' ? detectCompoundType(asBuffer(bytes)) : signature;
  } catch {
    return signature; // Reading it reports the damage.
  }
}

/** Returns the media type. Any failure, including one in the sink, marks the innermost file as unreadable. */
export async function readDocument(
  bytes: Uint8Array,
  limits: DocumentLimits,
  sink: DocumentSink,
  depth = 0,
): Promise<string> {
  const type = await detectType(bytes);
  if (sink.file?.(type, depth, bytes) === false) return type;
  const context = new FileReaderContext(type, limits, sink, depth);
  try {
    if (depth > limits.depthMax) throw new UnreadableError('too-deep');
    if (isMarkup(type) && !isDecodable(readDeclaredCharset(asBuffer(bytes), { isMarkup: true }), bytes))
      context.reportUnreadable('unsupported');
    const file = asBuffer(bytes);
    const signature = sniffMediaType(bytes);
    const leading = file.subarray(0, isArchive(signature) ? findArchiveOffset(file) : 0);
    if (/\S/.test(leading.toString())) await context.readFile(leading);
    const content = signature === 'application/zip' ? file : file.subarray(leading.length);
    await selectReader(signature, type)(content, context);
    if (!context.isPreview && !/^text\/|xml$/.test(signature)) await context.readBase64();
    if (context.isScan()) context.reportUnreadable('no-text');
  } catch (error) {
    context.reportUnreadable(toUnreadableCause(error));
  }
  context.submitWaitingPictures();
  context.end();
  return type;
}

function selectReader(signature: string, type: string): Reader {
  if (signature === 'application/zip') return type === signature ? readZip : readOfficePackage;
  if (signature.startsWith('application/vnd.oasis.')) return readXml;
  if (signature === 'message/rfc822') return (bytes, context) => context.readMessage(bytes);
  if (signature === 'application/mbox') return readMbox;
  if (isPicture(type)) return (bytes, context) => context.readPicture(bytes);
  let cause: UnreadableCause = 'unsupported';
  if (isCiphertext(type)) cause = 'encrypted';
  else if (MEDIA_TYPES.test(type)) cause = 'no-text';
  return READERS[signature] ?? ((_, context) => context.reportUnreadable(cause));
}

async function readText(bytes: Buffer, context: ReaderContext): Promise<void> {
  const text = decodePlainText(bytes);
  if (!context.filesOnly && isMisdecoded(bytes, text)) context.reportUnreadable('unsupported');
  if (/^-----BEGIN PGP MESSAGE-----/m.test(text)) context.reportUnreadable('encrypted');
  // The type was recognised by the beginning alone. Binary data or UTF-16 may follow.
  if (/[^\0]\0[^\0]\0[^\0]\0/.test(text) || isBinary(text.replace(/\0{16,}/g, '')))
    context.reportUnreadable('unsupported');
  await writeDecoded(context.isPreview ? text : unfoldQuotedFields(text), context);
}

async function writeDecoded(text: string, context: ReaderContext): Promise<void> {
  if (context.isPreview) context.write(text);
  if (context.filesOnly || context.isPreview) return;
  const { texts, files } = decodeEmbeddedContent(text);
  context.write(texts.join('\n'));
  for (const file of files) await context.readEmbedded(file);
}

async function readHtml(bytes: Buffer, context: ReaderContext): Promise<void> {
  const embedded: Buffer[] = [];
  const html = decodePlainText(bytes, { isMarkup: true });
  if (!context.filesOnly && isMisdecoded(bytes, html)) context.reportUnreadable('unsupported');
  const chunks: string[] = [];
  writeHtmlText(
    html,
    (text) => chunks.push(text),
    (file) => embedded.push(file),
  );
  await writeDecoded(chunks.join(''), context);
  for (const file of embedded) await context.readEmbedded(file);
}

async function readMbox(bytes: Buffer, context: ReaderContext): Promise<void> {
  for (const message of readMboxMessages([bytes], 'mboxrd', Number.POSITIVE_INFINITY))
    await context.readFile(message!);
}

/** For a picture of unknown dimensions: whether its undecoded part (everything but `bitmap`) is large enough to hold text. */
function mayHideText(file: Buffer, bitmap: Buffer | null): boolean {
  const type = sniffMediaType(file);
  if (isPicture(type) && !DRAWING_TYPES.test(type)) return true;
  return countBitmapPixels(file) - countPixels(bitmap && readDimensions(bitmap)) > SMALL_LOGO_PIXELS_MAX;
}

class FileReaderContext implements ReaderContext {
  readonly #type: string;
  readonly #limits: DocumentLimits;
  readonly #sink: DocumentSink;
  readonly #depth: number;
  readonly #reported = new Set<UnreadableCause>();
  #pending = '';
  /** The chunks of text that may hold base64. */
  #encoded = '';
  #isLineOpen = false;
  #visibleCharacters = 0;
  #pictures = 0;
  #largePictures = 0;
  readonly #waitingPictures: Buffer[] = [];
  #waitingPictureBytes = 0;

  constructor(type: string, limits: DocumentLimits, sink: DocumentSink, depth: number) {
    this.#type = type;
    this.#limits = limits;
    this.#sink = sink;
    this.#depth = depth;
  }

  get filesOnly(): boolean {
    return this.#sink.filesOnly ?? false;
  }

  get isPreview(): boolean {
    return this.#sink.isPreview ?? false;
  }

  get hasOcr(): boolean {
    return this.#sink.pictures?.hasOcr ?? false;
  }

  write(text: string): void {
    if (this.filesOnly) return;
    for (let offset = 0; offset < text.length; offset += 1)
      if (text.charCodeAt(offset) > 0x20) this.#visibleCharacters += 1;
    this.writeAuxiliary(text);
  }

  writeAuxiliary(text: string): void {
    if (this.filesOnly) return;
    const allowed = text.slice(0, Math.max(0, this.#limits.characters));
    this.#limits.characters -= allowed.length;
    this.#pending += allowed;
    if (allowed !== '') this.#isLineOpen = !allowed.endsWith('\n');
    if (this.#pending.length >= CHUNK_CHARACTERS) this.#flush();
    if (allowed.length < text.length) throw new UnreadableError('too-large');
  }

  reportPicture(sizeBytes: number): void {
    this.#pictures += 1;
    if (sizeBytes >= LARGE_PICTURE_BYTES) this.#largePictures += 1;
  }

  wantsPicture(isPageSized: boolean): boolean {
    const hasRoom = isPageSized || this.#waitingPictureBytes < WAITING_PICTURE_BYTES_MAX;
    return hasRoom && (this.#sink.pictures?.wants(isPageSized) ?? false);
  }

  readPicture(file: Buffer, isPageSized?: boolean): void {
    if (this.filesOnly) return;
    this.writeAuxiliary(readMetafileText(file));
    let bytes = file;
    if (readDimensions(file) === null) {
      const bitmap = unwrapBitmap(file);
      if (mayHideText(file, bitmap)) this.#submitPicture(file, 'attached');
      bytes = bitmap ?? file;
    }
    if (isPageSized ?? isShapedLikePage(readDimensions(bytes))) this.#submitPicture(bytes, 'page');
    else if (this.#waitingPictureBytes >= WAITING_PICTURE_BYTES_MAX) this.#submitPicture(bytes, 'attached');
    else {
      this.#waitingPictures.push(bytes);
      this.#waitingPictureBytes += bytes.length;
    }
  }

  readFigure(bytes: Buffer): void {
    this.#submitPicture(bytes, 'figure');
  }

  /** Passes the waiting pictures to the sink, each as an illustration if the document has enough text for it. */
  submitWaitingPictures(): void {
    const large = new Set(this.#waitingPictures.filter(({ length }) => length >= LARGE_PICTURE_BYTES));
    const charactersNeeded = Math.max(
      COVERING_NOTE_CHARACTERS,
      (large.size + this.#largePictures) * SCAN_CHARACTERS,
    );
    for (const bytes of this.#waitingPictures.splice(0)) {
      const isIllustration = this.#visibleCharacters >= (large.has(bytes) ? charactersNeeded : 1);
      this.#submitPicture(bytes, isIllustration ? 'illustration' : 'attached');
    }
  }

  #submitPicture(bytes: Buffer, placement: PicturePlacement): void {
    const isAccepted = this.#sink.pictures?.add(bytes, placement) ?? placement === 'illustration';
    if (!isAccepted) this.reportUnreadable('no-text');
  }

  isScan(): boolean {
    const expected = Math.max(Math.min(this.#pictures, 1), this.#largePictures * SCAN_CHARACTERS);
    return this.#visibleCharacters < expected;
  }

  reportUnreadable(cause: UnreadableCause): void {
    if (!this.#reported.has(cause)) this.#sink.reportUnreadable(cause, this.#type);
    this.#reported.add(cause);
  }

  unpackedBytesLeft(): number {
    return this.#limits.unpackedBytes;
  }

  reserveUnpackedBytes(sizeBytes: number): void {
    if (sizeBytes > this.#limits.unpackedBytes) throw new UnreadableError('too-large');
    this.#limits.unpackedBytes -= sizeBytes;
  }

  async readFile(bytes: Buffer): Promise<void> {
    if (this.#limits.files <= 0) throw new UnreadableError('too-large');
    this.#limits.files -= 1;
    this.end();
    await readDocument(bytes, this.#limits, this.#sink, this.#depth + 1);
  }

  async readEmbedded(bytes: Buffer): Promise<void> {
    if (this.filesOnly) return this.readFile(bytes);
    const type = sniffMediaType(bytes);
    if (isPicture(type)) this.readPicture(bytes);
    else if (MEDIA_TYPES.test(type)) this.reportPicture(bytes.length);
    else if (!type.startsWith('font/')) await this.readFile(bytes);
  }

  async readMessage(bytes: Buffer): Promise<void> {
    await this.#sink.message(bytes, this.#depth);
  }

  /** Reads any base64 in the text so far. The readers of plain text and markup decode it themselves, before they write. */
  async readBase64(): Promise<void> {
    this.end();
    const { texts, files } = decodeEmbeddedContent(this.#encoded);
    for (const text of texts.slice(1)) this.write(`${text}\n`);
    for (const file of files) await this.readEmbedded(file);
  }

  /** Ends the line, so that no word continues in the next file. */
  end(): void {
    if (this.#isLineOpen) this.#pending += '\n';
    this.#isLineOpen = false;
    this.#flush();
  }

  #flush(): void {
    const text = this.#pending;
    this.#pending = '';
    if (BASE64_LINE.test(text)) this.#encoded += text;
    for (let offset = 0; offset < text.length; ) {
      const full = offset + CHUNK_CHARACTERS;
      const end = (text.codePointAt(full - 1) ?? 0) > 0xffff ? full + 1 : full;
      this.#sink.text(text.slice(offset, end));
      offset = end;
    }
  }
}
