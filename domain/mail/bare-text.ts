/**
 * Detects from the bytes alone whether data without a MIME header is text, and in which charset.
 *
 * Deliberately strict: the plaintext of tampered CBC ciphertext contains bytes that no text has, and must not be shown
 * as text.
 */
import { decodeText } from '#domain/kernel/text/decode-text.ts';

/** The non-ASCII Windows-1252 characters that are accepted: letters and common Western punctuation. */
const WESTERN = new Set([...Buffer.from('80848593949697a0a7abb0bb', 'hex'), ...range(0xc0, 0xff)]);
const CONTROLS = new Set([...range(0x00, 0x08), 0x0b, ...range(0x0e, 0x1f), 0x7f]);

function range(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, i) => from + i);
}

/** Null if the data is not text. For UTF-16, see `textOfUtf16`. */
export function charsetOf(pieces: Iterable<Uint8Array>): 'us-ascii' | 'utf-8' | 'windows-1252' | null {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  let isAscii = true;
  let isUtf8 = true;
  let isWestern = true;
  for (const piece of pieces) {
    for (const octet of piece) {
      if (octet > 0x7f) {
        isAscii = false;
        isWestern &&= WESTERN.has(octet);
      } else if (CONTROLS.has(octet)) return null;
    }
    isUtf8 &&= decodes(decoder, piece);
    if (!isUtf8 && !isWestern) return null;
  }
  if (isAscii) return 'us-ascii';
  if (isUtf8 && decodes(decoder)) return 'utf-8';
  return isWestern ? 'windows-1252' : null;
}

function decodes(decoder: InstanceType<typeof TextDecoder>, piece?: Uint8Array): boolean {
  try {
    decoder.decode(piece, { stream: piece !== undefined });
    return true;
  } catch {
    return false; // Not UTF-8.
  }
}

/** Decodes a Windows text file that starts with a UTF-16 byte order mark. Null for anything else. */
export function textOfUtf16(bytes: Uint8Array): string | null {
  const byteOrderMark = ((bytes[0] ?? 0) << 8) | (bytes[1] ?? 0);
  if (byteOrderMark !== 0xfffe && byteOrderMark !== 0xfeff) return null;
  const decoded = decodeText(bytes);
  return decoded.kind === 'text' ? decoded.text : null;
}
