/** Separates the header of an outgoing message from its body, which stays a stream. */
import { HEADER_BYTES_MAX, type Header, type HeaderField, parseHeader } from '#domain/formats/mime/header.ts';
import { prependChunks } from '#domain/formats/mime/text.ts';

export interface MailParts {
  readonly header: Header;
  /** The empty line after the header; no bytes if the message ends without one. */
  readonly separator: Uint8Array;
  /** Can be read once. */
  readonly body: Iterable<Uint8Array>;
}

const LINE_END = Buffer.from('\r\n');
const EMPTY_LINE = Buffer.from('\r\n\r\n');

/**
 * `parts` is null if the header exceeds the limits, in which case no verifier could check a signature either. Read either `raw`,
 * which is the whole message, or the body.
 */
export function splitMessage(chunks: Iterable<Uint8Array>): {
  readonly raw: Iterable<Uint8Array>;
  readonly parts: MailParts | null;
} {
  const rest = chunks[Symbol.iterator]();
  const { head, headerEnd } = readHead(rest);
  const raw = prependChunks([head], rest);
  const header = parseHeader(head.subarray(0, headerEnd), 0);
  if (!header) return { raw, parts: null };
  const separator = head.subarray(headerEnd, headerEnd + LINE_END.length);
  const body = prependChunks([head.subarray(headerEnd + separator.length)], rest);
  return { raw, parts: { header, separator, body } };
}

/** Reads whole chunks up to the first empty line, the end of the message, or more than a header may have. */
function readHead(chunks: Iterator<Uint8Array>): { head: Buffer; headerEnd: number } {
  const pieces: Uint8Array[] = [];
  let sizeBytes = 0;
  let previous = LINE_END; // The first line can be the empty one.
  while (sizeBytes < HEADER_BYTES_MAX + EMPTY_LINE.length) {
    const next = chunks.next();
    if (next.done) break;
    const searched = Buffer.concat([previous, next.value]); // Also a copy, because the source may reuse the chunk.
    pieces.push(searched.subarray(previous.length));
    const index = searched.indexOf(EMPTY_LINE);
    if (index !== -1)
      return {
        head: Buffer.concat(pieces),
        headerEnd: sizeBytes - previous.length + index + LINE_END.length,
      };
    sizeBytes += next.value.length;
    previous = searched.subarray(1 - EMPTY_LINE.length);
  }
  return { head: Buffer.concat(pieces), headerEnd: sizeBytes };
}

/** Replaces each field with the output of `rewriteField`. Empty output removes the field. */
export function withFields<Parts extends MailParts>(
  parts: Parts,
  rewriteField: (field: HeaderField) => Uint8Array,
): Parts {
  const written = parts.header.fields.map((field) => ({
    start: field.start,
    bytes: rewriteField(field),
    raw: field.raw,
  }));
  if (written.every(({ bytes, raw }) => bytes === raw)) return parts;
  const lines = [...written, ...parts.header.malformed.map(({ start, raw }) => ({ start, bytes: raw }))];
  lines.sort((a, b) => a.start - b.start);
  const header = parseHeader(Buffer.concat(lines.map(({ bytes }) => bytes)), 0);
  return header ? { ...parts, header } : parts;
}

export function headerBytes({ fields, malformed }: Header): Buffer {
  const lines = [...fields, ...malformed];
  if (malformed.length > 0) lines.sort((a, b) => a.start - b.start);
  return Buffer.concat(lines.map(({ raw }) => raw));
}
