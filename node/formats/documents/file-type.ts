/** Recognises the media type of a file by its first bytes. It parses nothing, so it is safe in any process. */
import { asBuffer } from '#domain/formats/mime/text.ts';
import { detectTextEncoding } from './plain-text.ts';

const HEAD_BYTES = 4_096;
/** The offset of the signature of an ISO 9660 or UDF image. */
const VOLUME_DESCRIPTOR = 32_768;
/** How much of a file `sniffMediaType` needs, except to find a ZIP file that starts later. */
export const SIGNATURE_BYTES = VOLUME_DESCRIPTOR + 7;

/** Matched against the head with one character per byte. Short signatures need more than letters, which could begin a text. */
const SIGNATURES: readonly (readonly [RegExp, string])[] = [
  [/^(?:PK\x07\x08|PK00)?PK(?:\x03\x04|\x05\x06)/, 'application/zip'],
  [/^\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1/, 'application/x-ole-storage'],
  [/^\x1f\x8b\x08/, 'application/gzip'],
  [/^.{257}ustar(?:\0| {2}\0)/s, 'application/x-tar'],
  [/^(?:\xef\xbb\xbf)?\s*\{\\rt/, 'application/rtf'],
  [/^(?:\xef\xbb\xbf)?\s*%PDF-/, 'application/pdf'],
  // The preamble may be the header of a TIFF file. Without one, the first attributes include a standard UID.
  [/^(?:.{128}DICM[\0\x02\x08]|(?:[\0\x02\x08]\0|\0\x08).{6,600}1\.2\.840\.10008\.)/s, 'application/dicom'],
  [/^\x89PNG\r\n/, 'image/png'],
  [/^\xff\xd8\xff/, 'image/jpeg'],
  [/^GIF8[79]a/, 'image/gif'],
  [/^(?:II[*+]\0|MM\0[*+])/, 'image/tiff'],
  [/^BM.{4}\0{4}/s, 'image/bmp'],
  [/^RIFF.{4}WEBP/s, 'image/webp'],
  [/^\0\0\0\x0cjP {2}/, 'image/jp2'],
  [/^\0.{3}ftyp(?:hei[cxms]|m[is]f1)/s, 'image/heic'],
  [/^\0.{3}ftypavi[fs]/s, 'image/avif'],
  [/^\x01\0\0\0.{36} EMF/s, 'image/emf'],
  [/^(?:\xd7\xcd\xc6\x9a|[\x01\x02]\0\x09\0\0[\x01\x03])/, 'image/wmf'],
  [/^VCLMTF\x01/, 'image/x-svm'],
  [/^II\xbc\x01/, 'image/vnd.ms-photo'],
  [/^\0.{3}ftyp/s, 'video/mp4'],
  [/^\x1a\x45\xdf\xa3/, 'video/x-matroska'],
  [/^RIFF.{4}AVI /s, 'video/x-msvideo'],
  [/^RIFF.{4}WAVE/s, 'audio/wav'],
  [/^(?:ID3[\x02-\x04]|\xff[\xf2\xf3\xfb])/, 'audio/mpeg'],
  [/^OggS\0/, 'audio/ogg'],
  [/^(?:(?:\0\x01\0\0|OTTO)\0[\x04-\x40]|wOF[F2](?:\0\x01|OTTO))/, 'font/sfnt'],
  [/^7z\xbc\xaf\x27\x1c/, 'application/x-7z-compressed'],
  [/^Rar!\x1a\x07/, 'application/vnd.rar'],
  [/^BZh[1-9]1AY&SY/, 'application/x-bzip2'],
  [/^\xfd7zXZ\0/, 'application/x-xz'],
  [/^\x28\xb5\x2f\xfd/, 'application/zstd'],
  [/^MSCF\0{4}/, 'application/vnd.ms-cab-compressed'],
  [/^\x04\x22\x4d\x18/, 'application/x-lz4'],
  [/^\x5d\0\0..(?:\xff{8}|.{4}\0{4})\0/s, 'application/x-lzma'],
  [/^LZIP\x01/, 'application/x-lzip'],
  [/^\x1f\x9d[\x89-\x90]/, 'application/x-compress'],
  [/^.{7}\*\*ACE\*\*[\x0a-\x14]{2}[\0-\x09]/s, 'application/x-ace-compressed'],
  [/^\x60\xea.[\0-\x0a].{6}\x02/s, 'application/x-arj'],
  [/^..-lh[0-7d]-.{13}[\0-\x03]/s, 'application/x-lzh-compressed'],
  [/^!<arch>\n.{58}`\n/s, 'application/x-archive'],
  [/^(?:07070[127][\dA-Fa-f]{70}|\xc7\x71.{19}\0)/s, 'application/x-cpio'],
  [/^\xed\xab\xee\xdb/, 'application/x-rpm'],
  // The oldest tar format has no signature, only octal fields.
  [/^[^\0].{98}\0(?:[ 0-7]{7}\0){3}[ 0-7\0]{32}[\x000-7]/s, 'application/x-tar'],
  [/^xar!\0/, 'application/x-xar'],
  [/^MSWIM\0/, 'application/x-ms-wim'],
  [/^(?:conectix\0|vhdxfile.\0)/s, 'application/x-vhd'],
  [/^MZ.{60}\0\0/s, 'application/vnd.microsoft.portable-executable'],
  [/^\x7fELF/, 'application/x-executable'],
  [/^(?:\xcf|\xce)\xfa\xed\xfe/, 'application/x-mach-binary'],
  [/^L\0\0\0\x01\x14\x02\0/, 'application/x-ms-shortcut'],
  [/^\x78\x9f\x3e\x22/, 'application/vnd.ms-tnef'],
  [/^(?:\0\x05\x16\x07|\0\0\0\x01Bud1)/, 'application/x-apple-metadata'],
  [/^SQLite format 3\0/, 'application/vnd.sqlite3'],
  [/^%!PS|^\xc5\xd0\xd3\xc6/, 'application/postscript'],
  [/^(?:age-encryption\.org\/v1\n|-----BEGIN AGE ENCRYPTED FILE-----)/, 'application/x-age-encryption'],
  [/^\x30.{1,5}\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x03/s, 'application/pkcs7-mime'],
  [/^\x30.{1,5}\x06\x0b\x2a\x86\x48\x86\xf7\x0d\x01\x09\x10\x01\x17/s, 'application/pkcs7-mime'],
  [/^\x76\xe8\x04\x60\xc4\x11\xe3\x86/, 'application/x-microsoft-rpmsg-message'],
  // `openssl enc`, AES Crypt, AxCrypt, KeePass, LUKS, Apple's disk images and Microsoft's protected files.
  [
    /^(?:Salted__|U2FsdGVkX1|AES[\x01-\x03]\0|\xc0\xb9\x07\x2e\x4f\x93|\x03\xd9\xa2\x9a|LUKS\xba\xbe|encrcdsa\0|\.pfile[\0-\x08])/,
    'application/x-encrypted',
  ],
  // A session key packet, encrypted to a key or with a password (RFC 9580 §5.1, §5.3).
  [/^(?:(?:[\x84\xc1].|[\x85\xc1]..)[\x03\x06]|[\x8c\xc3].[\x04-\x06])/s, 'application/pgp-encrypted'],
  [/^\s*-----BEGIN PGP MESSAGE-----/, 'application/pgp-encrypted'],
];
/** PDF readers accept other data before the header. */
const LATE_PDF = /^.{0,1024}%PDF-\d\.\d\s{1,4}(?:%|\d+ \d+ obj)/s;
/** The end of central directory record. Its last two bytes are the length of the comment that follows. */
const ZIP_END_RECORD_BYTES = 22;
const ZIP_END_BYTES_MAX = ZIP_END_RECORD_BYTES + 0xffff;

export function matchSignature(bytes: Buffer, offset = 0): string | undefined {
  const head = bytes.toString('latin1', offset, offset + HEAD_BYTES);
  return SIGNATURES.find(([signature]) => signature.test(head))?.[1];
}

/** Download scripts write white space, a byte-order mark or a warning before a file. Zero if no archive follows other bytes. */
export function findArchiveOffset(file: Uint8Array): number {
  const bytes = asBuffer(file);
  const blankLength = /^(?:\xef\xbb\xbf|[\t\n\r ])*/.exec(bytes.toString('latin1', 0, HEAD_BYTES))![0].length;
  const offset =
    blankLength > 0 && isArchive(matchSignature(bytes, blankLength) ?? '')
      ? blankLength
      : findZipOffset(bytes);
  return offset > 0 && matchSignature(bytes) === undefined ? offset : 0;
}

/** Many binary formats embed a ZIP file, which counts only if it ends the file. The head alone cannot rule that out. */
function findZipOffset(bytes: Buffer): number {
  if (endsInZipDirectory(bytes)) return bytes.indexOf('PK\x03\x04');
  const offset = bytes.subarray(0, SIGNATURE_BYTES).indexOf('PK\x03\x04');
  const isHead = bytes.length === SIGNATURE_BYTES;
  return offset > 0 && (isHead || detectTextEncoding(bytes.subarray(0, offset)) !== null) ? offset : 0;
}

function endsInZipDirectory(bytes: Buffer): boolean {
  const tail = bytes.subarray(-ZIP_END_BYTES_MAX);
  const record = tail.lastIndexOf('PK\x05\x06');
  if (record === -1 || record + ZIP_END_RECORD_BYTES > tail.length) return false;
  const end = record + ZIP_END_RECORD_BYTES + tail.readUInt16LE(record + ZIP_END_RECORD_BYTES - 2);
  return end <= tail.length && tail.subarray(end).every((byte) => byte <= 0x20);
}

/**
 * Office documents are `application/zip` or `application/x-ole-storage` here; `readDocument` looks inside. Unknown content
 * is `application/octet-stream`.
 */
export function sniffMediaType(bytes: Uint8Array): string {
  const head = asBuffer(bytes).subarray(0, HEAD_BYTES);
  const latin1 = head.toString('latin1');
  if (isMessage(latin1)) return 'message/rfc822';
  if (/^From \S+ .*\r?\n/.test(latin1) && isMessage(latin1.slice(latin1.indexOf('\n') + 1)))
    return 'application/mbox';
  const known = matchSignature(head);
  if (known) return known;
  const descriptor = asBuffer(bytes).toString('latin1', VOLUME_DESCRIPTOR, SIGNATURE_BYTES);
  if (/^[\0\x01](?:CD001|BEA01)\x01/.test(descriptor)) return 'application/x-iso9660-image';
  const offset = findArchiveOffset(bytes);
  if (offset > 0) return matchSignature(asBuffer(bytes), offset)!;
  if (LATE_PDF.test(latin1)) return 'application/pdf';
  const encoding = detectTextEncoding(head);
  return encoding === null
    ? 'application/octet-stream'
    : detectTextType(new TextDecoder(encoding).decode(head));
}

/** Including compressed files and disk images, whether or not they can be opened. */
export const isArchive = (type: string): boolean =>
  /\/(?:zip|gzip|zstd|vnd\.rar|x-(?:tar|bzip2|xz|lz4|lzma|lzip|compress|archive|cpio|rpm|arj|xar|ms-wim|vhd|iso9660-image)|.*-compressed)$/.test(
    type,
  );

/** Archives and saved messages. */
export const isContainerType = (type: string): boolean =>
  isArchive(type) || /\/(?:mbox|rfc822|vnd\.ms-outlook)$/.test(type);

export const isMarkup = (type: string): boolean => /^text\/html$|[/+]xml$/.test(type);

export const isPicture = (type: string): boolean => /^image\/(?!svg)/.test(type);

export const isRecording = (type: string): boolean => /^(?:audio|video)\//.test(type);

export const isCiphertext = (type: string): boolean =>
  /^application\/(?:pgp-encrypted|pkcs7-mime|x-(?:age-encryption|encrypted|microsoft-rpmsg-message))$/.test(
    type,
  );

/** A note that merely begins with `From:` and `Subject:` lines stays text. */
function isMessage(head: string): boolean {
  if (!/^(?:\xef\xbb\xbf)?(?:[\w.-]+:|[ \t])/.test(head)) return false;
  const lines = head.replace(/^\xef\xbb\xbf/, '').split(/\r?\n/);
  const end = lines.indexOf('');
  const header = lines.slice(0, end);
  return (
    header.every((line) => /^(?:[\w.-]+:|[ \t])/.test(line)) &&
    header.some((line) => /^(?:Received|Return-Path|Message-ID|MIME-Version|Content-Type):/i.test(line))
  );
}

function detectTextType(head: string): string {
  const start = head.trimStart();
  if (!start.startsWith('<')) return start.startsWith('#!/') ? 'text/x-script' : 'text/plain';
  const root = /<([a-z][\w:.-]*)(?=[\s/>])/i.exec(start)?.[1]?.toLowerCase() ?? '';
  if (root === 'svg') return 'image/svg+xml';
  if (root === 'office:document')
    return (
      /office:mimetype="(application\/vnd\.oasis\.opendocument\.[a-z-]{1,30})"/.exec(start)?.[1] ??
      'application/xml'
    );
  if (root === 'html' || /^<!doctype html/i.test(start)) return 'text/html';
  if (start.startsWith('<?xml')) return 'application/xml';
  if (/^(?:head|body|meta|title|style|script|table|div|p|span|h[1-6]|br|a|b|font|ul|pre|img)$/.test(root))
    return 'text/html';
  return root !== '' && start.includes('</') ? 'application/xml' : 'text/plain';
}
