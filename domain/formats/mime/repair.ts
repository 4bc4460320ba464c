/**
 * Repairs malformed messages that mail clients would read differently or not at all, so that recipients see all of the
 * text. Well-formed content is preserved byte for byte, and a message without defects is not even copied.
 *
 * The repairs insert a missing empty line after a header, make fields acceptable to any relay (`normaliseField`),
 * replace an invalid Content-Type and declare a missing boundary. Text that a defect leaves outside all parts
 * (`findStrayTexts`) becomes a part of its own. A well-formed message keeps its structure. Signed or encrypted content is
 * never modified.
 */
import { Buffer } from 'node:buffer';
import { inspectForTransport, isSevenBit } from './findings.ts';
import { HeaderField, structuredField } from './header.ts';
import { normaliseField } from './normalise-field.ts';
import { joinOctets, type Octets, sliceOctets, toOctets } from './octets.ts';
import { formatParameterised } from './parameters.ts';
import { contentFields, isContentField } from './split-header.ts';
import {
  detectBoundary,
  findStrayTexts,
  findUnindentedParameters,
  REPAIRED_BYTES_MAX,
  type StrayTexts,
  textEntity,
} from './stray-text.ts';
import { asBuffer, asciiBytes, concatChunks } from './text.ts';
import { decodedBody } from './transfer.ts';
import type { MimeEntity } from './tree.ts';
import { endOfScriptFields } from './unterminated-header.ts';

/**
 * Returns the repaired message, which must be parsed again, or null if it needs no repair. `newBoundary` must return a
 * boundary that does not occur in the message.
 */
export function repairMessage(octets: Octets, root: MimeEntity, newBoundary: () => string): Octets | null {
  const writer = new Writer(octets);
  repairEntity(writer, root, newBoundary);
  writer.copy(root.end, octets.sizeBytes);
  return writer.changed ? joinOctets(writer.segments()) : null;
}

/**
 * Inserts the empty line after the header, without which programs disagree about where the header ends. Returns null if
 * it is not missing. This is the only repair applied to a message that must otherwise stay unchanged.
 */
export function terminateHeader(octets: Octets, root: MimeEntity): Octets | null {
  const { headerEnd, bodyStart, end } = root;
  if (bodyStart !== headerEnd || end === bodyStart) return null;
  const header = sliceOctets(octets, 0, headerEnd);
  return joinOctets([header, toOctets(asciiBytes('\r\n')), sliceOctets(octets, headerEnd, octets.sizeBytes)]);
}

/** Assembles the result from ranges of the original and new bytes. Adjacent ranges are merged. */
class Writer {
  readonly octets: Octets;
  changed = false;
  readonly #segments: Octets[] = [];
  #from = 0;
  #to = 0;

  constructor(octets: Octets) {
    this.octets = octets;
  }

  copy(start: number, end: number): void {
    if (end <= start) return;
    if (start !== this.#to) {
      this.#flush();
      this.#from = start;
      this.changed = true;
    }
    this.#to = end;
  }

  write(bytes: Uint8Array): void {
    this.#flush();
    this.#from = this.#to;
    this.#segments.push(toOctets(bytes));
    this.changed = true;
  }

  segments(): readonly Octets[] {
    this.#flush();
    return this.#segments;
  }

  #flush(): void {
    if (this.#to > this.#from) this.#segments.push(sliceOctets(this.octets, this.#from, this.#to));
    this.#from = this.#to;
  }
}

/** Clients would no longer recognise these types if they were wrapped in another multipart. */
const SIGNED_OR_ENCRYPTED = /^(?:multipart\/(?:signed|encrypted)|application\/(?:x-)?pkcs7-mime)$/;

/** `newBoundary` is null inside an attached message, which may serve as evidence: only its syntax is repaired. */
function repairEntity(writer: Writer, entity: MimeEntity, newBoundary: (() => string) | null): void {
  const type = entity.contentType.value;
  const isProtected = SIGNED_OR_ENCRYPTED.test(type);
  if (
    !isProtected &&
    (tryWriteWithIndentedParameters(writer, entity) || tryWriteDecodedMultipart(writer, entity))
  )
    return;
  const stray = newBoundary === null || isProtected ? null : findStrayTexts(writer.octets, entity);
  if (newBoundary !== null && stray !== null) {
    wrapWithStrayTexts(writer, entity, stray, newBoundary);
    return;
  }
  const fieldsEnd = newBoundary === null ? entity.headerEnd : endOfScriptFields(entity.header);
  writeHeader(writer, entity, fieldsEnd);
  const { headerEnd, bodyStart, end } = entity;
  if (fieldsEnd < headerEnd) {
    writer.write(asciiBytes('\r\n'));
    writer.copy(fieldsEnd, bodyStart);
  } else if (bodyStart === headerEnd && end > bodyStart) writer.write(asciiBytes('\r\n'));
  else writer.copy(headerEnd, bodyStart);
  if (isProtected) writer.copy(bodyStart, end);
  else writeBody(writer, entity, { start: bodyStart, end }, newBoundary);
}

/** Returns whether it wrote the entity. Any other fault is left for the next pass. */
function tryWriteWithIndentedParameters(writer: Writer, entity: MimeEntity): boolean {
  const lines = findUnindentedParameters(writer.octets, entity);
  if (lines.length === 0) return false;
  let offset = entity.start;
  for (const line of lines) {
    writer.copy(offset, line);
    writer.write(asciiBytes(' '));
    offset = line;
  }
  writer.copy(offset, entity.end);
  return true;
}

/** SAP encodes a whole multipart body as base64, against RFC 2045 §6.4. Returns whether it wrote the entity. */
function tryWriteDecodedMultipart(writer: Writer, entity: MimeEntity): boolean {
  const { encoding, defects, contentType, header, bodyStart, end } = entity;
  if (encoding !== 'base64' || !defects.includes('no-parts') || defects.includes('header-malformed'))
    return false;
  if (end - bodyStart > REPAIRED_BYTES_MAX) return false;
  const body = asBuffer(concatChunks(decodedBody(writer.octets, entity)));
  if (
    !body.includes(`--${contentType.parameters.get('boundary')}\r\n`) ||
    !isSevenBit(inspectForTransport([body]))
  )
    return false;
  const fields = header.fields.filter(({ key }) => key !== 'content-transfer-encoding');
  writer.write(Buffer.concat([...fields.map((field) => normaliseField(field)), asciiBytes('\r\n')]));
  writer.write(body);
  return true;
}

function writeHeader(writer: Writer, entity: MimeEntity, fieldsEnd: number): void {
  const lines = [...entity.header.fields, ...entity.header.malformed].sort((a, b) => a.start - b.start);
  let pendingGuess = guessContentType(writer.octets, entity);
  for (const line of lines) {
    if (line.start >= fieldsEnd) return;
    if (pendingGuess !== null && line instanceof HeaderField && line.key === 'content-type') {
      writer.write(pendingGuess);
      pendingGuess = null;
      continue;
    }
    const normalised = line instanceof HeaderField ? normaliseField(line) : line.raw;
    if (normalised === line.raw) writer.copy(line.start, line.end);
    else writer.write(normalised);
  }
}

/** Null if the existing Content-Type is correct or absent. */
function guessContentType(octets: Octets, entity: MimeEntity): Uint8Array | null {
  const { contentType, defects, bodyStart, end } = entity;
  const parameters = new Map(contentType.parameters);
  const isUnparsed =
    contentType.value.startsWith('multipart/') &&
    entity.children.length === 0 &&
    end > bodyStart &&
    (defects.includes('boundary-missing') || defects.includes('no-parts'));
  if (!isUnparsed) {
    if (!defects.includes('content-type-guessed')) return null;
    return structuredField('Content-Type', formatParameterised(contentType.value, parameters));
  }
  const boundary = detectBoundary(octets, entity);
  parameters.delete('boundary');
  if (boundary !== null) parameters.set('boundary', boundary);
  const value = boundary === null ? 'text/plain' : contentType.value;
  return structuredField('Content-Type', formatParameterised(value, parameters));
}

function writeBody(
  writer: Writer,
  { children, contentType }: MimeEntity,
  { start, end }: { readonly start: number; readonly end: number },
  newBoundary: (() => string) | null,
): void {
  let offset = start;
  for (const child of children) {
    writer.copy(offset, child.start);
    repairEntity(writer, child, contentType.value.startsWith('message/') ? null : newBoundary);
    offset = child.end;
  }
  writer.copy(offset, end);
}

/** Writes the entity and its stray texts, in order, as the parts of a new multipart/mixed. */
function wrapWithStrayTexts(
  writer: Writer,
  entity: MimeEntity,
  stray: StrayTexts,
  newBoundary: () => string,
): void {
  const boundary = newBoundary();
  const otherFields = entity.header.fields
    .filter((field) => !isContentField(field))
    .map((field) => normaliseField(field));
  writer.write(
    Buffer.concat([
      ...otherFields,
      structuredField('Content-Type', `multipart/mixed; boundary="${boundary}"`),
    ]),
  );
  const delimiter = asciiBytes(`\r\n--${boundary}\r\n`);
  for (const text of stray.before) writer.write(Buffer.concat([delimiter, textEntity(text)]));
  writer.write(Buffer.concat([delimiter, contentFields(entity, null), asciiBytes('\r\n')]));
  const start = stray.includesPreamble ? entity.preambleEnd : entity.bodyStart;
  const end = stray.includesEpilogue ? entity.epilogueStart : entity.end;
  writeBody(writer, entity, { start, end }, newBoundary);
  for (const part of stray.after) writer.write(Buffer.concat([delimiter, part]));
  writer.write(asciiBytes(`\r\n--${boundary}--\r\n`));
}
