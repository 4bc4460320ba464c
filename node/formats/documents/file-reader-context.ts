/** The context in which one file is read. It enforces the limits, and passes the file's text and pictures on to the sink. */
import type { UnreadableCause } from '#domain/policy/content/inspection.ts';
import { countPixels, readDimensions } from '#node/formats/pictures/dimensions.ts';
import { countBitmapPixels, readMetafileText, unwrapBitmap } from '#node/formats/pictures/metafile.ts';
import { isShapedLikePage, SMALL_LOGO_PIXELS_MAX } from '#node/formats/pictures/size-classes.ts';
import { decodeEmbeddedContent } from './encoded-text.ts';
import { isPicture, sniffMediaType } from './file-type.ts';
import {
  type DocumentLimits,
  type DocumentSink,
  type PicturePlacement,
  type ReaderContext,
  SCAN_CHARACTERS,
  UnreadableError,
} from './reader-context.ts';

export const MEDIA_TYPES = /^(?:image|audio|video)\/(?!svg)/;
const CHUNK_CHARACTERS = 64 * 1024;
/** A page scanned in black and white is rarely smaller, and a logo rarely larger. */
const LARGE_PICTURE_BYTES = 30_000;
/** A shorter text beside a large picture is a covering note. */
const COVERING_NOTE_CHARACTERS = 500;
/** Pictures wait in memory until the amount of text is known. */
const WAITING_PICTURE_BYTES_MAX = 50 * 1024 * 1024;

/** Drawings, and the original that Office keeps beside a picture with an effect. */
const DRAWING_TYPES = /^image\/(?:emf|wmf|x-svm|vnd\.ms-photo)$/;
/** As wide as a line of base64, and wider than words and account numbers. */
const BASE64_LINE = /[A-Za-z\d+/]{40}/;

/** For a picture of unknown dimensions: whether its undecoded part (everything but `bitmap`) is large enough to hold text. */
function mayHideText(file: Buffer, bitmap: Buffer | null): boolean {
  const type = sniffMediaType(file);
  if (isPicture(type) && !DRAWING_TYPES.test(type)) return true;
  return countBitmapPixels(file) - countPixels(bitmap && readDimensions(bitmap)) > SMALL_LOGO_PIXELS_MAX;
}

interface FileReaderOptions {
  readonly type: string;
  readonly limits: DocumentLimits;
  readonly sink: DocumentSink;
  readonly depth: number;
  /** Reads a file that was found inside this one. */
  readNested(bytes: Buffer): Promise<unknown>;
}

export class FileReaderContext implements ReaderContext {
  readonly #type: string;
  readonly #limits: DocumentLimits;
  readonly #sink: DocumentSink;
  readonly #depth: number;
  readonly #readNested: FileReaderOptions['readNested'];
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

  constructor({ type, limits, sink, depth, readNested }: FileReaderOptions) {
    this.#type = type;
    this.#limits = limits;
    this.#sink = sink;
    this.#depth = depth;
    this.#readNested = readNested;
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
    await this.#readNested(bytes);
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
    for (let offset = 0; offset < text.length;) {
      const full = offset + CHUNK_CHARACTERS;
      // A surrogate pair is not split.
      const end = (text.codePointAt(full - 1) ?? 0) > 0xffff ? full + 1 : full;
      this.#sink.text(text.slice(offset, end));
      offset = end;
    }
  }
}
