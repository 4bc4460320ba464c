/** Decodes an uploaded list, optionally gzipped, in its detected encoding or the one that the operator names. */
import { gunzipSync } from 'node:zlib';
import { decodeText } from '#domain/kernel/text/decode-text.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';

/** The European Windows "ANSI" code pages. UTF-8 and UTF-16 are detected automatically. */
export const ENCODINGS = [
  'windows-1252',
  'windows-1250',
  'windows-1251',
  'windows-1253',
  'windows-1254',
] as const;
export type Encoding = (typeof ENCODINGS)[number];

const FILE_BYTES_MAX = 100 * 1024 * 1024; // 100,000 users with twenty groups each.

interface FileText {
  readonly text: string;
  readonly encoding: string;
  /** Whether the encoding was guessed, so that some characters may be wrong. */
  readonly isAssumed: boolean;
}

export function fileText(input: Uint8Array, chosen: Encoding | null): FileText {
  const bytes = decompress(input);
  if (chosen) return { text: new TextDecoder(chosen).decode(bytes), encoding: chosen, isAssumed: false };
  const read = decodeText(bytes);
  if (read.kind === 'text') return { text: read.text, encoding: read.encoding, isAssumed: false };
  if (bytes.includes(0) || isPartlyUtf8(bytes))
    throw new AdminRefusal('malformed', `line ${read.line}: ${read.reason}`);
  return { text: new TextDecoder(ENCODINGS[0]).decode(bytes), encoding: ENCODINGS[0], isAssumed: true };
}

/** Detects concatenated files with different encodings, where either choice would corrupt some names. */
const isPartlyUtf8 = (bytes: Uint8Array): boolean =>
  /[\u0080-\ufffc\u{10000}-\u{10ffff}]/u.test(new TextDecoder('utf-8').decode(bytes));

/** The UI and the command line compress uploads, which makes a user list twenty times smaller. */
function decompress(input: Uint8Array): Uint8Array {
  if (input[0] !== 0x1f || input[1] !== 0x8b) return input;
  try {
    return gunzipSync(input, { maxOutputLength: FILE_BYTES_MAX });
  } catch (error) {
    const isLarge = (error as { code?: string }).code === 'ERR_BUFFER_TOO_LARGE';
    throw new AdminRefusal(
      'malformed',
      isLarge ? 'The file is larger than 100 MB.' : 'The compressed file is damaged.',
    );
  }
}
