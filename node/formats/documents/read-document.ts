/**
 * Reads the text of a file, whose type is recognised by its content. Call it only in a confined process: it counts what it
 * unpacks, but limits on time and memory are the caller's.
 */
import { isDecodable } from '#domain/formats/mime/charset.ts';
import { readMboxMessages } from '#domain/formats/mime/mbox.ts';
import { asBuffer } from '#domain/formats/mime/text.ts';
import type { UnreadableCause } from '#domain/policy/content/inspection.ts';
import { readTar, readZip } from './archives.ts';
import { readBzip2 } from './bzip2.ts';
import { detectCompoundType, readCompoundFile } from './compound-document.ts';
import { unfoldQuotedFields } from './csv-text.ts';
import { readDicom } from './dicom-text.ts';
import { decodeEmbeddedContent } from './encoded-text.ts';
import { FileReaderContext, MEDIA_TYPES } from './file-reader-context.ts';
import {
  findArchiveOffset,
  isArchive,
  isCiphertext,
  isMarkup,
  isPicture,
  sniffMediaType,
} from './file-type.ts';
import { readGzip } from './gzip.ts';
import { writeHtmlText } from './html-text.ts';
import { detectPackageType, readOfficePackage } from './office-package.ts';
import { readPdf } from './pdf-text.ts';
import { decodePlainText, isBinary, isMisdecoded, readDeclaredCharset } from './plain-text.ts';
import {
  type DocumentLimits,
  type DocumentSink,
  type ReaderContext,
  toUnreadableCause,
  UnreadableError,
} from './reader-context.ts';
import { readRtf } from './rtf-text.ts';
import { readSevenZip } from './seven-zip.ts';
import { readXml } from './xml-text.ts';
import { readXz } from './xz.ts';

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
  const readNested = (nested: Buffer): Promise<string> => readDocument(nested, limits, sink, depth + 1);
  const context = new FileReaderContext({ type, limits, sink, depth, readNested });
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
