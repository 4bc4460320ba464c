/**
 * Sanitises HTML that an attacker may have modified, leaving no scripts, no links and nothing that loads from the
 * network.
 *
 * Markup is never copied: the output consists of escaped text and of tags and attributes regenerated from short allow
 * lists. Formatting and embedded images are kept. Link targets become text in a form that clients do not turn back into
 * links. The operation is idempotent.
 */

import {
  decodeReferences,
  parseHtmlAttributes,
  REFERENCE,
  tokenizeHtml,
} from '#domain/formats/html/html-tokens.ts';
import { stripBidiControls } from '#domain/kernel/text/bidi.ts';
import { isSafeValue, SafeStyles } from './html-style.ts';

const nameSet = (list: string): ReadonlySet<string> => new Set(list.split(' '));
/** Closed at the end if they are still open, so that their style does not reach the next part of the message. */
const CONTAINERS = nameSet(
  'b i u s em strong small big sub sup span div center font blockquote q pre code tt kbd samp var cite abbr address del ins ' +
    'strike mark bdi ul ol dl table h1 h2 h3 h4 h5 h6 article aside section header footer main figure figcaption',
);
const OTHER_ALLOWED = nameSet('p br hr wbr li dt dd caption col colgroup thead tbody tfoot tr td th');
const ATTRIBUTES = nameSet(
  'align valign dir lang colspan rowspan span width height border cellpadding cellspacing bgcolor color face size start type value',
);
const EMBEDDED_IMAGE = /^data:image\/(?:png|jpe?g|gif|webp|bmp);base64,[a-z0-9+/=]+$/i;

/** Inlining style sheets may add this multiple of the input's length to the output, plus a base amount. */
const STYLE_GROWTH_MAX = 4;
const STYLE_CHARACTERS_BASE = 65_536;

type Attributes = ReadonlyMap<string, string>;

/** The Content-ID of each image in the message, by the addresses that refer to it. No other `cid:` address is written. */
type ImageIds = ReadonlyMap<string, string>;

export function disarmHtml(html: string, imageIds: ImageIds = new Map()): string {
  const styles = new SafeStyles(html.length * STYLE_GROWTH_MAX + STYLE_CHARACTERS_BASE);
  const writer = new Writer(styles, imageIds);
  for (const token of tokenizeHtml(html)) {
    if (token.kind === 'text') writer.text(token.text);
    else if (token.kind === 'stylesheet') styles.addSheet(token.text);
    else if (token.kind === 'open') writer.open(token.name, parseHtmlAttributes(token.attributes));
    else if (token.kind === 'close') writer.close(token.name);
  }
  return writer.end();
}

class Writer {
  readonly #out: string[] = [];
  readonly #styles: SafeStyles;
  readonly #imageIds: ImageIds;
  /** The number of open elements of each container type. */
  readonly #open = new Map<string, number>();
  /** Text since the last tag that was written. */
  #text = '';
  #bodyAttributes = '';
  #link: { readonly target: string; text: string } | null = null;

  constructor(styles: SafeStyles, imageIds: ImageIds) {
    this.#styles = styles;
    this.#imageIds = imageIds;
  }

  text(text: string): void {
    if (this.#link) this.#link.text += text;
    // The text of a link is often a URL without its scheme.
    this.#text += this.#link
      ? text.replace(/\S+/g, (word) => (word.includes('/') ? defang(word) : word))
      : text;
  }

  open(element: string, attributes: Attributes): void {
    if (element === 'html' || element === 'body')
      this.#bodyAttributes = this.#formatAttributes(element, attributes) || this.#bodyAttributes;
    else if (element === 'img') this.#writeImage(attributes);
    else if (element === 'a') {
      this.#endLink();
      this.#writeStartTag('span', this.#formatAttributes(element, attributes));
      this.#link = { target: linkTarget(attributes.get('href') ?? ''), text: '' };
    } else if (CONTAINERS.has(element) || OTHER_ALLOWED.has(element))
      this.#writeStartTag(element, this.#formatAttributes(element, attributes));
    else this.#text += ' '; // `a<x>b` must not become one word.
  }

  close(element: string): void {
    const depth = this.#open.get(element) ?? 0;
    if (element === 'a') this.#endLink();
    else if (depth > 0 || OTHER_ALLOWED.has(element)) {
      if (depth > 0) this.#open.set(element, depth - 1);
      this.#write(`</${element}>`);
    } else this.#text += ' ';
  }

  end(): string {
    this.#endLink();
    this.#write('');
    // A table first: end tags inside a cell do not close what is outside the table.
    for (const element of new Set(['table', ...[...this.#open.keys()].reverse()]))
      this.#out.push(`</${element}>`.repeat(this.#open.get(element) ?? 0));
    const head = '<!DOCTYPE html>\r\n<html><head><meta charset="utf-8"></head>';
    return `${head}<body${this.#bodyAttributes}>\r\n${this.#out.join('').trim()}\r\n</body></html>\r\n`;
  }

  #write(markup: string): void {
    if (this.#text !== '') this.#out.push(escapeText(defangUrls(this.#text)));
    this.#text = '';
    this.#out.push(markup);
  }

  #writeStartTag(element: string, attributes: string): void {
    if (CONTAINERS.has(element)) this.#open.set(element, (this.#open.get(element) ?? 0) + 1);
    this.#write(`<${element}${attributes}>`);
  }

  #endLink(): void {
    if (!this.#link) return;
    const { target, text: linkText } = this.#link;
    this.#link = null;
    if (target !== '' && withoutScheme(target) !== withoutScheme(decodeReferences(linkText)))
      this.#text += escapeAll(` <${defang(target).replace(/^([a-z]+):/i, '$1[:]')}>`);
    this.close('span');
  }

  #writeImage(attributes: Attributes): void {
    const source = this.#embeddedImageUrl(attributes.get('src'));
    const alt = (attributes.get('alt') ?? '').trim();
    if (source === null) this.#text += alt === '' ? ' ' : `[${alt}]`;
    else {
      const altAttribute = alt === '' ? '' : ` alt="${escapeText(alt)}"`;
      this.#write(`<img src="${source}"${altAttribute}${this.#formatAttributes('img', attributes)}>`);
    }
  }

  /** The escaped address of an image that the message itself contains; null for any other. */
  #embeddedImageUrl(rawSource = ''): string | null {
    const source = rawSource.replace(/\s+/g, '');
    if (EMBEDDED_IMAGE.test(source)) return source;
    // RFC 2392 §2: the identifier is written as a URL.
    const address = source.replace(/^cid:/i, 'cid:');
    const decoded = address.replace(/%([0-9a-f]{2})/gi, (_, hex: string) =>
      String.fromCharCode(Number.parseInt(hex, 16)),
    );
    const ids = this.#imageIds;
    const id = ids.get(address) ?? ids.get(decoded) ?? ids.get(decoded.toLowerCase());
    if (id === undefined) return null;
    return escapeAll(decoded === `cid:${id}` ? address : `cid:${id}`);
  }

  #formatAttributes(element: string, attributes: Attributes): string {
    let safeAttributes = '';
    for (const [name, rawValue] of attributes) {
      const value = rawValue.trim();
      if (ATTRIBUTES.has(name) && isSafeValue(value.replace(/^[+-](?=\d$)/, '')))
        safeAttributes += ` ${name}="${value}"`;
    }
    const background = this.#embeddedImageUrl(attributes.get('background'));
    if (background !== null) safeAttributes += ` background="${background}"`;
    const style = this.#styles.computeStyle(element, attributes);
    return style === '' ? safeAttributes : `${safeAttributes} style="${style}"`;
  }
}

/** Empty if the link has no target that a reader could open. */
function linkTarget(href: string): string {
  const target = stripBidiControls(href)
    .replace(/\p{Cc}+/gu, '')
    .trim();
  return /^(?:#|javascript:|vbscript:|data:|cid:)/i.test(target) ? '' : target;
}

const withoutScheme = (address: string): string =>
  address
    .trim()
    .replace(/^(?:https?:\/\/|mailto:|tel:)/i, '')
    .replace(/\/$/, '');

/** The usual notation for an address that must not be followed by accident: `https[:]//example[.]org`. */
const defang = (address: string): string =>
  address.replace(/\.(?=[\p{L}\p{N}])/gu, '[.]').replaceAll('://', '[:]//');

/** Mail clients turn URLs in text into links. */
function defangUrls(text: string): string {
  const decoded = text.replace(REFERENCE, (reference) => {
    const character = decodeReferences(reference);
    return /^[.:/w]$/i.test(character) ? character : reference;
  });
  if (!/:\/\/|www\./i.test(decoded)) return decoded;
  return decoded.replace(/\S+/g, (word) => {
    const start = word.search(/:\/\/|www\./i);
    return start === -1 ? word : word.slice(0, start) + defang(word.slice(start));
  });
}

const escapeCharacter = (character: string): string => `&#${character.charCodeAt(0)};`;
const escapeAll = (text: string): string => text.replace(/[<>"'`&]/g, escapeCharacter);

/** Leaves character references intact, because in text they never become markup. */
const escapeText = (text: string): string =>
  text.replace(/[<>"'`]|&(?!(?:#\d{1,7}|#x[0-9a-f]{1,6}|[a-z][a-z0-9]{1,31});)/gi, escapeCharacter);
