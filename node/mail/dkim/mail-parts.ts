/** Buffers an outgoing message so that it can be read twice: its signature precedes the body, which must be hashed first. */
import { createHash } from 'node:crypto';
import { HEADER_BYTES_MAX, type Header, type HeaderField, parseHeader } from '#domain/formats/mime/header.ts';
import { type Octets, sliceOctets } from '#domain/formats/mime/octets.ts';
import { createSealedScratch } from '#node/storage/spool/sealed-scratch.ts';

export interface MailParts {
  readonly header: Header;
  /** The body, including the preceding empty line if there is one. */
  readonly rest: Octets;
  /** RFC 6376 §3.4.4, base64. */
  bodyHash(): Promise<string>;
}

const EMPTY_LINE = Buffer.from('\r\n\r\n');
const LINE_END_BYTES = 2;

/** `parts` is null if the header exceeds the limits, in which case no verifier could check a signature either. */
export function splitMessage(
  chunks: Iterable<Uint8Array>,
  scratchFolder: string,
): { readonly raw: Octets; readonly parts: MailParts | null } {
  const scratch = createSealedScratch(scratchFolder);
  for (const chunk of chunks) scratch.write(chunk);
  const raw = scratch.octets();
  const head = Buffer.from(raw.slice(0, Math.min(raw.sizeBytes, HEADER_BYTES_MAX + EMPTY_LINE.length)));
  const end = findHeaderEnd(head, raw.sizeBytes);
  const header = end < 0 ? null : parseHeader(head.subarray(0, end), 0);
  if (!header) return { raw, parts: null };
  const rest = sliceOctets(raw, end, raw.sizeBytes);
  let hash: Promise<string> | null = null;
  function bodyHash(): Promise<string> {
    hash ??= hashBody(rest.sizeBytes > LINE_END_BYTES ? rest.chunks(LINE_END_BYTES) : []);
    return hash;
  }
  return { raw, parts: { header, rest, bodyHash } };
}

function findHeaderEnd(head: Buffer, sizeBytes: number): number {
  if (head[0] === 0x0d && head[1] === 0x0a) return 0;
  const index = head.indexOf(EMPTY_LINE);
  if (index >= 0) return index + LINE_END_BYTES;
  return head.length === sizeBytes ? sizeBytes : -1;
}

const EMPTY_HASH = createHash('sha256').digest('base64');

async function hashBody(body: Iterable<Uint8Array>): Promise<string> {
  const { dkimBody } = await import('mailauth/lib/dkim/body/index.js'); // Loaded only when something is signed.
  const hash = dkimBody('relaxed', 'sha256');
  let isEmpty = true;
  for (const chunk of body) {
    isEmpty = false;
    hash.update(chunk);
  }
  return isEmpty ? EMPTY_HASH : hash.digest('base64');
}

/** Replaces each field with the output of `rewriteField`. Empty output removes the field. */
export function withFields(parts: MailParts, rewriteField: (field: HeaderField) => Uint8Array): MailParts {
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
