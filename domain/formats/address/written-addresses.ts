/**
 * Addresses as people type and paste them into a field or a file: separated by commas, semicolons, spaces or line breaks,
 * with the names that mail programs put in front. Pure.
 *
 * What it gives is not judged: the strict parser reads each one afterwards. Text whose meaning is not certain comes back
 * as one piece, which that parser refuses.
 */

/** Invisible characters and marks of direction that come along with a copied address. */
const INVISIBLE = /[\u00ad\u061c\u200b-\u200f\u202a-\u202e\u2060-\u2069\ufeff]/g;
/** As word processors make them of straight ones. */
const CURLY_QUOTES = /[\u201c-\u201f\u00ab\u00bb]/g;
const COMMENT = /\([^()]*\)/g;
/** A local part in quotes, a name in quotes, an address in angle brackets, separators, white space, words. */
const TOKEN =
  /("(?:[^"\\]|\\.)*"@[^\s,;<>]+)|("(?:[^"\\]|\\.)*")|<([^<>]*)>|([,;\r\n]+)|\s+|([^\s,;<>"]+)|./gu;
/** What makes a word an address, a domain or a pattern, and not part of a name. */
const ADDRESS_LIKE = /[@.*?]/;

/** The addresses, domains or patterns in the text, without names, in their order. */
export function writtenAddresses(text: string): string[] {
  const found: string[] = [];
  let words: string[] = [];
  let quoted: string | null = null;
  /** Words that are no address by themselves may be the front of a name with a comma: `Doe, Jo <jo@example.org>`. */
  let surname: string | null = null;
  const endPiece = (): void => {
    if (quoted !== null && words.length === 0) found.push(...writtenAddresses(quoted));
    else if (words.length > 1 && !areAlike(words)) found.push(words.join(' '));
    else found.push(...words);
    words = [];
    quoted = null;
  };
  for (const [all, quotedLocal, name, address, separator, word] of clean(text).matchAll(TOKEN)) {
    if (separator !== undefined) {
      const before = found.length;
      const plain = quoted === null && words.length > 0 && !words.some((w) => ADDRESS_LIKE.test(w));
      endPiece();
      surname = plain && separator === ',' ? (found[before] ?? null) : null;
    } else if (address !== undefined) {
      const other = words.some((w) => w.includes('@') && w !== address.trim());
      if (surname !== null) found.pop();
      found.push(other ? `${words.join(' ')} <${address}>` : bare(address.trim()));
      words = [];
      quoted = null;
      surname = null;
    } else if (name !== undefined) quoted = name.slice(1, -1).replace(/\\(.)/g, '$1');
    else if (quotedLocal !== undefined || word !== undefined) words.push(bare(quotedLocal ?? all));
    else if (all.trim() !== '') words.push(all); // A bracket or quote without its other half: refused later.
  }
  endPiece();
  return found;
}

/** A space separates addresses, or domains. Between other words it may be a slip within one. */
const areAlike = (words: readonly string[]): boolean =>
  words.every((word) => word.includes('@')) ||
  words.every((word) => !word.includes('@') && ADDRESS_LIKE.test(word));

const clean = (text: string): string =>
  text.normalize('NFC').replace(INVISIBLE, '').replace(CURLY_QUOTES, '"').replace(COMMENT, ' ');

/** Without what a link or the end of a sentence adds. */
const bare = (word: string): string => word.replace(/^mailto:/i, '').replace(/(?<=[^.])\.$/, '');
