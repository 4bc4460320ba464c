/**
 * Disarms (sanitises) active content (HTML, and XML that renders as a page) in a decrypted message that had no integrity
 * protection.
 *
 * File names are kept, and all other parts are preserved byte for byte. The caller attaches the original of each HTML
 * part as plain text. Content that cannot be disarmed (SVG, very large HTML) becomes an attachment that opens as text.
 * XML data keeps its type but is no longer shown inline.
 */
import { Buffer } from 'node:buffer';
import type { SmallFile } from '#domain/formats/mime/attach-files.ts';
import { getFileName, isWinmail } from '#domain/formats/mime/attachment.ts';
import { encodeBase64 } from '#domain/formats/mime/base64.ts';
import { decodeBodyText } from '#domain/formats/mime/body-text.ts';
import { firstValue, structuredField } from '#domain/formats/mime/header.ts';
import { terminatedField } from '#domain/formats/mime/normalise-field.ts';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { formatParameterised } from '#domain/formats/mime/parameters.ts';
import { asciiBytes, concatChunks, utf8Bytes } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, PARTS_MAX, parseMime, walkEntities } from '#domain/formats/mime/tree.ts';
import { disarmHtml } from './html-disarm.ts';

/** HTML is held in memory while it is disarmed. A newsletter has about 100 KiB, a years-long thread 1 MiB. */
const HTML_OCTETS_MAX = 4 * 1024 * 1024;

const isHtml = (type: string): boolean => type === 'text/html' || type === 'application/xhtml+xml';
/** Includes XML, which clients may render and which can also load remote content. */
export const isActiveContent = (type: string): boolean =>
  isHtml(type) || type === 'image/svg+xml' || type === 'text/xml' || type === 'application/xml';

/** The originals are held in memory until they are attached. */
const ORIGINALS_OCTETS_MAX = 8 * HTML_OCTETS_MAX;
/** Reserved for the multipart around the originals, and for attachments added by later stages. */
const PARTS_RESERVED = 10;
const FILE_NAME_CHARS_MAX = 200;

export interface DisarmedMessage {
  readonly chunks: Iterable<Uint8Array>;
  /** Exact copies of the HTML parts that changed, or of the attached messages that contain them. */
  readonly originals: readonly SmallFile[];
  /** The reader sees something other than what the sender wrote. */
  readonly isAltered: boolean;
}

/** How a rewritten part is declared. `suffix` is appended to its file name. */
interface PartForm {
  readonly type: string;
  readonly charset: string | null;
  readonly suffix: string;
}

const AS_DISARMED_HTML: PartForm = { type: 'text/html', charset: 'utf-8', suffix: '' };
/** With this extension, the file also opens as text when saved. */
const AS_TEXT_FILE: PartForm = { type: 'application/octet-stream', charset: null, suffix: '.txt' };

type PartRewrite = readonly [part: MimeEntity, chunks: () => Iterable<Uint8Array>];

/** Null when nothing is left to disarm. `isOpaque`: other parts that a client could render, such as `winmail.dat`. */
export function disarmMessage(
  octets: Octets,
  root: MimeEntity,
  isOpaque: (part: MimeEntity) => boolean = () => false,
): DisarmedMessage | null {
  const entities = [...walkEntities(root)];
  const parts = entities.filter(
    (part) =>
      part.children.length === 0 &&
      (isActiveContent(part.contentType.value) || isOpaque(part) || hidesMarkup(octets, part)),
  );
  if (parts.length === 0) return null;
  const imageIds = collectImageIds(entities);
  const originals = new OriginalsCollector(octets, entities);
  const rewrites: PartRewrite[] = [];
  let isAltered = false;
  for (const part of parts) {
    const type = part.contentType.value;
    if (isHtml(type) && originals.hasRoomFor(part)) {
      const original = concatChunks(decodedBody(octets, part));
      const html = utf8Bytes(disarmHtml(decodePartText(original, part), imageIds));
      if (isDisarmed(part, original, html)) continue;
      originals.add(part, original);
      rewrites.push([part, () => encodePart(buildPartHeader(part, AS_DISARMED_HTML), [html])]);
      isAltered = true;
    } else if (!XML.test(type) || rendersAsPage(octets, part)) {
      const header = buildPartHeader(part, AS_TEXT_FILE);
      rewrites.push([part, () => encodePart(header, decodedBody(octets, part))]);
      isAltered = true;
    } else rewrites.push([part, () => asAttachment(octets, part)]);
  }
  if (rewrites.length === 0) return null;
  return { chunks: rewrite(octets, root, rewrites), originals: originals.files, isAltered };
}

/** Collects the originals of the disarmed HTML parts, within the limits on memory and on the number of parts. */
class OriginalsCollector {
  readonly files: SmallFile[] = [];
  readonly #octets: Octets;
  readonly #partCount: number;
  /** Outermost first. Large ones are left out: a second copy could exceed the next hop's size limit. */
  readonly #attachedMessages: readonly MimeEntity[];
  readonly #savedMessages = new Set<MimeEntity>();
  #remainingOctets = ORIGINALS_OCTETS_MAX;

  constructor(octets: Octets, entities: readonly MimeEntity[]) {
    this.#octets = octets;
    this.#partCount = entities.length;
    this.#attachedMessages = entities.filter(
      (entity) => entity.contentType.value.startsWith('message/') && bodyOctets(entity) <= HTML_OCTETS_MAX,
    );
  }

  hasRoomFor(part: MimeEntity): boolean {
    return (
      bodyOctets(part) <= Math.min(HTML_OCTETS_MAX, this.#remainingOctets) &&
      this.#partCount + this.files.length < PARTS_MAX - PARTS_RESERVED
    );
  }

  /** Saves the attached message that contains the part if it fits, and otherwise the part's own content. */
  add(part: MimeEntity, content: Uint8Array): void {
    const message = this.#attachedMessages.find(({ start, end }) => start < part.start && part.end <= end);
    if (message && this.#savedMessages.has(message)) return;
    if (message && bodyOctets(message) <= this.#remainingOctets) {
      this.#savedMessages.add(message);
      this.#save(message, concatChunks(decodedBody(this.#octets, message)));
    } else this.#save(part, content);
  }

  #save(entity: MimeEntity, content: Uint8Array): void {
    this.#remainingOctets -= bodyOctets(entity);
    this.files.push(originalFile(entity, content, this.files.length));
  }
}

const bodyOctets = ({ bodyStart, end }: MimeEntity): number => end - bodyStart;

const isEncodedComposite = ({ children, defects }: MimeEntity): boolean =>
  children.length === 0 && defects.includes('encoded-composite');

/** An attached message in base64 is a leaf of the tree, but mail clients decode it and show its HTML. */
function hidesMarkup(octets: Octets, part: MimeEntity): boolean {
  if (!isEncodedComposite(part)) return false;
  if (!part.contentType.value.startsWith('message/') || bodyOctets(part) > ORIGINALS_OCTETS_MAX) return true;
  const inner = parseMime(toOctets(concatChunks(decodedBody(octets, part))));
  return (
    inner.kind === 'failed' ||
    [...walkEntities(inner.value)].some(
      (entity) =>
        isActiveContent(entity.contentType.value) || isWinmail(entity) || isEncodedComposite(entity),
    )
  );
}

const XML = /^(?:text|application)\/xml$/;

/** Whether the part is already disarmed, as happens when it was decrypted separately. */
function isDisarmed(
  { contentType, header, encoding }: MimeEntity,
  original: Uint8Array,
  html: Uint8Array,
): boolean {
  const formatFields = header.fields.filter(
    ({ key }) => key === 'content-type' || key === 'content-transfer-encoding',
  );
  return (
    contentType.value === 'text/html' &&
    contentType.parameters.get('charset') === 'utf-8' &&
    formatFields.length === 2 && // Neither field is repeated.
    encoding === 'base64' &&
    Buffer.compare(original, html) === 0
  );
}

/** HTML also refers to an image by its Content-Location (RFC 2557), and Outlook ignores the case of a Content-ID. */
function collectImageIds(entities: readonly MimeEntity[]): Map<string, string> {
  const ids = new Map<string, string>();
  for (const { contentType, header } of entities) {
    const id = firstValue(header, 'content-id')?.replace(/^<|>$/g, '');
    const type = contentType.value;
    if (id === undefined || !/^image\/|^application\/octet-stream$/.test(type) || isActiveContent(type))
      continue;
    const location = firstValue(header, 'content-location')?.replace(/\s+/g, '');
    for (const alias of [location, `cid:${id.toLowerCase()}`])
      if (alias && !ids.has(alias)) ids.set(alias, id);
    ids.set(`cid:${id}`, id);
  }
  return ids;
}

function originalFile(part: MimeEntity, octets: Uint8Array, index: number): SmallFile {
  const extension = part.children.length > 0 ? 'eml' : 'html';
  const name =
    getFileName(part).slice(0, FILE_NAME_CHARS_MAX) ||
    `original${index === 0 ? '' : `-${index + 1}`}.${extension}`;
  const charset = part.contentType.parameters.get('charset');
  return { name: `${name}.txt`, mediaType: 'text/plain', charset, octets };
}

function* rewrite(octets: Octets, root: MimeEntity, parts: readonly PartRewrite[]): Generator<Uint8Array> {
  let offset = root.start;
  for (const [part, chunks] of parts) {
    yield* octets.chunks(offset, part.start);
    yield* chunks();
    offset = part.end;
  }
  yield* octets.chunks(offset, octets.sizeBytes);
}

function* encodePart(header: Uint8Array, content: Iterable<Uint8Array>): Generator<Uint8Array> {
  yield header;
  yield* encodeBase64(content);
}

function* asAttachment(octets: Octets, part: MimeEntity): Generator<Uint8Array> {
  const fields = part.header.fields
    .filter((field) => field.key !== 'content-disposition')
    .map(terminatedField);
  yield Buffer.concat([...fields, attachmentDisposition(getFileName(part)), asciiBytes('\r\n')]);
  yield* octets.chunks(part.bodyStart, part.end);
}

/** Keeps the part's file name and appends `suffix`. HTML that was shown inline stays inline. */
function buildPartHeader(part: MimeEntity, { type, charset, suffix }: PartForm): Uint8Array {
  const replaced = ['content-type', 'content-transfer-encoding', 'content-disposition'];
  const otherFields = part.header.fields
    .filter((field) => !replaced.includes(field.key))
    .map(terminatedField);
  const originalName = getFileName(part);
  const name = originalName === '' ? '' : `${originalName}${suffix}`;
  const disposition = part.header.fields.find((field) => field.key === 'content-disposition');
  const isInline = suffix === '' && name === '';
  const inlineFields = isInline && disposition !== undefined ? [terminatedField(disposition)] : [];
  return Buffer.concat([
    ...otherFields,
    structuredField(
      'Content-Type',
      formatParameterised(type, charset === null ? [] : [['charset', charset]]),
    ),
    ...(isInline ? inlineFields : [attachmentDisposition(name)]),
    structuredField('Content-Transfer-Encoding', 'base64'),
    asciiBytes('\r\n'),
  ]);
}

/** Clients do not open an attachment automatically. */
const attachmentDisposition = (name: string): Uint8Array =>
  structuredField(
    'Content-Disposition',
    formatParameterised('attachment', name === '' ? [] : [['filename', name]]),
  );

/**
 * XML is data, such as an invoice, unless a browser would render it as a page: because of an HTML or SVG namespace, a
 * style sheet, or entities that could expand to either.
 */
function rendersAsPage(octets: Octets, part: MimeEntity): boolean {
  if (bodyOctets(part) > HTML_OCTETS_MAX) return true;
  const text = decodePartText(concatChunks(decodedBody(octets, part)), part).replaceAll('\0', ''); // Handles undeclared UTF-16.
  return /xhtml|\/svg|<\?xml-stylesheet|<!(?:doctype|entity)|xmlns[^=>]{0,99}=\s*["'][^"']*&/i.test(text);
}

const decodePartText = (bytes: Uint8Array, { contentType }: MimeEntity): string =>
  decodeBodyText(bytes, contentType.parameters.get('charset') ?? '', isHtml(contentType.value));
