/** Splits HTML into text, tags and style sheets in linear time, however broken it is. Comments and scripts are skipped. */

export type HtmlToken =
  /** The source text, with character references not yet decoded, and its offset. */
  | { readonly kind: 'text'; readonly text: string; readonly start: number }
  | { readonly kind: 'stylesheet'; readonly text: string }
  /** `attributes`: the source between the name and the `>`. */
  | { readonly kind: 'open' | 'close'; readonly name: string; readonly attributes: string };

/** Elements that are skipped along with their content, which is not readable text. */
const SKIPPED_ELEMENTS = new Set(
  (
    'script style title template iframe object applet svg math textarea select noembed noframes xmp ' +
    'plaintext audio video canvas frameset'
  ).split(' '),
);

/** A tag with its name, or the start of a comment, declaration or processing instruction. */
const MARKUP_START = /^<(\/?)([a-z][a-z0-9:-]{0,40})|^<[!?]/i;
const MARKUP_START_CHARS_MAX = 45;

export function* tokenizeHtml(html: string): Generator<HtmlToken> {
  let offset = 0;
  let textStart = 0;
  const findEnd = createMarkupEndFinder(html);
  for (let open = html.indexOf('<'); open !== -1; open = html.indexOf('<', offset)) {
    const markup = MARKUP_START.exec(html.slice(open, open + MARKUP_START_CHARS_MAX));
    const end = markup === null ? -1 : findEnd(open);
    offset = Math.max(open, end) + 1;
    if (markup === null || end === -1) continue; // This `<` is text.
    if (open > textStart) yield { kind: 'text', text: html.slice(textStart, open), start: textStart };
    const name = markup[2]?.toLowerCase();
    if (name !== undefined) {
      const kind = markup[1] === '/' ? 'close' : 'open';
      if (kind === 'open' && SKIPPED_ELEMENTS.has(name) && html[end - 1] !== '/') {
        const [contentEnd, elementEnd] = endOfElement(html, offset, name);
        if (name === 'style') yield { kind: 'stylesheet', text: html.slice(offset, contentEnd) };
        offset = elementEnd;
      } else yield { kind, name, attributes: html.slice(open + markup[0].length, end) };
    }
    textStart = offset;
  }
  if (textStart < html.length) yield { kind: 'text', text: html.slice(textStart), start: textStart };
}

/** Returns a function that finds the `>` of the comment or tag at `open`, or -1. Its state keeps the total time linear. */
function createMarkupEndFinder(html: string): (open: number) => number {
  const lastEnd = html.lastIndexOf('>'); // No tag ends after this position.
  let quotesAreBalanced = true; // Until a tag with an unterminated quote is found.
  return (open) => {
    if (html.startsWith('<!--', open)) {
      const close = html.indexOf('-->', open + 2);
      return close === -1 ? html.length : close + 2;
    }
    if (open >= lastEnd) return -1;
    const end = quotesAreBalanced ? endOfTag(html, open) : -1;
    if (end !== -1) return end;
    quotesAreBalanced = false;
    return html.indexOf('>', open);
  };
}

/** The position of the first `>` outside quotes, or -1. */
export function endOfTag(html: string, open: number): number {
  for (let offset = open + 1; offset < html.length; offset += 1) {
    const c = html[offset];
    if (c === '>') return offset;
    if (c === '"' || c === "'") {
      offset = html.indexOf(c, offset + 1);
      if (offset === -1) return -1;
    }
  }
  return -1;
}

/** The positions before and after the closing tag. Both are the end of the input if the tag is missing. */
function endOfElement(html: string, from: number, name: string): [number, number] {
  const close = new RegExp(`</${name}[\\s/>]`, 'gi');
  close.lastIndex = from;
  const found = close.exec(html)?.index ?? html.length;
  const end = html.indexOf('>', found);
  return [found, end === -1 ? html.length : end + 1];
}

/** A name, and optionally a value in double quotes, in single quotes or without any. */
const ATTRIBUTE = /([^\s/=]+)(?:\s*=\s*(?:"([^"]*)"?|'([^']*)'?|(\S*)))?/g;

/** Decoded values by lower-case name. As in browsers, the first of duplicate attributes wins. */
export function parseHtmlAttributes(source: string): Map<string, string> {
  const attributes = new Map<string, string>();
  for (const [, rawName, ...values] of source.matchAll(ATTRIBUTE)) {
    const name = rawName!.toLowerCase();
    if (!attributes.has(name)) attributes.set(name, decodeReferences(values.join('')));
  }
  return attributes;
}

const NAMED_REFERENCES = new Map(
  Object.entries({
    amp: '&',
    lt: '<',
    gt: '>',
    quot: '"',
    apos: "'",
    nbsp: '\u00a0',
    colon: ':',
    period: '.',
    sol: '/',
    plus: '+',
    equals: '=',
    shy: '\u00ad',
  }),
);

export const REFERENCE = /&(?:#\d{1,7}|#x[0-9a-f]{1,6}|[a-z][a-z0-9]{1,31});/gi;

/** Decodes numeric references and the names of markup characters. Other names stay as they are. */
export function decodeReferences(text: string): string {
  return text.replace(REFERENCE, (reference) => {
    const name = reference.slice(1, -1).toLowerCase();
    if (!name.startsWith('#')) return NAMED_REFERENCES.get(name) ?? reference;
    const code = name[1] === 'x' ? Number.parseInt(name.slice(2), 16) : Number(name.slice(1));
    return code <= 0x10ffff ? String.fromCodePoint(code) : reference;
  });
}

/** The visible characters without any layout, for comparing texts. */
export function extractHtmlText(html: string): string {
  let text = '';
  for (const token of tokenizeHtml(html)) if (token.kind === 'text') text += decodeReferences(token.text);
  return text;
}
