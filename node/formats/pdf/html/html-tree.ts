/**
 * Parses a message's HTML into a small tree of elements and text. htmlparser2 closes unclosed tags.
 *
 * Exceeding a limit truncates the result rather than failing. The caller then attaches the original.
 */
import { Parser } from 'htmlparser2';

export interface HtmlElement {
  readonly tag: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly parent: HtmlElement | null;
  readonly children: (HtmlElement | string)[];
}

export interface HtmlTree {
  readonly root: HtmlElement;
  /** The text of its style elements, in order. */
  readonly sheet: string;
  readonly isTruncated: boolean;
}

/** Newsletters have a few thousand, and a thread that quotes many of them ten times as many. */
export const ELEMENTS_MAX = 40_000;
/** About three hundred pages of text. */
export const TEXT_CHARS_MAX = 600_000;
/** Deeper content is flattened into the element at this depth. Real messages reach 60. */
const DEPTH_MAX = 100;
const SHEET_CHARS_MAX = 200_000;

/** Elements without readable text. */
const DROPPED_TAGS = new Set(
  (
    'head title template iframe object embed applet svg math audio video canvas map script noembed noframes ' +
    'textarea select datalist'
  ).split(' '),
);

export function buildHtmlTree(html: string): HtmlTree {
  const builder = new TreeBuilder();
  parseHtml(html, builder);
  return { root: builder.root, sheet: builder.sheet, isTruncated: builder.isTruncated };
}

const CHUNK_CHARS = 65_536;

interface HtmlHandler {
  open(tag: string, attributes: Readonly<Record<string, string>>): void;
  text(text: string): void;
  close(tag: string): void;
  /** A limit has been reached. */
  readonly isTruncated: boolean;
}

/** Parses in chunks, so that parsing stops as soon as a limit is reached. */
export function parseHtml(html: string, handler: HtmlHandler): void {
  const parser = new Parser(
    {
      onopentag: (tag, attributes) => handler.open(tag, attributes),
      ontext: (text) => handler.text(text),
      onclosetag: (tag) => handler.close(tag),
    },
    { decodeEntities: true },
  );
  for (let offset = 0; offset < html.length && !handler.isTruncated; offset += CHUNK_CHARS)
    parser.write(html.slice(offset, offset + CHUNK_CHARS));
  if (!handler.isTruncated) parser.end();
}

class TreeBuilder {
  readonly root: HtmlElement = { tag: 'html', attributes: {}, parent: null, children: [] };
  sheet = '';
  isTruncated = false;
  readonly #open: HtmlElement[] = [this.root];
  /** The number of open elements beyond the depth limit. */
  #excessDepth = 0;
  #droppedDepth = 0;
  #inStyle = false;
  #elementCount = 0;
  #charCount = 0;

  open(tag: string, attributes: Readonly<Record<string, string>>): void {
    if (this.isTruncated) return;
    if (tag === 'style') this.#inStyle = true;
    if (DROPPED_TAGS.has(tag)) this.#droppedDepth += 1;
    if (this.#inStyle || this.#droppedDepth > 0) return;
    if (++this.#elementCount > ELEMENTS_MAX) {
      this.isTruncated = true;
      return;
    }
    const parent = this.#open.at(-1)!;
    if (this.#open.length >= DEPTH_MAX) {
      this.#excessDepth += 1;
      return;
    }
    const element: HtmlElement = { tag, attributes, parent, children: [] };
    parent.children.push(element);
    this.#open.push(element);
  }

  text(text: string): void {
    if (this.isTruncated) return;
    if (this.#inStyle) {
      if (this.sheet.length < SHEET_CHARS_MAX) this.sheet += text;
      return;
    }
    if (this.#droppedDepth > 0) return;
    const remaining = TEXT_CHARS_MAX - this.#charCount;
    this.#charCount += text.length;
    this.isTruncated = this.#charCount > TEXT_CHARS_MAX;
    const children = this.#open.at(-1)!.children;
    const truncated = text.slice(0, remaining).toWellFormed();
    if (typeof children.at(-1) === 'string') children[children.length - 1] += truncated;
    else children.push(truncated);
  }

  close(tag: string): void {
    if (tag === 'style') this.#inStyle = false;
    else if (DROPPED_TAGS.has(tag)) this.#droppedDepth = Math.max(0, this.#droppedDepth - 1);
    else if (this.#inStyle || this.#droppedDepth > 0) return;
    else if (this.#excessDepth > 0) this.#excessDepth -= 1;
    else if (this.#open.length > 1) this.#open.pop();
  }
}
