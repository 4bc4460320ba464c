/**
 * Splits addresses as people type or paste them into a field or a file: separated by commas, semicolons, spaces or line
 * breaks, and possibly preceded by display names. Pure.
 *
 * The results are not validated; callers pass each one to the strict parser. Ambiguous text is returned as a single
 * item, which that parser rejects.
 */

/** Invisible characters and direction marks that often come with a copied address. */
const INVISIBLE = /[\u00ad\u061c\u200b-\u200f\u202a-\u202e\u2060-\u2069\ufeff]/g;
/** Word processors substitute these for straight quotes. */
const CURLY_QUOTES = /[\u201c-\u201f\u00ab\u00bb]/g;
const COMMENT = /\([^()]*\)/g;
/** A quoted local part, a quoted name, an address in angle brackets, separators, white space, or a word. */
const TOKEN =
  /("(?:[^"\\]|\\.)*"@[^\s,;<>]+)|("(?:[^"\\]|\\.)*")|<([^<>]*)>|([,;\r\n]+)|\s+|([^\s,;<>"]+)|./gu;
/** A word with one of these characters is an address, a domain or a pattern rather than part of a name. */
const ADDRESS_LIKE = /[@.*?]/;

/** The addresses, domains or patterns in the text, in order and without display names. */
export function splitAddressInput(text: string): string[] {
  const list = new AddressListBuilder();
  for (const [token, quotedLocal, name, address, separator, word] of normalizeInput(text).matchAll(TOKEN)) {
    if (separator !== undefined) list.addSeparator(separator);
    else if (address !== undefined) list.addBracketedAddress(address);
    else if (name !== undefined) list.setQuotedName(name.slice(1, -1).replace(/\\(.)/g, '$1'));
    else if (quotedLocal !== undefined || word !== undefined)
      list.addWord(stripDecoration(quotedLocal ?? token));
    else if (token.trim() !== '') list.addWord(token); // An unmatched bracket or quote, which is rejected later.
  }
  return list.finish();
}

class AddressListBuilder {
  readonly #found: string[] = [];
  #words: string[] = [];
  #quotedName: string | null = null;
  /** Words that are not an address may be the first half of a name with a comma: `Doe, Jo <jo@example.org>`. */
  #mayFollowSurname = false;

  addWord(word: string): void {
    this.#words.push(word);
  }

  setQuotedName(name: string): void {
    this.#quotedName = name;
  }

  addSeparator(separator: string): void {
    const words = this.#words;
    const isPlainName =
      this.#quotedName === null && words.length > 0 && !words.some((word) => ADDRESS_LIKE.test(word));
    this.#endItem();
    this.#mayFollowSurname = isPlainName && separator === ',';
  }

  /** What precedes it is a display name, and is dropped unless it has another address. */
  addBracketedAddress(address: string): void {
    const words = this.#words;
    const hasOtherAddress = words.some((word) => word.includes('@') && word !== address.trim());
    if (this.#mayFollowSurname) this.#found.pop();
    this.#found.push(hasOtherAddress ? `${words.join(' ')} <${address}>` : stripDecoration(address.trim()));
    this.#words = [];
    this.#quotedName = null;
    this.#mayFollowSurname = false;
  }

  finish(): string[] {
    this.#endItem();
    return this.#found;
  }

  #endItem(): void {
    const words = this.#words;
    if (this.#quotedName !== null && words.length === 0)
      this.#found.push(...splitAddressInput(this.#quotedName));
    else if (words.length > 1 && !areSameKind(words)) this.#found.push(words.join(' '));
    else this.#found.push(...words);
    this.#words = [];
    this.#quotedName = null;
  }
}

/** A space separates words only if all are addresses or all are domains. Otherwise it may be a typo inside one address. */
const areSameKind = (words: readonly string[]): boolean =>
  words.every((word) => word.includes('@')) ||
  words.every((word) => !word.includes('@') && ADDRESS_LIKE.test(word));

const normalizeInput = (text: string): string =>
  text.normalize('NFC').replace(INVISIBLE, '').replace(CURLY_QUOTES, '"').replace(COMMENT, ' ');

/** Strips a `mailto:` prefix and a sentence's full stop. */
const stripDecoration = (word: string): string => word.replace(/^mailto:/i, '').replace(/(?<=[^.])\.$/, '');
