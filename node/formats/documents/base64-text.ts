/** Decodes base64 anywhere in a text. Keys, signatures and hashes stay where they are, because they decode to nothing recognisable. */
import { isUtf8 } from 'node:buffer';
import { asBuffer } from '#domain/formats/mime/text.ts';
import { extractSignedCmsContent } from '#domain/mail/structure/cms-structure.ts';
import { cmsKindFromPrefix } from '#domain/mail/structure/protection-kind.ts';
import {
  collectPieces,
  findFirstPiece,
  isPadded,
  type Piece,
  pieceLength,
  WEAK_TYPES,
} from './base64-pieces.ts';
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

const WORD_CHARACTERS_MAX = 40;
/** A shorter run stays in the text, since it may be a word or a number that decodes by chance. */
const FILE_CHARACTERS_MIN = 200;
const TOKEN_BYTES_MAX = 4_096;
const HEAD_BYTES = 384;
/** Anything shorter is a word or a random value, but no file. */
const FILE_BYTES_MIN = 33;
const HEX_MARKER = '^hex^';
const ASN1_SEQUENCE = 0x30;

export function extractBase64(source: string): Base64Extraction {
  const files: DecodedFile[] = [];
  let text = '';
  let copied = 0;
  for (let first = findFirstPiece(source, 0); first !== null;) {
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
        copied = pieceLength(last) < WORD_CHARACTERS_MAX && !isPadded(source, last) ? last.start : last.end;
      }
    }
    first = findFirstPiece(source, last.end);
  }
  return { text: text + source.slice(copied), files };
}

function decodePieces(source: string, pieces: readonly Piece[]): DecodedFile | null {
  const { start } = pieces[0]!;
  const encoded = pieces.map((piece) => source.slice(piece.start, piece.end)).join('');
  // HL7 also allows hexadecimal data. Some systems encode and pad each segment separately.
  const prefix = source.slice(Math.max(0, start - HEX_MARKER.length), start);
  const encoding = prefix.toLowerCase() === HEX_MARKER ? 'hex' : 'base64';
  const parts = encoded.split(/=+/).map((part) => Buffer.from(part, encoding));
  const file = recognise(parts.length === 1 ? parts[0]! : Buffer.concat(parts));
  return file === null || isToken(file, source, start) ? null : file;
}

function recognise(decoded: Buffer): DecodedFile | null {
  const cms = decoded[0] === ASN1_SEQUENCE ? cmsKindFromPrefix(decoded) : 'opaque';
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
