/**
 * Parses the MIME structure of a message into a tree of offsets into its original bytes.
 *
 * The parser makes one pass and keeps header blocks and offsets, never bodies. A malformed entity becomes a leaf with
 * an entry in `defects`; parsing fails only when a limit is exceeded. Like mail clients, it accepts both CRLF and LF.
 *
 * The line ending before a delimiter belongs to the delimiter (RFC 2046 §5.1.1). A multipart's offsets are in this
 * order:
 * start … header … headerEnd, empty line, bodyStart … preamble … preambleEnd, delimiter, child, delimiter, child, close
 * delimiter, epilogueStart … epilogue … end.
 */
import { Buffer } from 'node:buffer';
import { failed, type Outcome, proceed } from '#domain/kernel/outcome.ts';
import { BOUNDARY_OCTETS_MAX, type Delimiter, DelimiterReader } from './delimiter-reader.ts';
import { firstValue, HEADER_BYTES_MAX, type Header, parseHeader } from './header.ts';
import type { Octets } from './octets.ts';
import { type Parameterised, parseParameterised } from './parameters.ts';
import { endOfFields } from './unterminated-header.ts';

/** Enough for triple wrapping (four levels) plus a chain of twenty forwarded messages with two levels each. */
export const DEPTH_MAX = 50;
/** The largest digests and image galleries have a few hundred. */
export const PARTS_MAX = 1_000;
/** The total size of all header blocks, which are kept in memory: 1,000 parts of 4 KiB each. */
const HEADERS_BYTES_MAX = 4 * 1024 * 1024;

type MimeDefect =
  | 'header-malformed' // a line that is not a field: body text after the fields, or an mbox separator before them
  | 'header-not-ended' // no empty line
  | 'content-type-twice'
  | 'content-type-malformed'
  | 'content-type-guessed' // not `type/subtype`, so a type was guessed
  | 'boundary-missing' // multipart without a usable boundary: a leaf
  | 'no-parts' // the boundary never occurs: a leaf
  | 'not-closed' // no close delimiter
  | 'encoded-composite'; // multipart or message with base64 or quoted-printable (RFC 2045 §6.4); a message is a leaf

export interface MimeEntity {
  readonly start: number;
  readonly headerEnd: number;
  readonly bodyStart: number;
  readonly end: number;
  readonly header: Header;
  /** `type/subtype` in lower case with its parameters, defaults applied (RFC 2045 §5.2). */
  readonly contentType: Parameterised;
  /** The Content-Transfer-Encoding in lower case; `7bit` if absent, `8bit` if unrecognised. */
  readonly encoding: string;
  /** The parts of a multipart, or the single message inside a message/rfc822. */
  readonly children: readonly MimeEntity[];
  /** Where the preamble ends and the epilogue starts; both `end` for a leaf. */
  readonly preambleEnd: number;
  readonly epilogueStart: number;
  readonly defects: readonly MimeDefect[];
}

type MutableEntity = { -readonly [K in keyof MimeEntity]: MimeEntity[K] } & {
  children: MutableEntity[];
  defects: MimeDefect[];
};
/** `message/global` is the same with UTF-8 header fields (RFC 6532 §3.7). */
const isMessage = (type: string): boolean => type === 'message/rfc822' || type === 'message/global';

/** The only possible failure is `too-complex`. */
export function parseMime(octets: Octets): Outcome<MimeEntity> {
  const reader = new TreeReader(octets);
  try {
    const problem = reader.read();
    return problem === null ? proceed(reader.root!) : failed('too-complex', problem);
  } finally {
    reader.lines.close();
  }
}

/** Every entity of the tree, parents before children. */
export function* walkEntities(entity: MimeEntity): Generator<MimeEntity> {
  yield entity;
  for (const child of entity.children) yield* walkEntities(child);
}

/** The value of an end offset until the parser has found it. */
const NOT_FOUND_YET = -1;

/** The delimiter that ended a header, null if none did, or a description of the limit that was exceeded. */
type OpenResult = Delimiter | null | string;

class TreeReader {
  readonly lines: DelimiterReader;
  readonly #sizeBytes: number;
  root: MutableEntity | null = null;
  /** The open entities, outermost first. */
  readonly #open: MutableEntity[] = [];
  /** The active boundaries, each with the open multiparts that use it, innermost last. */
  readonly #activeBoundaries = new Map<string, MutableEntity[]>();
  #parts = 0;
  #headersBytes = 0;
  #offset = 0;

  constructor(octets: Octets) {
    this.lines = new DelimiterReader(octets, (boundary) => this.#activeBoundaries.has(boundary));
    this.#sizeBytes = octets.sizeBytes;
  }

  /** Returns null on success, or a description of the limit that was exceeded. */
  read(): string | null {
    let next: OpenResult = this.#openEntity('text/plain');
    while (true) {
      if (typeof next === 'string') return next;
      const delimiter: Delimiter | null =
        next ?? (this.#activeBoundaries.size > 0 ? this.lines.find(this.#offset) : null);
      if (delimiter === null) break;
      next = this.#passDelimiter(delimiter);
    }
    this.#endInside(null, this.#sizeBytes);
    return null;
  }

  /** Ends the current part of the delimiter's multipart, and opens the next one if there is one. */
  #passDelimiter(delimiter: Delimiter): OpenResult {
    const multipart = this.#activeBoundaries.get(delimiter.boundary)!.at(-1)!;
    this.#endInside(multipart, delimiter.start);
    if (multipart.children.length === 0)
      multipart.preambleEnd = Math.max(delimiter.start, multipart.bodyStart);
    this.#offset = delimiter.end;
    multipart.epilogueStart = delimiter.end;
    const resolvedDefect: MimeDefect = delimiter.closes ? 'not-closed' : 'no-parts';
    multipart.defects = multipart.defects.filter((defect) => defect !== resolvedDefect);
    if (delimiter.closes) {
      this.#releaseBoundary(multipart);
      return null;
    }
    const isDigest = multipart.contentType.value === 'multipart/digest'; // RFC 2046 §5.1.5
    return this.#openEntity(isDigest ? 'message/rfc822' : 'text/plain');
  }

  /** Reads the header at the current position and opens its entity. */
  #openEntity(defaultType: string): OpenResult {
    this.#parts += 1;
    if (this.#parts > PARTS_MAX) return `more than ${PARTS_MAX} parts`;
    if (this.#open.length >= DEPTH_MAX) return `nested deeper than ${DEPTH_MAX}`;
    const start = this.#offset;
    const lines = this.lines.readHeaderLines(start);
    if (lines === null) return `header longer than ${HEADER_BYTES_MAX} bytes`;
    let header = parseHeader(this.lines.copy(start, lines.headerEnd), start);
    if (header === null) return 'too many header fields';
    let { bodyStart, textFollows } = lines;
    if (!lines.ended && endOfFields(header) < lines.headerEnd) {
      bodyStart = endOfFields(header);
      textFollows = true;
      header = parseHeader(this.lines.copy(start, bodyStart), start)!;
    }
    this.#headersBytes += lines.headerEnd - start;
    if (this.#headersBytes > HEADERS_BYTES_MAX) return 'total header size too large';
    const entity = createEntity(header, bodyStart, defaultType);
    if (textFollows) entity.defects.push('header-malformed');
    if (!lines.ended) entity.defects.push('header-not-ended');
    if (this.root === null) this.root = entity;
    else this.#open.at(-1)!.children.push(entity);
    this.#open.push(entity);
    this.#offset = entity.bodyStart;
    return lines.delimiter ?? this.#descend(entity);
  }

  #descend(entity: MutableEntity): OpenResult {
    const type = entity.contentType.value;
    const isMultipart = type.startsWith('multipart/');
    if (!isMultipart && !isMessage(type)) return null;
    // RFC 2045 §6.4. If a multipart's delimiters are readable, its encoding label is a mistake that mail clients
    // ignore.
    if (!/^(?:7bit|8bit|binary)$/.test(entity.encoding)) {
      entity.defects.push('encoded-composite');
      if (!isMultipart) return null;
    }
    if (!isMultipart) return this.#openEntity('text/plain');
    const boundary = getBoundary(entity);
    if (boundary === '' || boundary.length > BOUNDARY_OCTETS_MAX) {
      entity.defects.push('boundary-missing');
      return null;
    }
    entity.defects.push('no-parts', 'not-closed'); // Cleared when the delimiters are found.
    const multiparts = this.#activeBoundaries.get(boundary);
    if (multiparts === undefined) this.#activeBoundaries.set(boundary, [entity]);
    else multiparts.push(entity);
    return null;
  }

  /** Ends every open entity within `multipart` (all of them for null) at `end`. */
  #endInside(multipart: MutableEntity | null, end: number): void {
    while (this.#open.length > 0 && this.#open.at(-1) !== multipart) {
      const entity = this.#open.pop()!;
      entity.end = Math.max(end, entity.start);
      entity.headerEnd = Math.min(entity.headerEnd, entity.end);
      entity.bodyStart = Math.min(entity.bodyStart, entity.end);
      if (entity.children.length === 0 || entity.preambleEnd === NOT_FOUND_YET) {
        entity.preambleEnd = entity.end;
        entity.epilogueStart = entity.end;
      } else if (entity.defects.includes('not-closed')) entity.epilogueStart = entity.end;
      this.#releaseBoundary(entity);
    }
  }

  #releaseBoundary(multipart: MutableEntity): void {
    const boundary = getBoundary(multipart);
    const multiparts = this.#activeBoundaries.get(boundary);
    if (multiparts?.at(-1) !== multipart) return;
    if (multiparts.length === 1) this.#activeBoundaries.delete(boundary);
    else multiparts.pop();
  }
}

/** One character per octet, for comparison with delimiter lines. A boundary cannot end with a space (RFC 2046 §5.1.1). */
function getBoundary(entity: MutableEntity): string {
  return Buffer.from(entity.contentType.parameters.get('boundary') ?? '', 'utf8')
    .toString('latin1')
    .trimEnd();
}

function createEntity(header: Header, bodyStart: number, defaultType: string): MutableEntity {
  const defects: MimeDefect[] = header.malformed.length > 0 ? ['header-malformed'] : [];
  let contentType: Parameterised = { value: defaultType, parameters: new Map(), malformed: false };
  const declared = firstValue(header, 'content-type');
  if (declared !== null && declared !== '') {
    contentType = parseParameterised(declared);
    if (!/^[^\s/]+\/[^\s/]+$/.test(contentType.value)) {
      contentType = guessType(declared, firstValue(header, 'content-disposition') ?? '');
      defects.push('content-type-guessed');
    }
    if (contentType.malformed) defects.push('content-type-malformed');
    if (header.fields.filter((field) => field.key === 'content-type').length > 1)
      defects.push('content-type-twice');
  }
  return {
    start: header.start,
    headerEnd: header.end,
    bodyStart,
    end: NOT_FOUND_YET,
    header,
    contentType,
    encoding: parseTransferEncoding(header),
    children: [],
    preambleEnd: NOT_FOUND_YET,
    epilogueStart: NOT_FOUND_YET,
    defects,
  };
}

/** The encodings that mail clients decode. With any other, they show the raw octets. */
const ENCODINGS = /^(?:7bit|8bit|binary|base64|quoted-printable|(?:x-)?uue(?:ncode)?)$/;

function parseTransferEncoding(header: Header): string {
  const { value } = parseParameterised(firstValue(header, 'content-transfer-encoding') ?? '');
  const declared = value.replaceAll('"', '');
  if (declared === '') return '7bit';
  return ENCODINGS.test(declared) ? declared : '8bit';
}

/**
 * Guesses the type for a Content-Type without `type/subtype`. RFC 2045 §5.2 recommends text/plain, but that is wrong
 * for a named file or a non-text major type. A missing semicolon (`text/html charset=utf-8`) is inserted.
 */
function guessType(declared: string, disposition: string): Parameterised {
  const match = /^\s*([\w.+-]+\/[\w.+-]+)[\s,:]+(?=\S)/.exec(declared);
  if (match !== null) {
    return { ...parseParameterised(`${match[1]}; ${declared.slice(match[0].length)}`), malformed: true };
  }
  const { value, parameters } = parseParameterised(declared);
  const isFile = parameters.has('name') || /^\s*attachment|filename/i.test(disposition);
  let type = 'text/plain';
  if (parameters.has('boundary')) type = 'multipart/mixed';
  else if (/\bhtml\b/.test(value)) type = 'text/html';
  else if (isFile || /^(?:application|image|audio|video|font|model)\b/.test(value))
    type = 'application/octet-stream';
  return { value: type, parameters, malformed: true };
}
