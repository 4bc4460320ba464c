/**
 * Splits a message into text, documents and unreadable parts. It parses only formats that the pipeline parses: MIME,
 * HTML, calendars, `winmail.dat`, and signed or compressed S/MIME. Documents are left to the confined process.
 *
 * A part's content determines how it is read. Its Content-Type determines only where its matches count.
 */
import { decodeBodyText } from '#domain/formats/mime/body-text.ts';
import { isDecodable } from '#domain/formats/mime/charset.ts';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { hasPartInEpilogue } from '#domain/formats/mime/stray-text.ts';
import { asBuffer, concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody, decodedPrefix, hasUnknownEncoding } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, parseMime } from '#domain/formats/mime/tree.ts';
import { TnefError } from '#domain/formats/tnef/byte-cursor.ts';
import { toMeeting } from '#domain/formats/tnef/meeting.ts';
import type { OutlookMessage } from '#domain/formats/tnef/outlook-message.ts';
import { readTnef } from '#domain/formats/tnef/read-tnef.ts';
import { isProtocolPart } from '#domain/mail/structure/attachment-facts.ts';
import { extractSignedCmsContent } from '#domain/mail/structure/cms-structure.ts';
import { isDecryptedTextName } from '#domain/mail/structure/decrypted-text.ts';
import { cmsKindFromPrefix } from '#domain/mail/structure/protection-kind.ts';
import type { UnreadableCause } from '#domain/policy/content/inspection.ts';
import { readCompressed } from '#node/formats/crypto/cms/compressed.ts';
import { unfoldQuotedFields } from '#node/formats/documents/csv-text.ts';
import { decodeEmbeddedContent } from '#node/formats/documents/encoded-text.ts';
import {
  isMarkup,
  isPicture,
  isRecording,
  matchSignature,
  SIGNATURE_BYTES,
  sniffMediaType,
} from '#node/formats/documents/file-type.ts';
import { writeHtmlText } from '#node/formats/documents/html-text.ts';
import {
  decodePlainText,
  isBinary,
  isMisdecoded,
  isPlausibleCharset,
  readDeclaredCharset,
} from '#node/formats/documents/plain-text.ts';
import type { DocumentLimits } from '#node/formats/documents/reader-context.ts';
import { classifyPart, isOpaque, isSignature, type PartRole } from './classify-part.ts';
import {
  extractCalendarContent,
  extractEncodedFiles,
  isCalendarOrCard,
  type SeparatedText,
  unfoldLines,
} from './embedded-files.ts';
import { decodeFileName, readFields } from './header-text.ts';
import { FILE_BYTES_MAX } from './limits.ts';
import {
  ATTACHMENTS,
  attachedContext,
  attachmentPlaces,
  bodyPlaces,
  createContext,
  isSearched,
  nestedContext,
  type PartContext,
  type PartReader,
  type Places,
  possiblePlaces,
} from './part-context.ts';

const CRLF_BYTES = 2;
/** A short text with a stray control character is still text. */
const STRAY_BYTES_MAX = 1024;
/** A longer text goes to the reader's `longText`. */
const TEXT_BYTES_MAX = 1024 * 1024;

interface Content {
  readonly bytes: Buffer;
  readonly role: PartRole;
  readonly name?: string;
  readonly declaredType?: MimeEntity['contentType'];
}

export const readMessageParts = (octets: Octets, entity: MimeEntity, reader: PartReader): Promise<void> =>
  readMessage(octets, entity, createContext(reader, { depth: 0, isAttached: false }));

export const readFileParts = (bytes: Uint8Array, depth: number, reader: PartReader): Promise<void> =>
  readContent(
    { bytes: asBuffer(bytes), role: 'attachment' },
    createContext(reader, { depth, isAttached: true }),
  );

/** For a message that was found in a document at level `depth`. */
export const readArchivedMessage = (bytes: Uint8Array, depth: number, reader: PartReader): Promise<void> =>
  readMessageBytes(bytes, createContext(reader, { depth: depth + 1, isAttached: true }));

async function readMessageBytes(bytes: Uint8Array, context: PartContext): Promise<void> {
  const octets = toOctets(bytes);
  const parsed = parseMime(octets);
  if (parsed.kind === 'failed') context.reader.reportUnreadable('too-large', possiblePlaces(context));
  else await readMessage(octets, parsed.value, context);
}

async function readMessage(octets: Octets, entity: MimeEntity, context: PartContext): Promise<void> {
  if (context.isAttached) await readFields(entity, /^(?:subject|from|to|cc)$/, ATTACHMENTS, context);
  else await readFields(entity, /^subject$/, ['subject'], context);
  if (isSearched(possiblePlaces(context), context)) await readEntity(octets, entity, null, context);
}

async function readEntity(
  octets: Octets,
  entity: MimeEntity,
  parent: MimeEntity | null,
  context: PartContext,
): Promise<void> {
  const { contentType: declaredType, children, header } = entity;
  const name = decodeFileName(entity, context);
  if (header.malformed.length > 0)
    await context.reader.text(
      decodePlainText(concatChunks(header.malformed.map(({ raw }) => raw))),
      bodyPlaces(context),
    );
  await readFields(entity, /^content-description$/, ATTACHMENTS, context);
  if (children.length > 0 && declaredType.value.startsWith('multipart/'))
    return readMultipart(octets, entity, context);
  if (children[0]) {
    await context.reader.text(name, ATTACHMENTS);
    await context.reader.file?.({
      name,
      declaredType: declaredType.value,
      type: 'message/rfc822',
      bytes: Buffer.alloc(0),
    });
    return readMessage(octets, children[0], attachedContext(context));
  }
  const role = classifyPart(entity, parent, context.referencedContentIds);
  const partContext = isDecryptedTextName(name) ? { ...context, isDecryptedText: true } : context;
  const places = role === 'attachment' ? attachmentPlaces(partContext) : possiblePlaces(context);
  if (!isSearched(places, context)) return;
  const needsOnlyType = role === 'attachment' && !context.reader.file;
  const bytes =
    (needsOnlyType && readStartOfRecording(octets, entity)) || readBounded(decodedBody(octets, entity));
  if (bytes === null) {
    await context.reader.text(name, ATTACHMENTS);
    return context.reader.reportUnreadable('too-large', places);
  }
  if (isProtocolPart(entity, parent) && isSignature(bytes)) return;
  if (isOpaque(entity, bytes) || hasUnknownEncoding(entity))
    context.reader.reportUnreadable('unsupported', places);
  await readContent({ bytes, role, name, declaredType }, partContext);
}

async function readMultipart(octets: Octets, entity: MimeEntity, context: PartContext): Promise<void> {
  for (const child of entity.children) await readEntity(octets, child, entity, context);
  if (hasPartInEpilogue(octets, entity)) context.reader.reportUnreadable('damaged', possiblePlaces(context));
  // No client shows the preamble and the epilogue, but they are sent.
  for (const [start, end] of [
    [entity.bodyStart, entity.preambleEnd],
    [entity.epilogueStart, entity.end],
  ] as const) {
    if (end - start <= CRLF_BYTES) continue;
    const bytes = readBounded(octets.chunks(start, end));
    if (bytes === null) context.reader.reportUnreadable('too-large', possiblePlaces(context));
    else await readText({ bytes, role: 'body' }, { isHtml: false }, context);
  }
}

/** Audio and video have no text, so only their type is needed. Returns null for other files, and for those that may be too large. */
function readStartOfRecording(octets: Octets, entity: MimeEntity): Buffer | null {
  if (entity.encoding !== 'base64' || entity.end - entity.bodyStart > FILE_BYTES_MAX) return null;
  const [start] = decodedPrefix(octets, entity);
  if (!start || !isRecording(matchSignature(asBuffer(start)) ?? '')) return null;
  const head = readBounded(takeBytes(decodedBody(octets, entity), SIGNATURE_BYTES));
  return head && isRecording(sniffMediaType(head)) ? head : null;
}

/** Whole chunks, until they have at least `sizeBytes`. */
function* takeBytes(chunks: Iterable<Uint8Array>, sizeBytes: number): Generator<Uint8Array> {
  let takenBytes = 0;
  for (const chunk of chunks) {
    yield chunk;
    takenBytes += chunk.length;
    if (takenBytes >= sizeBytes) return;
  }
}

function readBounded(chunks: Iterable<Uint8Array>): Buffer | null {
  const copies: Buffer[] = [];
  let sizeBytes = 0;
  for (const chunk of chunks) {
    sizeBytes += chunk.length;
    if (sizeBytes > FILE_BYTES_MAX) return null;
    copies.push(Buffer.from(chunk)); // The source may reuse the chunk.
  }
  return copies.length === 1 ? copies[0]! : Buffer.concat(copies);
}

/** Adds a second line for a name such as `DischargeLetter.pdf`. */
function splitCamelCase(name: string): string {
  const spaced = name.replace(/(?<=\p{Ll})(?=\p{Lu})/gu, ' ');
  return spaced === name ? name : `${name}\n${spaced}`;
}

async function readContent(content: Content, context: PartContext): Promise<void> {
  const { bytes, role, name = '', declaredType } = content;
  const { reader } = context;
  const places =
    role === 'attachment' || role === 'inline' ? attachmentPlaces(context) : possiblePlaces(context);
  if (!isSearched(role === 'inline' ? possiblePlaces(context) : places, context)) return;
  if (role !== 'layer') await reader.text(splitCamelCase(name), ATTACHMENTS);
  if (bytes.length === 0) return;
  reader.limits.files -= 1;
  if (reader.limits.files < 0) return reader.reportUnreadable('too-large', places);
  if (context.depth > reader.limits.depthMax) return reader.reportUnreadable('too-deep', places);
  const type = sniffMediaType(bytes);
  if (role === 'body') {
    await readText(content, { isHtml: /html/.test(declaredType?.value ?? '') }, context);
    const isShortBinary = type === 'application/octet-stream' && bytes.length <= STRAY_BYTES_MAX;
    if (isShortBinary || /^text\/|xml$|pgp/.test(type)) return;
  }
  if (role === 'inline' && isPicture(type))
    return reader.picture({ bytes, placement: 'inline' }, possiblePlaces(context), name);
  await readByType(content, type, places, context);
}

/** Unwraps the content, or chooses its reader. `type` is the media type detected from its first bytes. */
async function readByType(
  content: Content,
  type: string,
  places: Places,
  context: PartContext,
): Promise<void> {
  const { bytes, role, name = '', declaredType } = content;
  const { reader } = context;
  const cms = cmsKindFromPrefix(bytes);
  const isWrapper = cms !== 'opaque' || /pgp|tnef/.test(type);
  const isFile = role !== 'layer' || !isWrapper;
  if (isFile) await reader.file?.({ name, declaredType: declaredType?.value ?? '', type, bytes });
  const innerContext = nestedContext(isFile ? attachedContext(context) : context);
  if (cms === 'signed' || cms === 'compressed') return readCms(content, cms, innerContext);
  if (type === 'application/vnd.ms-tnef') return readWinmail(bytes, innerContext);
  if (cms === 'encrypted' || type === 'application/pgp-encrypted')
    return readCiphertext(content, places, context);
  if (
    type === 'message/rfc822' ||
    (type === 'text/plain' && /^message\/(?:rfc822|global)$/.test(declaredType?.value ?? ''))
  )
    return readMessageBytes(bytes, nestedContext(attachedContext(context)));
  if (type === 'text/plain' || type === 'text/html') {
    const isHtml = type === 'text/html' || /\.html?$/i.test(name);
    return readText(content, { isHtml }, role === 'layer' ? context : attachedContext(context));
  }
  if (isPicture(type)) return reader.picture({ bytes, placement: 'attached' }, places, name);
  if (isMarkup(type) && needsDeclaredCharset(content)) reader.reportUnknownCharset(places);
  // No reader would take these, so they are not copied to another process.
  if (isRecording(type)) return reader.reportUnreadable('no-text', places);
  if (type === 'application/octet-stream' && !reader.filesOnly)
    return reader.reportUnreadable('unsupported', places);
  await reader.document(bytes, context.depth, places, name);
}

/** The document reader does not get the Content-Type, and XML often lacks a declaration of its own. */
function needsDeclaredCharset({ bytes, declaredType }: Content): boolean {
  if (!declaredType?.parameters.has('charset') || readDeclaredCharset(bytes, { isMarkup: true }))
    return false;
  const charset = declaredType.parameters.get('charset') ?? '';
  return /utf-?7|2022/i.test(charset) || !isDecodable(charset, bytes);
}

/** Readable text may follow an armoured message. */
async function readCiphertext({ bytes }: Content, places: Places, { reader }: PartContext): Promise<void> {
  if (!bytes.subarray(0, 100).includes('-----BEGIN PGP')) return reader.reportUnreadable('encrypted', places);
  const { text, unreadable = 'encrypted' } = extractEncodedFiles(decodePlainText(bytes));
  reader.reportUnreadable(unreadable, places);
  await reader.text(text.slice(text.indexOf('-----END PGP') + 1), places);
}

async function readCms(
  { bytes, role, name = '' }: Content,
  kind: 'signed' | 'compressed',
  context: PartContext,
): Promise<void> {
  const { reader } = context;
  const inner =
    kind === 'signed'
      ? (extractSignedCmsContent([bytes]) ?? 'damaged')
      : await inflateCms(bytes, reader.limits);
  if (typeof inner !== 'string')
    return role === 'layer'
      ? readMessageBytes(inner, context)
      : readContent({ bytes: asBuffer(inner), role }, context);
  // A detached signature or a list of certificates has no content.
  if (kind !== 'signed' || !/\.p7[bcs]$/i.test(name)) reader.reportUnreadable(inner, possiblePlaces(context));
}

/** Deducts what it unpacks from `limits`. */
async function inflateCms(bytes: Buffer, limits: DocumentLimits): Promise<Buffer | UnreadableCause> {
  const chunks: Uint8Array[] = [];
  const { reason, contentBytes } = await readCompressed({
    cms: [bytes],
    onContent: (chunk) => chunks.push(chunk),
    bytesMax: Math.min(FILE_BYTES_MAX, limits.unpackedBytes),
  });
  limits.unpackedBytes -= contentBytes;
  if (reason === null) return Buffer.concat(chunks);
  return reason === 'too-large' ? reason : 'damaged';
}

async function readWinmail(bytes: Buffer, context: PartContext): Promise<void> {
  const reportDamage = (): void => context.reader.reportUnreadable('damaged', possiblePlaces(context));
  let message: OutlookMessage;
  try {
    message = readTnef(bytes, context.tnef, reportDamage);
  } catch (error) {
    if (error instanceof TnefError) return reportDamage();
    throw error;
  }
  if (message.unconverted.length > 0) context.reader.reportUnreadable('unsupported', possiblePlaces(context));
  await readOutlookMessage(message, context);
}

async function readOutlookMessage(message: OutlookMessage, context: PartContext): Promise<void> {
  const { subject, text, html, files, messageClass } = message;
  await context.reader.text(subject, context.isAttached ? ATTACHMENTS : ['subject']);
  await readSeparated({ text, files: [] }, 'inline', context);
  if (html) await readText({ bytes: Buffer.from(html.text), role: 'body' }, { isHtml: true }, context);
  const meeting = toMeeting(message, { author: '', to: [], cc: [] });
  if (meeting) await readText({ bytes: Buffer.from(meeting.text), role: 'body' }, { isHtml: false }, context);
  const isSmime = /^IPM\.Note\.SMIME/i.test(messageClass);
  for (const file of files) {
    if (file.kind === 'message')
      await readOutlookMessage(file.message, nestedContext(attachedContext(context)));
    else if (isSmime && sniffMediaType(file.octets) === 'message/rfc822')
      await readMessageBytes(file.octets, context);
    else {
      const disposition = file.contentId === '' ? 'attachment' : 'inline';
      const role = isSmime ? 'layer' : disposition;
      await readContent({ bytes: file.octets, role, name: file.name }, context);
    }
  }
}

async function readText(
  { bytes, declaredType }: Content,
  { isHtml }: { readonly isHtml: boolean },
  context: PartContext,
): Promise<void> {
  const parameter = (name: string): string => declaredType?.parameters.get(name)?.toLowerCase() ?? '';
  const charset = parameter('charset');
  const hasSoftLineBreaks = parameter('delsp') === 'yes'; // RFC 3676 §4.2: a line break may be inside a word.
  const useDeclaredCharset = isPlausibleCharset(charset, bytes);
  function decode(encoded: Buffer): string {
    const decoded = useDeclaredCharset
      ? decodeBodyText(encoded, charset, isHtml)
      : decodePlainText(encoded, { isMarkup: isHtml });
    if (isMisdecoded(encoded, decoded)) context.reader.reportUnknownCharset(bodyPlaces(context));
    return decoded;
  }
  if (context.reader.longText && bytes.length > TEXT_BYTES_MAX) {
    const message = wrapInMessage(bytes, {
      isHtml,
      charset: useDeclaredCharset ? charset : null,
      hasSoftLineBreaks,
    });
    return context.reader.longText(message, context.depth, possiblePlaces(context));
  }
  if (!isDecodable(useDeclaredCharset ? charset : readDeclaredCharset(bytes, { isMarkup: isHtml }), bytes))
    context.reader.reportUnknownCharset(bodyPlaces(context));
  if (isHtml) return readHtml(decode(bytes), context);
  if (isCalendarOrCard(bytes))
    return readSeparated(extractCalendarContent(decode(unfoldLines(bytes))), 'inline', context);
  const text = hasSoftLineBreaks ? decode(bytes).replace(/ \r?\n/g, '') : decode(bytes);
  // The type was recognised by the beginning alone. Runs of NUL padding are ignored.
  if (text.length > STRAY_BYTES_MAX && isBinary(text) && isBinary(text.replace(/\0{16,}/g, '')))
    context.reader.reportUnreadable('unsupported', possiblePlaces(context));
  const separated = extractEncodedFiles(text);
  await readSeparated({ ...separated, text: unfoldQuotedFields(separated.text) }, 'attachment', context);
}

/** Adds a header that tells another process how to decode the text. */
function wrapInMessage(
  text: Buffer,
  {
    isHtml,
    charset,
    hasSoftLineBreaks,
  }: { isHtml: boolean; charset: string | null; hasSoftLineBreaks: boolean },
): Buffer {
  let contentType = isHtml ? 'text/html' : 'text/plain';
  if (charset !== null) contentType += `; charset=${charset.slice(0, 40).replace(/[^\w.:-]/g, '')}`;
  if (hasSoftLineBreaks) contentType += '; delsp=yes';
  return Buffer.concat([Buffer.from(`Content-Type: ${contentType}\r\n\r\n`), text]);
}

async function readSeparated(content: SeparatedText, role: PartRole, context: PartContext): Promise<void> {
  if (!context.reader.filesOnly) {
    const { texts, files } = decodeEmbeddedContent(content.text);
    await context.reader.text(texts.join('\n'), bodyPlaces(context));
    for (const bytes of files) await readContent({ bytes, role: 'inline' }, nestedContext(context));
  }
  if (content.unreadable) context.reader.reportUnreadable(content.unreadable, possiblePlaces(context));
  for (const html of content.html ?? []) await readHtml(html, context);
  for (const file of content.files) await readContent({ ...file, role }, nestedContext(context));
}

async function readHtml(html: string, context: PartContext): Promise<void> {
  for (const [, id] of html.matchAll(/\bcid:([^\s"'<>()]{1,200})/gi)) context.referencedContentIds.add(id!);
  let text = '';
  const files: { name: string; bytes: Buffer }[] = [];
  writeHtmlText(
    html,
    (chunk) => {
      text += chunk;
    },
    (bytes) => files.push({ name: '', bytes }),
  );
  const isEncrypted = /^\s?-----BEGIN PGP MESSAGE-----/m.test(text);
  await readSeparated({ text, files, unreadable: isEncrypted ? 'encrypted' : undefined }, 'inline', context);
}
