/**
 * Sanitises a message's HTML for printing in a browser: removes active content and remote resources, renames inline
 * images and numbers the links. The browser's own restrictions block the rest (node/formats/render/print-page.ts).
 */

import { escapeHtml } from '#domain/kernel/text/escape-html.ts';
import { LINK_PREFIX } from '#node/formats/pdf/read/imported-pages.ts';
import { parseImageDimensions } from './css-values.ts';
import { ELEMENTS_MAX, parseHtml, TEXT_CHARS_MAX } from './html-tree.ts';
import { type LinkNotes, resolveDirectUrl } from './link-notes.ts';
import { renderPlaceholderHtml } from './page-sections.ts';
import { detectSymbolFont, mapSymbolFont, type SymbolFont } from './symbol-fonts.ts';

export interface BrowserPagePorts {
  readonly links: LinkNotes;
  /** A collector: the sanitiser appends each link's URL, or null if it has none. The browser learns only the index. */
  readonly linkUrls: (string | null)[];
  /** The URL of an image on the page, or null if it is not in the message. */
  resolveImageUrl(source: string): string | null;
  /** The text in place of an image that is not shown; may be empty. */
  placeholder(source: string, alt: string): string;
}

const LINK_TEXT_CHARS_MAX = 2_000;
/** In points; used only to resolve em units. */
const EM = 12;

/** Removed together with their content. */
const DROPPED_TAGS = new Set(
  (
    'script iframe frame frameset object embed applet template title audio video canvas portal noembed noframes ' +
    'textarea select datalist fencedframe'
  ).split(' '),
);
/** Removed, but their content is kept. */
const UNWRAPPED_TAGS = new Set('html head link base meta source track param form'.split(' '));
const VOID_TAGS = new Set('area br col hr img input wbr'.split(' '));
const DROPPED_ATTRIBUTE =
  /^(?:on.*|srcset|href|xlink:href|action|formaction|ping|autofocus|nonce|target|is|slot|loading)$/;
/** Of a tag or an attribute. */
const SAFE_NAME = /^[a-z_][a-z0-9_:.-]{0,60}$/;

export function sanitizeForBrowser(
  html: string,
  ports: BrowserPagePorts,
): { html: string; isTruncated: boolean } {
  const writer = new PageWriter(ports);
  parseHtml(html, writer);
  return { html: writer.out.join(''), isTruncated: writer.isTruncated };
}

class PageWriter {
  readonly out: string[] = [];
  isTruncated = false;
  readonly #ports: BrowserPagePorts;
  #droppedDepth = 0;
  #inStyle = false;
  /** The symbol font of each open element. */
  readonly #fonts: (SymbolFont | null)[] = [];
  #elementCount = 0;
  #charCount = 0;
  /** The open link and its text so far. */
  #link: { readonly href: string; readonly index: number; linkText: string } | null = null;

  constructor(ports: BrowserPagePorts) {
    this.#ports = ports;
  }

  open(tag: string, attributes: Readonly<Record<string, string>>): void {
    this.#fonts.push(resolveSymbolFont(attributes, this.#fonts.at(-1) ?? null));
    if (DROPPED_TAGS.has(tag)) this.#droppedDepth += 1;
    if (this.isTruncated || this.#droppedDepth > 0 || UNWRAPPED_TAGS.has(tag) || !SAFE_NAME.test(tag)) return;
    this.#elementCount += 1;
    if (this.#elementCount > ELEMENTS_MAX) {
      this.isTruncated = true;
      return;
    }
    if (tag === 'img' && this.#imageUrl(attributes.src ?? '') === null) {
      this.out.push(
        renderPlaceholderHtml(this.#ports.placeholder(attributes.src ?? '', attributes.alt ?? '')),
      );
      return;
    }
    this.#inStyle = tag === 'style';
    const { href } = attributes;
    const index = tag === 'a' && href !== undefined ? this.#ports.linkUrls.push(null) - 1 : null;
    if (index !== null) this.#link = { href: href ?? '', index, linkText: '' };
    const styledAttributes = tag === 'img' ? { ...attributes, style: imageStyle(attributes) } : attributes;
    const safeAttributes = Object.entries(styledAttributes).flatMap(([key, value]) =>
      this.#renderAttribute(key, value),
    );
    if (index !== null) safeAttributes.unshift(` href="${LINK_PREFIX}${index}"`);
    this.out.push(`<${tag}${safeAttributes.join('')}>`);
  }

  text(text: string): void {
    if (this.isTruncated || this.#droppedDepth > 0) return;
    const remaining = TEXT_CHARS_MAX - this.#charCount;
    this.#charCount += text.length;
    this.isTruncated = this.#charCount > TEXT_CHARS_MAX;
    const truncated = text.slice(0, remaining).toWellFormed();
    if (this.#link !== null && this.#link.linkText.length < LINK_TEXT_CHARS_MAX)
      this.#link.linkText += truncated;
    // `</` would end the style element, and we control the page layout.
    this.out.push(
      this.#inStyle
        ? truncated.replace(/<\/|<!--|-->/g, ' ').replace(/@page\b/gi, '@x')
        : escapeHtml(mapSymbolFont(truncated, this.#fonts.at(-1) ?? null)),
    );
  }

  close(tag: string): void {
    this.#fonts.pop();
    if (DROPPED_TAGS.has(tag)) this.#droppedDepth = Math.max(0, this.#droppedDepth - 1);
    else if (
      this.#droppedDepth === 0 &&
      !UNWRAPPED_TAGS.has(tag) &&
      !VOID_TAGS.has(tag) &&
      SAFE_NAME.test(tag)
    ) {
      if (tag === 'style') this.#inStyle = false;
      if (tag === 'a') this.#writeLinkNumber();
      this.out.push(`</${tag}>`);
    }
  }

  #imageUrl(source: string): string | null {
    return /^\s*data:image\//i.test(source) ? source.trim() : this.#ports.resolveImageUrl(source.trim());
  }

  #writeLinkNumber(): void {
    if (this.#link === null) return;
    const { href, index, linkText } = this.#link;
    this.#link = null;
    this.#ports.linkUrls[index] = resolveDirectUrl(href, linkText);
    const number = this.#ports.links.addNote(href, linkText);
    if (number !== null) this.out.push(`<sup style="font-size:.65em;line-height:0">[${number}]</sup>`);
  }

  #renderAttribute(key: string, value: string): string[] {
    if (!SAFE_NAME.test(key)) return [];
    if (DROPPED_ATTRIBUTE.test(key)) return [];
    if (key !== 'src' && key !== 'background') return [` ${key}="${escapeHtml(value)}"`];
    const url = this.#imageUrl(value);
    return url === null ? [] : [` ${key}="${escapeHtml(url)}"`];
  }
}

/** Checks only the element's own attributes, which is where Word and mail clients put fonts. */
function resolveSymbolFont(
  { style, face }: Readonly<Record<string, string>>,
  parent: SymbolFont | null,
): SymbolFont | null {
  const declared = /(?:^|;)\s*font(?:-family)?\s*:\s*([^;]+)/i.exec(style ?? '')?.[1] ?? face;
  if (declared === undefined) return parent;
  return detectSymbolFont(declared.replace(/^.*\d(?:p[tx]|em|%)(?:\/\S+)?\s+/i, ''));
}

/** An image with both dimensions keeps its aspect ratio when it has to shrink to fit the page. */
function imageStyle(attributes: Readonly<Record<string, string>>): string {
  const { style = '' } = attributes;
  const [width, height] = parseImageDimensions(attributes, EM);
  if (width === null || height === null) return style;
  const ratio = (width / height).toFixed(4);
  // `--page` is the page height, which is set at layout time (node/formats/render/print-page.ts).
  const sizing = `height:auto;aspect-ratio:${ratio};max-width:min(100%,calc(var(--page)*${ratio}))`;
  return `${style.trimEnd().replace(/;$/, '')};${sizing}`.replace(/^;/, '');
}
