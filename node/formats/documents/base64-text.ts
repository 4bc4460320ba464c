/** Finds base64 anywhere in a text. Keys, signatures and hashes stay where they are, because they decode to nothing recognisable. */
import { isUtf8 } from 'node:buffer';
import { asBuffer } from '#domain/formats/mime/text.ts';
import { extractSignedCmsContent } from '#domain/mail/structure/cms-structure.ts';
import { cmsKindFromPrefix } from '#domain/mail/structure/protection-kind.ts';
import { isCiphertext, matchSignature, sniffMediaType } from './file-type.ts';

interface DecodedFile {
  readonly type: string;
  readonly bytes: Buffer;
}

interface Base64Extraction {
  /** The text without the longer encodings. */
  readonly text: string;
  readonly files: readonly DecodedFile[];
}

/** A line of base64, or the part of a file that one HL7 segment holds. */
interface Piece {
  readonly start: number;
  readonly end: number;
}

const PIECE_CHARACTERS_MIN = 16;
const WORD_CHARACTERS_MAX = 40;
const SEGMENT_START_CHARACTERS = 600;
/** A longer line was not wrapped, unless its length is round, so the next one is another value. */
const LINE_CHARACTERS_MAX = 1_024;
/** A shorter run stays in the text, since it may be a word or a number that decodes by chance. */
const FILE_CHARACTERS_MIN = 200;
const TOKEN_BYTES_MAX = 4_096;
const HEAD_BYTES = 384;
/** Anything shorter is a word or a random value, but no file. */
const FILE_BYTES_MIN = 33;

/** Both alphabets of RFC 4648. */
const CHARACTER = String.raw`[\w+/-]`;
/** Written out, because V8 runs `{16,}` much more slowly, and out of stack in a large file. */
const FIRST_PIECE = new RegExp(`${CHARACTER.repeat(PIECE_CHARACTERS_MIN)}${CHARACTER}*={0,2}`, 'y');
const IS_CHARACTER = Array.from({ length: 128 }, (_, code) =>
  new RegExp(CHARACTER).test(String.fromCharCode(code)),
);
const NEXT_PIECE = new RegExp(`(?!--)(?:${CHARACTER}+={0,2}|={1,2})`, 'y');
/** White space, the quoting of a reply, and line breaks as JSON, XML and HL7 escape them. */
const LINE_BREAK = /(?:[\s>]|\\{1,2}[rn]|\\(?:\.br|X(?:0[AD]){1,2})\\|&#(?:1[03]|x[AD]);|\\R\\|~){1,200}/iy;
/** The start of an HL7 observation up to its data. The groups are its type and identifier. */
const OBSERVATION = String.raw`OBX\|\d{0,6}\|(\w{0,3}\|[^|\r\n]{0,200})\|[^|\r\n]{0,20}\|(?:[^|^\r\n]{0,80}\^){0,4}`;
const CURRENT_OBSERVATION = new RegExp(`${OBSERVATION}$`);
const NEXT_SEGMENT = new RegExp(String.raw`(?:\|[^\r\n]{0,300})?[\r\n]{1,3}(?:ADD\||${OBSERVATION})`, 'y');
/** Random bytes have one of these short signatures too often. */
const WEAK_TYPES = /^audio\/mpeg$|\/(?:pgp-encrypted|x-compress|x-arj|x-cpio)$/;

export function extractBase64(source: string): Base64Extraction {
  const files: DecodedFile[] = [];
  let text = '';
  let copied = 0;
  for (let first = findFirstPiece(source, 0); first !== null; ) {
    let pieces = collectPieces(source, first);
    const last = pieces.at(-1)!;
    let file = decodePieces(source, pieces);
    // The first line may be a name or a hash.
    if (file === null && pieces.length > 1) {
      pieces = pieces.slice(1);
      file = decodePieces(source, pieces);
    }
    if (file !== null) {
      files.push(file);
      const { start } = pieces[0]!;
      if (last.end - start >= FILE_CHARACTERS_MIN) {
        text += source.slice(copied, start);
        // A short last line without padding may be the first word or number of what follows.
        copied = length(last) < WORD_CHARACTERS_MAX && !isPadded(source, last) ? last.start : last.end;
      }
    }
    first = findFirstPiece(source, last.end);
  }
  return { text: text + source.slice(copied), files };
}

const length = ({ start, end }: Piece): number => end - start;

const isPadded = (source: string, { end }: Piece): boolean => source[end - 1] === '=';

function findPiece(source: string, pattern: RegExp, from: number): Piece | null {
  pattern.lastIndex = from;
  const match = pattern.exec(source);
  return match && { start: match.index, end: pattern.lastIndex };
}

/** Reads the shortest piece from its end, so that most characters of ordinary words are skipped. */
function findFirstPiece(source: string, from: number): Piece | null {
  for (let start = from; start + PIECE_CHARACTERS_MIN <= source.length; ) {
    let index = start + PIECE_CHARACTERS_MIN - 1;
    while (index >= start && isCharacter(source.charCodeAt(index))) index -= 1;
    if (index < start) return findPiece(source, FIRST_PIECE, start);
    start = index + 1;
  }
  return null;
}

const isCharacter = (code: number): boolean => code < IS_CHARACTER.length && IS_CHARACTER[code]!;

/** The lines and segments that continue `first`. */
function collectPieces(source: string, first: Piece): Piece[] {
  const isField = /[|^]/.test(source[first.start - 1] ?? '');
  const segmentStart = isField
    ? source.slice(Math.max(0, first.start - SEGMENT_START_CHARACTERS), first.start)
    : '';
  const observation = CURRENT_OBSERVATION.exec(segmentStart)?.[1];
  const pieces: Piece[] = [];
  let characters = 0;
  for (let piece: Piece | null = first; piece !== null; ) {
    pieces.push(piece);
    characters += length(piece);
    piece =
      findNextLine(source, piece, characters) ??
      (observation === undefined ? null : findNextSegment(source, piece, observation));
  }
  return pieces;
}

/** `characters` is the length of all pieces so far. */
function findNextLine(source: string, last: Piece, characters: number): Piece | null {
  const width = length(last);
  const isWrapped = width <= LINE_CHARACTERS_MAX || width % 1_000 === 0 || width % 1_024 === 0;
  if (isPadded(source, last) || width < PIECE_CHARACTERS_MIN || !isWrapped) return null;
  const lineBreak = findPiece(source, LINE_BREAK, last.end);
  const next = lineBreak && findPiece(source, NEXT_PIECE, lineBreak.end);
  if (next === null || length(next) === width) return next;
  if (length(next) >= PIECE_CHARACTERS_MIN || isPadded(source, next))
    return startsFile(source, next) ? null : next;
  const isWord =
    (characters + length(next)) % 4 !== 0 || /^ \p{Ll}/u.test(source.slice(next.end, next.end + 2));
  return isWord ? null : next;
}

function findNextSegment(source: string, last: Piece, observation: string): Piece | null {
  NEXT_SEGMENT.lastIndex = last.end;
  const match = NEXT_SEGMENT.exec(source);
  if (match === null || (match[1] ?? observation) !== observation) return null;
  const next = findPiece(source, NEXT_PIECE, NEXT_SEGMENT.lastIndex);
  return next === null || startsFile(source, next) ? null : next;
}

function startsFile(source: string, piece: Piece): boolean {
  if (length(piece) < PIECE_CHARACTERS_MIN) return false;
  const type = matchSignature(
    Buffer.from(source.slice(piece.start, Math.min(piece.end, piece.start + LINE_CHARACTERS_MAX)), 'base64'),
  );
  return type !== undefined && !WEAK_TYPES.test(type);
}

function decodePieces(source: string, pieces: readonly Piece[]): DecodedFile | null {
  const { start } = pieces[0]!;
  const encoded = pieces.map((piece) => source.slice(piece.start, piece.end)).join('');
  // HL7 also allows hexadecimal data. Some systems encode and pad each segment separately.
  const encoding = source.slice(Math.max(0, start - 5), start).toLowerCase() === '^hex^' ? 'hex' : 'base64';
  const parts = encoded.split(/=+/).map((part) => Buffer.from(part, encoding));
  const file = recognise(parts.length === 1 ? parts[0]! : Buffer.concat(parts));
  return file === null || isToken(file, source, start) ? null : file;
}

function recognise(decoded: Buffer): DecodedFile | null {
  const cms = decoded[0] === 0x30 ? cmsKindFromPrefix(decoded) : 'opaque';
  if (cms === 'compressed') return { type: 'application/pkcs7-mime', bytes: decoded };
  const bytes = asBuffer((cms === 'signed' && extractSignedCmsContent([decoded])) || decoded);
  const isText = startsAsText(bytes);
  if (bytes.length < FILE_BYTES_MIN) return isText ? { type: 'text/plain', bytes } : null;
  if (!isText && bytes.length <= TOKEN_BYTES_MAX && matchSignature(bytes) === undefined) return null;
  const type = sniffMediaType(bytes);
  return type === 'application/octet-stream' || (type === 'text/plain' && !isText) ? null : { type, bytes };
}

/** Stricter than for a file, because a few random bytes often lack control characters. */
function startsAsText(bytes: Buffer): boolean {
  const head = bytes.subarray(0, HEAD_BYTES);
  const latin1 = head.toString('latin1');
  if (/^(?:\xff\xfe|\xfe\xff)?\0?(?:[\t-~]\0){6}/.test(latin1)) return true; // ASCII in UTF-16.
  if (/[\0-\x08\x0e-\x19]/.test(latin1)) return false;
  // The head may end in the middle of a UTF-8 sequence.
  const complete = bytes.length > HEAD_BYTES ? latin1.replace(/[\xc0-\xff][\x80-\xbf]{0,2}$/, '') : latin1;
  return (
    isUtf8(head.subarray(0, complete.length)) || latin1.replace(/[\0-~]+/g, '').length * 8 < latin1.length
  );
}

/** Applications encrypt or compress their own state, and put it in links and cookies. */
function isToken({ type, bytes }: DecodedFile, source: string, start: number): boolean {
  if (/^text\/|xml$|pdf$/.test(type) || bytes.length > TOKEN_BYTES_MAX) return false;
  const before = source.slice(Math.max(0, start - TOKEN_BYTES_MAX), start);
  const link = before.lastIndexOf('://');
  const isInLink = link !== -1 && !/[\s"'<>|^,;]/.test(before.slice(link));
  return isInLink || WEAK_TYPES.test(type) || isCiphertext(type);
}
