/**
 * Normalises text so that strings that look the same compare equal, whichever program wrote them.
 *
 * macOS and iOS decompose `ä` in file names and in subjects derived from them. Word and web pages insert no-break
 * spaces and soft hyphens. Old mail servers add spaces when they fold a long header field.
 */

const NEEDS_NORMALISING = /[^\x20-\x7e]| {2}/;
/** Soft hyphens, and zero-width spaces and joiners. */
const INVISIBLE = /[\u00ad\u200b-\u200d\u2060\ufeff]+/g;

export function toComparable(text: string): string {
  if (!NEEDS_NORMALISING.test(text)) return text.toLowerCase();
  const visible = text.normalize('NFC').replace(INVISIBLE, '').replace(/\s+/g, ' ');
  // A search for only an invisible character must not match every text.
  return (visible === '' ? text : visible).toLowerCase();
}
