/** Finds runs of base64 characters in a text, and follows them across line breaks and HL7 segments. */
import { matchSignature } from './file-type.ts';

/** A line of base64, or the part of a file that one HL7 segment holds. */
export interface Piece {
  readonly start: number;
  readonly end: number;
}

const PIECE_CHARACTERS_MIN = 16;
const SEGMENT_START_CHARACTERS = 600;
/** A longer line was not wrapped, unless its length is round, so the next one is another value. */
const LINE_CHARACTERS_MAX = 1_024;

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
export const WEAK_TYPES = /^audio\/mpeg$|\/(?:pgp-encrypted|x-compress|x-arj|x-cpio)$/;

export const pieceLength = ({ start, end }: Piece): number => end - start;

export const isPadded = (source: string, { end }: Piece): boolean => source[end - 1] === '=';

/** `pattern` must have the sticky flag. */
function findPiece(source: string, pattern: RegExp, from: number): Piece | null {
  pattern.lastIndex = from;
  const match = pattern.exec(source);
  return match && { start: match.index, end: pattern.lastIndex };
}

/** Reads the shortest piece from its end, so that most characters of ordinary words are skipped. */
export function findFirstPiece(source: string, from: number): Piece | null {
  for (let start = from; start + PIECE_CHARACTERS_MIN <= source.length;) {
    let index = start + PIECE_CHARACTERS_MIN - 1;
    while (index >= start && isCharacter(source.charCodeAt(index))) index -= 1;
    if (index < start) return findPiece(source, FIRST_PIECE, start);
    start = index + 1;
  }
  return null;
}

const isCharacter = (code: number): boolean => code < IS_CHARACTER.length && IS_CHARACTER[code]!;

/** The lines and segments that continue `first`. */
export function collectPieces(source: string, first: Piece): Piece[] {
  const isField = /[|^]/.test(source[first.start - 1] ?? '');
  const segmentStart = isField
    ? source.slice(Math.max(0, first.start - SEGMENT_START_CHARACTERS), first.start)
    : '';
  const observation = CURRENT_OBSERVATION.exec(segmentStart)?.[1];
  const pieces: Piece[] = [];
  let characters = 0;
  for (let piece: Piece | null = first; piece !== null;) {
    pieces.push(piece);
    characters += pieceLength(piece);
    piece =
      findNextLine(source, piece, characters) ??
      (observation === undefined ? null : findNextSegment(source, piece, observation));
  }
  return pieces;
}

/** `characters` is the length of all pieces so far. */
function findNextLine(source: string, last: Piece, characters: number): Piece | null {
  const width = pieceLength(last);
  const isWrapped = width <= LINE_CHARACTERS_MAX || width % 1_000 === 0 || width % 1_024 === 0;
  if (isPadded(source, last) || width < PIECE_CHARACTERS_MIN || !isWrapped) return null;
  const lineBreak = findPiece(source, LINE_BREAK, last.end);
  const next = lineBreak && findPiece(source, NEXT_PIECE, lineBreak.end);
  if (next === null || pieceLength(next) === width) return next;
  if (pieceLength(next) >= PIECE_CHARACTERS_MIN || isPadded(source, next))
    return startsFile(source, next) ? null : next;
  const isWord =
    (characters + pieceLength(next)) % 4 !== 0 || /^ \p{Ll}/u.test(source.slice(next.end, next.end + 2));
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
  if (pieceLength(piece) < PIECE_CHARACTERS_MIN) return false;
  const type = matchSignature(
    Buffer.from(source.slice(piece.start, Math.min(piece.end, piece.start + LINE_CHARACTERS_MAX)), 'base64'),
  );
  return type !== undefined && !WEAK_TYPES.test(type);
}
