/**
 * Texts as people see them: two that look the same are the same here, whichever program wrote them.
 *
 * macOS and iOS take `ä` apart in names of files, and in subjects made of them. Word and web pages put in spaces that do not
 * break, and hyphens that nobody sees. Old mail servers fold a long field with more blanks than there were.
 */

const ODD = /[^\x20-\x7e]| {2}/;
/** Soft hyphens, spaces and joiners of no width. */
const INVISIBLE = /[\u00ad\u200b-\u200d\u2060\ufeff]+/g;

export function comparable(text: string): string {
  if (!ODD.test(text)) return text.toLowerCase();
  const seen = text.normalize('NFC').replace(INVISIBLE, '').replace(/\s+/g, ' ');
  // Who asks for such a character alone does not ask for every text.
  return (seen === '' ? text : seen).toLowerCase();
}
