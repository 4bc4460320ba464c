/**
 * Collects the input for virus scanners: the message itself, and every file in it as the gateway decodes it.
 *
 * A scanner's own MIME parser misses what mail clients show. ClamAV, for example, ignores the second part of a multipart/signed, and
 * an attached message that begins with a field it does not know. It also reports many files that it could not open as clean, so the
 * document reader checks archives and documents.
 */

import { getFileName } from '#domain/formats/mime/attachment.ts';
import { encodeBase64 } from '#domain/formats/mime/base64.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { joinOctets, type Octets, sliceOctets, toOctets } from '#domain/formats/mime/octets.ts';
import { hasPartInEpilogue } from '#domain/formats/mime/stray-text.ts';
import { asBuffer, asciiBytes, concatChunks, findLine, latin1Text } from '#domain/formats/mime/text.ts';
import { decodedBody, decodedPrefix, hasUnknownEncoding } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { TnefError } from '#domain/formats/tnef/byte-cursor.ts';
import type { OutlookMessage } from '#domain/formats/tnef/outlook-message.ts';
import { createTnefBudget, readTnef } from '#domain/formats/tnef/read-tnef.ts';
import { extractSignedCmsContent } from '#domain/mail/structure/cms-structure.ts';
import { cmsKindFromPrefix, detectCmsKind } from '#domain/mail/structure/protection-kind.ts';
import type { UnreadableCause } from '#domain/policy/content/inspection.ts';
import type { UnscannableCause } from '#domain/policy/scan-result.ts';
import { detectCmsType } from '#node/formats/crypto/cms/cms-type.ts';
import { readCompressed } from '#node/formats/crypto/cms/compressed.ts';
import { readSigned } from '#node/formats/crypto/cms/read-signed.ts';
import {
  isArchive,
  isCiphertext,
  SIGNATURE_BYTES,
  sniffMediaType,
} from '#node/formats/documents/file-type.ts';
import { createBudgetedReader, type ReadDocument } from '#node/formats/inspection/document-budget.ts';
import {
  EMBEDDED_FILE_MARKER,
  extractCalendarContent,
  extractEncodedFiles,
  isCalendarOrCard,
  type SeparatedText,
  unfoldLines,
} from '#node/formats/inspection/embedded-files.ts';
import { CHECKED_FILE_BYTES_MAX, createScanCheckLimits } from '#node/formats/inspection/limits.ts';
import type { DocumentPort } from '#node/formats/inspection/port.ts';
import { type MailContent, parseContent, repairMime } from '#node/mail/pipeline/content/content.ts';
import { detectPartProtection, readDecodedHead } from '#node/mail/pipeline/content/protected-part.ts';
import {
  archiveMemberSizeLimit,
  type Scanner,
  scannerSizeLimit,
} from '#node/platform/config/scan-settings.ts';
import { createSealedScratch } from '#node/storage/spool/sealed-scratch.ts';
import { FileBatches } from './file-batches.ts';

const PARTS_MAX = 5000;
const CRLF_BYTES = 2;
/** Each level of wrapping is read again. The budget is a multiple of the message's size, and room for decompression. */
const READ_PASSES_MAX = 8;
const DECOMPRESSED_BYTES_MAX = 100 * 1024 * 1024;
/** The types, besides archives, that can be encrypted or contain files. */
const DOCUMENT_TYPES = /^application\/(?:pdf|rtf|mbox|x-ole-storage|vnd\.oasis\..*)$|[/+]xml$/;
const FILE_IN_HTML = /data:(?!image\/(?:png|jpeg|gif);)[^,]{0,200};base64,/i;
/** The reader recognises HTML by its first tag, which the text of a message may lack. */
const HTML_START = asciiBytes('<html>');
/** The first byte of what `gpg --sign` writes (RFC 9580 §5.6). */
const COMPRESSED_PACKET_TAGS = [0xa0, 0xa1, 0xa2, 0xa3, 0xc8];
const CAUSES: Readonly<Record<UnreadableCause, UnscannableCause>> = {
  encrypted: 'encrypted',
  'too-large': 'too-large',
  'too-deep': 'too-large',
  damaged: 'unsupported',
  unsupported: 'unsupported',
  'no-text': 'unsupported',
};

export interface ScanItems {
  /** Each is a message. The first is the original. */
  readonly messages: readonly Octets[];
  /** Set if some content cannot be scanned. */
  readonly unscannable: UnscannableCause | null;
}

interface UnpackPorts {
  readonly scratchFolder: string;
  readonly scanners: readonly Scanner[];
  readonly documents: DocumentPort;
  readonly signal?: AbortSignal;
}

/** Rejects with the code `unavailable` if a file has to be opened and no process can read it. */
export async function collectScanItems(message: MailContent, ports: UnpackPorts): Promise<ScanItems> {
  const unpacker = new Unpacker(message, ports);
  await unpacker.run();
  const isPlain = !unpacker.hasInnerFiles && [...walkEntities(message.entity)].every(isPlainBody);
  const files = isPlain ? [] : unpacker.files.messages();
  return { messages: [withRecognisableHeader(message.octets), ...files], unscannable: unpacker.unscannable };
}

/** One scanner of each type gets the message, and it may be any of them, so each type counts with its lowest limit. */
function maxScannedMemberBytes(scanners: readonly Scanner[]): number {
  const types = [...Map.groupBy(scanners, ({ type }) => type).values()];
  return Math.max(0, ...types.map((fallbacks) => Math.min(...fallbacks.map(archiveMemberSizeLimit))));
}

/** A message that has only such parts is scanned once. */
const isPlainBody = (entity: MimeEntity): boolean =>
  /^(?:multipart\/alternative|text\/plain|text\/html)$/.test(entity.contentType.value) &&
  entity.defects.length === 0 &&
  entity.end - entity.epilogueStart <= CRLF_BYTES &&
  getFileName(entity) === '';

/** A fragment of a message, an encoded multipart or compressed OpenPGP data. `head` is the start of the decoded body. */
function isUnsupportedContainer(entity: MimeEntity, fileName: string, head: Buffer): boolean {
  const type = entity.contentType.value;
  const isEncodedMultipart = type.startsWith('multipart/') && entity.defects.includes('encoded-composite');
  const isCompressedOpenPgp =
    /\.(?:pgp|gpg)$/i.test(fileName) && COMPRESSED_PACKET_TAGS.includes(head[0] ?? 0);
  return type === 'message/partial' || isEncodedMultipart || isCompressedOpenPgp;
}

class Unpacker {
  readonly files: FileBatches;
  unscannable: UnscannableCause | null = null;
  readonly #scratchFolder: string;
  /** A larger part is not decoded, because no scanner would take it. */
  readonly #partBytesMax: number;
  readonly #memberBytesMax: number;
  readonly #readDocument: ReadDocument;
  readonly #signal: AbortSignal | undefined;
  /** A work queue: nested messages are appended during iteration. */
  readonly #messages: MailContent[];
  readonly #tnef = createTnefBudget();
  #partsLeft = PARTS_MAX;
  #bytesLeft: number;

  constructor(message: MailContent, { scratchFolder, scanners, documents, signal }: UnpackPorts) {
    this.files = new FileBatches(scratchFolder);
    this.#scratchFolder = scratchFolder;
    this.#partBytesMax = Math.max(0, ...scanners.map(scannerSizeLimit));
    this.#memberBytesMax = maxScannedMemberBytes(scanners);
    this.#readDocument = createBudgetedReader(documents, createScanCheckLimits());
    this.#signal = signal;
    this.#messages = [message];
    this.#bytesLeft = READ_PASSES_MAX * message.octets.sizeBytes + DECOMPRESSED_BYTES_MAX;
  }

  get hasInnerFiles(): boolean {
    return this.#messages.length > 1;
  }

  async run(): Promise<void> {
    // The repair reveals the parts of a malformed message that lenient clients show.
    for (const message of this.#messages) await this.#readPart(repairMime(message, true));
  }

  async #readPart(part: MailContent): Promise<void> {
    const { octets, entity } = part;
    const type = entity.contentType.value;
    if (this.#partsLeft-- <= 0) return this.#markUnscannable('too-large');
    // A bounce may quote only the header of an encrypted message.
    if (entity.end - entity.bodyStart <= CRLF_BYTES) return;
    const protection = detectPartProtection(part);
    if (protection?.kind === 'encrypted') this.#markUnscannable('encrypted');
    if (entity.children.length === 0) {
      if (entity.end - entity.bodyStart > this.#partBytesMax) return this.#markUnscannable('too-large');
      if (hasUnknownEncoding(entity)) this.#markUnscannable('unsupported');
      const isHtml = type === 'text/html' || /\.html?$/i.test(getFileName(entity));
      this.files.add(decodedBody(octets, entity), entity.end - entity.bodyStart, isHtml);
      const isWrapper =
        /^(?:cms|file)$/.test(protection?.form ?? '') &&
        /^(?:signed|compressed)$/.test(detectCmsKind(octets, entity));
      return isWrapper ? this.#unwrap(part) : this.#readContainer(part);
    }
    if (type.startsWith('multipart/') && hasPartInEpilogue(octets, entity))
      this.#markUnscannable('unsupported');
    // The repair does not reach into signed parts, so they are read as messages of their own.
    for (const child of entity.children)
      if (/^message\/|^multipart\/signed$/.test(type))
        this.#addMessage(sliceOctets(octets, child.start, child.end));
      else await this.#readPart({ octets, entity: child });
  }

  async #readContainer(part: MailContent): Promise<void> {
    const { octets, entity } = part;
    const declaredType = entity.contentType.value;
    const name = getFileName(entity);
    const head = Buffer.from(readDecodedHead(part, SIGNATURE_BYTES), 'latin1');
    const type = sniffMediaType(head);
    const cms = cmsKindFromPrefix(head);
    const readBody = (): Buffer => asBuffer(concatChunks(decodedBody(octets, entity)));
    const mayEndInZip =
      type === 'application/octet-stream' || /\.(?:zip|(?:doc|xls|ppt)[xm]|od[tsp])$/i.test(name);
    const isMessage = /^message\/(?:rfc822|global)$/.test(declaredType) || /\.eml$/i.test(name);
    if (isUnsupportedContainer(entity, name, head)) this.#markUnscannable('unsupported');
    else if (isCiphertext(type)) this.#markUnscannable('encrypted');
    else if (type === 'application/vnd.ms-tnef') this.#readWinmail(readBody());
    else if (cms === 'compressed' || (cms === 'signed' && extractSignedCmsContent([readBody()])))
      await this.#unwrap(part);
    else if (isCalendarOrCard(head))
      this.#addEmbedded(extractCalendarContent(latin1Text(unfoldLines(readBody()))));
    else if (isArchive(type) || DOCUMENT_TYPES.test(type)) await this.#checkDocument(readBody());
    else if (mayEndInZip && isArchive(sniffMediaType(readBody()))) await this.#checkDocument(readBody());
    else if (isMessage || (type === 'message/rfc822' && !isPlainBody(entity)))
      this.#addMessage(this.#writeToScratch(decodedBody(octets, entity)));
    else if (type === 'text/html' || declaredType === 'text/html') {
      if (findLine(decodedBody(octets, entity), FILE_IN_HTML))
        await this.#checkDocument(Buffer.concat([HTML_START, readBody()]));
    } else if (type.startsWith('text/') && findLine(decodedBody(octets, entity), EMBEDDED_FILE_MARKER))
      this.#addEmbedded(extractEncodedFiles(latin1Text(readBody())));
  }

  async #checkDocument(bytes: Buffer): Promise<void> {
    if (bytes.length > CHECKED_FILE_BYTES_MAX) return this.#markUnscannable('too-large');
    const { unreadable, files = [] } = await this.#readDocument(
      { bytes, isText: false, depth: 0 },
      { kind: 'check', memberBytesMax: this.#memberBytesMax },
    );
    this.#signal?.throwIfAborted();
    for (const cause of unreadable) this.#markUnscannable(CAUSES[cause]);
    for (const file of files) this.#addFile('', [file]);
  }

  #addEmbedded({ files, unreadable }: SeparatedText): void {
    if (unreadable) this.#markUnscannable(CAUSES[unreadable]);
    for (const { name, bytes } of files) this.#addFile(name, [bytes]);
  }

  #readWinmail(bytes: Buffer): void {
    const addContents = ({ text, html, files, objects }: OutlookMessage): void => {
      this.#addEmbedded(extractEncodedFiles(text));
      if (html) this.#addFile('', [html.octets], 'text/html');
      for (const object of objects) this.#addFile('', [object]);
      for (const file of files)
        if (file.kind === 'message') addContents(file.message);
        else this.#addFile(file.name, [file.octets]);
    };
    try {
      addContents(readTnef(bytes, this.#tnef, () => this.#markUnscannable('unsupported')));
    } catch (error) {
      if (!(error instanceof TnefError)) throw error;
      this.#markUnscannable('unsupported');
    }
  }

  /** Takes the content out of an opaque signature or S/MIME compression. */
  async #unwrap(part: MailContent): Promise<void> {
    const type = detectCmsType(decodedPrefix(part.octets, part.entity));
    if (type !== 'signed' && type !== 'compressed') return this.#markUnscannable('unsupported');
    const scratch = createSealedScratch(this.#scratchFolder);
    const source = { cms: decodedBody(part.octets, part.entity), onContent: scratch.write };
    const bytesMax = Math.min(DECOMPRESSED_BYTES_MAX, Math.max(0, this.#bytesLeft));
    const isUnwrapped =
      type === 'signed'
        ? readSigned(source).complete
        : (await readCompressed({ ...source, bytesMax })).outcome === 'decompressed';
    const content = scratch.octets();
    if (isUnwrapped && content.sizeBytes > 0) {
      // A signed document has no header. Signed MIME that exceeds the parser's limits is reported as such.
      const header = parseContent(content)?.entity.header;
      const isDocument = header !== undefined && firstValue(header, 'content-type') === null;
      return isDocument ? this.#addFile('', content.chunks()) : this.#addMessage(content);
    }
    scratch.close();
    this.#bytesLeft -= content.sizeBytes;
    const isDetachedSignature =
      part.entity.contentType.value.endsWith('-signature') && content.sizeBytes === 0;
    if (!isUnwrapped && !isDetachedSignature) this.#markUnscannable('unsupported');
  }

  /** The file may be a container too, so it becomes a message with one part. Only its extension matters. */
  #addFile(name: string, chunks: Iterable<Uint8Array>, type = 'application/octet-stream'): void {
    const header = `Content-Type: ${type}; name=file${/\.\w{1,9}$/.exec(name) ?? ''}\r\nContent-Transfer-Encoding: base64\r\n\r\n`;
    this.#addMessage(joinOctets([toOctets(asciiBytes(header)), this.#writeToScratch(encodeBase64(chunks))]));
  }

  #addMessage(octets: Octets): void {
    this.#bytesLeft -= octets.sizeBytes;
    const message = this.#bytesLeft >= 0 && this.#messages.length < PARTS_MAX ? parseContent(octets) : null;
    if (message) this.#messages.push(message);
    else this.#markUnscannable('too-large');
  }

  #writeToScratch(chunks: Iterable<Uint8Array>): Octets {
    const scratch = createSealedScratch(this.#scratchFolder);
    for (const piece of chunks) scratch.write(piece);
    return scratch.octets();
  }

  #markUnscannable(cause: UnscannableCause): void {
    this.unscannable ??= cause;
  }
}

/** ClamAV decodes MIME only if it recognises a message by its first field. */
function withRecognisableHeader(message: Octets): Octets {
  const start = latin1Text(message.slice(0, Math.min(message.sizeBytes, 10)));
  return start === 'Received: '
    ? message
    : joinOctets([toOctets(asciiBytes('Return-Path: <>\r\n')), message]);
}
