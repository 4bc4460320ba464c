/**
 * Whether octets without a MIME header are text, and in which charset: nothing says so but they themselves.
 *
 * Strict on purpose: what was altered in CBC mode has octets in it that no text has, and is not shown as one.
 */
import { decodeText } from '#domain/kernel/text/decode-text.ts';

/** Windows-1252 beside ASCII: letters, and the signs that Western texts have. */
const WESTERN = new Set([...Buffer.from('80848593949697a0a7abb0bb', 'hex'), ...range(0xc0, 0xff)]);
const CONTROLS = new Set([...range(0x00, 0x08), 0x0b, ...range(0x0e, 0x1f), 0x7f]);

function range(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, i) => from + i);
}

/** Null for what is no text. UTF-16 is not asked for: see `textOfUtf16`. */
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

/** Text files of Windows begin with a mark; null for everything else. */
export function textOfUtf16(bytes: Uint8Array): string | null {
  const mark = ((bytes[0] ?? 0) << 8) | (bytes[1] ?? 0);
  if (mark !== 0xfffe && mark !== 0xfeff) return null;
  const decoded = decodeText(bytes);
  return decoded.kind === 'text' ? decoded.text : null;
}
