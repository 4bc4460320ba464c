/**
 * Detects from the bytes alone whether data without a MIME header is text, and in which charset.
 *
 * Deliberately strict: the plaintext of tampered CBC ciphertext contains bytes that no text has, and must not be shown
 * as text.
 */
import { decodeText } from '#domain/kernel/text/decode-text.ts';

/** The non-ASCII Windows-1252 characters that are accepted: letters and common Western punctuation. */
const WESTERN = new Set([
  ...Buffer.from('80848593949697a0a7abb0bb', 'hex'), // € „ … “ ” – — « ° », the no-break space and the section sign.
  ...range(0xc0, 0xff),
]);
const CONTROLS = new Set([...range(0x00, 0x08), 0x0b, ...range(0x0e, 0x1f), 0x7f]);

function range(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, i) => from + i);
}

/** Null if the data is not text. For UTF-16, see `decodeUtf16Text`. */
export function detectTextCharset(
  chunks: Iterable<Uint8Array>,
): 'us-ascii' | 'utf-8' | 'windows-1252' | null {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  let isAscii = true;
  let isUtf8 = true;
  let isWestern = true;
  for (const chunk of chunks) {
    for (const octet of chunk) {
      if (octet > 0x7f) {
        isAscii = false;
        isWestern &&= WESTERN.has(octet);
      } else if (CONTROLS.has(octet)) return null;
    }
    isUtf8 &&= canDecode(decoder, chunk);
    if (!isUtf8 && !isWestern) return null;
  }
  if (isAscii) return 'us-ascii';
  if (isUtf8 && canDecode(decoder)) return 'utf-8';
  return isWestern ? 'windows-1252' : null;
}

function canDecode(decoder: InstanceType<typeof TextDecoder>, chunk?: Uint8Array): boolean {
  try {
    decoder.decode(chunk, { stream: chunk !== undefined });
    return true;
  } catch {
    return false; // Not UTF-8.
  }
}

/** Decodes a Windows text file that starts with a UTF-16 byte order mark. Null for anything else. */
export function decodeUtf16Text(bytes: Uint8Array): string | null {
  const byteOrderMark = ((bytes[0] ?? 0) << 8) | (bytes[1] ?? 0);
  if (byteOrderMark !== 0xfffe && byteOrderMark !== 0xfeff) return null;
  const decoded = decodeText(bytes);
  return decoded.kind === 'text' ? decoded.text : null;
}
