/** Converts HTML to plain text for quoting, keeping paragraphs, lists, table rows, quote levels and link targets. */
import { StyleSheet } from '#node/formats/pdf/html/css-rules.ts';
import { buildHtmlTree, type HtmlElement } from '#node/formats/pdf/html/html-tree.ts';
import { detectSymbolFont, mapSymbolFont } from '#node/formats/pdf/html/symbol-fonts.ts';
import { safeLinkTarget } from '#node/partners/webmail/mailbox/link-target.ts';

export interface HtmlText {
  readonly text: string;
  readonly isTruncated: boolean;
  /** Images embedded as `data:` URLs. */
  readonly images: readonly { readonly type: string; readonly base64: string }[];
}

const PARAGRAPH = /^(?:p|h[1-6]|blockquote|pre|hr)$/;
const BLOCK =
  /^(?:div|table|tr|caption|[uod]l|li|d[td]|center|address|article|aside|section|header|footer|main|nav|figure|figcaption|details|summary)$/;
const QUOTE_DEPTH_MAX = 8;
const IMAGES_MAX = 100;
const LINK_TEXT_CHARS_MAX = 2_000;

export function htmlToText(html: string): HtmlText {
  const { root, sheet, isTruncated } = buildHtmlTree(html);
  const writer = new TextWriter(new StyleSheet(sheet));
  writer.writeElement(root, { font: null, preservesWhitespace: false });
  return { text: writer.end(), isTruncated, images: writer.images };
}

const isCell = (tag: string): boolean => tag === 'td' || tag === 'th';
const textContent = (node: HtmlElement | string): string =>
  typeof node === 'string' ? node : node.children.map(textContent).join('');
const visibleChildren = ({ children }: HtmlElement): HtmlElement['children'] =>
  children.filter((child) => typeof child !== 'string' || child.trim() !== '');

interface InheritedStyle {
  readonly font: ReturnType<typeof detectSymbolFont>;
  readonly preservesWhitespace: boolean;
}

interface ElementStyle extends InheritedStyle {
  /** The element has no margins. */
  readonly isTight: boolean;
  readonly isStruck: boolean;
  readonly isSuperscript: boolean;
}

/** Returns null for a hidden element. */
function computeStyle(sheet: StyleSheet, element: HtmlElement, outer: InheritedStyle): ElementStyle | null {
  const { tag, attributes } = element;
  const declarations = sheet.matchDeclarations(element);
  const style = (name: string): string | undefined =>
    declarations.findLast((block) => block.has(name))?.get(name);
  if (style('display') === 'none' || 'hidden' in attributes) return null;
  const family = style('font-family') ?? attributes.face;
  return {
    font: family === undefined ? outer.font : detectSymbolFont(family),
    preservesWhitespace:
      outer.preservesWhitespace || tag === 'pre' || /^pre/.test(style('white-space') ?? ''),
    // Outlook writes each line as a paragraph without margins.
    isTight: /^mso/i.test(attributes.class ?? '') || /^0[a-z]*$/.test(style('margin') ?? ''),
    isStruck: /^(?:s|strike|del)$/.test(tag) || /line-through/.test(style('text-decoration') ?? ''),
    isSuperscript: tag === 'sup' || style('vertical-align') === 'super',
  };
}

class TextWriter {
  readonly images: { type: string; base64: string }[] = [];
  readonly #sheet: StyleSheet;
  readonly #lines: string[] = [];
  #line = '';
  /** Written before the next word, unless the line is empty. */
  #gap = '';
  /** Always written before the next word; for example, a list item's marker. */
  #marker = '';
  /** The quote depth of the pending blank line, or null if there is none. */
  #pendingBlankLineDepth: number | null = null;
  #quoteDepth = 0;
  #linkText = '';

  constructor(sheet: StyleSheet) {
    this.#sheet = sheet;
  }

  writeElement(element: HtmlElement, outer: InheritedStyle, fillsCell = false): void {
    const style = computeStyle(this.#sheet, element, outer);
    if (style === null) return;
    const { tag } = element;
    // Outlook wraps the text of each cell in a paragraph, which must not break the row.
    const isCellText = fillsCell && (tag === 'p' || tag === 'div');
    const isBlock = !isCellText && (PARAGRAPH.test(tag) || BLOCK.test(tag));
    const isParagraph = PARAGRAPH.test(tag) && !style.isTight;
    if (isBlock) this.#endLine({ withBlankLine: isParagraph });
    this.#openElement(element);
    // Without a caret, ten to the ninth would read as 109.
    if (style.isSuperscript && /^[-−–+]?\d/.test(textContent(element))) this.#writeWord('^');
    if (style.isStruck) this.#marker += '~~';
    this.#writeChildren(element, style);
    if (style.isStruck) this.#endStrikethrough();
    this.#closeElement(element);
    if (isBlock) this.#endLine({ withBlankLine: isParagraph });
  }

  end(): string {
    this.#endLine();
    return this.#lines.join('\n');
  }

  #openElement({ tag, attributes }: HtmlElement): void {
    if (tag === 'blockquote') this.#quoteDepth += 1;
    else if (tag === 'br') this.#breakLine();
    else if (tag === 'hr') this.#writeWord('________________________________');
    // An empty cell keeps its column.
    else if (isCell(tag)) this.#gap = this.#gap.includes('|') ? `${this.#gap}| ` : ' | ';
    else if (tag === 'img') this.#writeImage(attributes);
    else if (tag === 'a') this.#linkText = '';
  }

  #closeElement({ tag, attributes }: HtmlElement): void {
    if (tag === 'a') this.#writeLink(attributes.href ?? '');
    if (tag === 'blockquote') {
      this.#endLine();
      this.#quoteDepth -= 1;
    }
  }

  #endStrikethrough(): void {
    if (this.#marker.endsWith('~~')) this.#marker = this.#marker.slice(0, -2);
    else if (this.#line !== '') this.#line += '~~';
  }

  #writeChildren(element: HtmlElement, inherited: InheritedStyle): void {
    const { tag, attributes, children } = element;
    const fillsCell = isCell(tag) && visibleChildren(element).length === 1;
    let itemNumber = Number.parseInt(attributes.start ?? '', 10) || 1;
    for (const child of children) {
      if (typeof child === 'string')
        this.#writeText(mapSymbolFont(child, inherited.font), inherited.preservesWhitespace);
      else {
        if (child.tag === 'li') this.#marker = tag === 'ol' ? `${itemNumber++}. ` : '* ';
        this.writeElement(child, inherited, fillsCell);
        if (child.tag === 'li') this.#marker = '';
      }
    }
  }

  #writeText(text: string, preservesWhitespace: boolean): void {
    for (const [token] of text.matchAll(
      preservesWhitespace ? /\r?\n|[^\r\n]+/g : /[ \t\r\n]+|[^ \t\r\n]+/g,
    )) {
      if (preservesWhitespace && token.endsWith('\n')) this.#breakLine();
      else if (!preservesWhitespace && /^[ \t\r\n]/.test(token)) this.#gap ||= ' ';
      else this.#writeWord(token.replaceAll('\u00a0', ' '));
    }
  }

  #writeWord(word: string): void {
    this.#line += `${this.#line === '' ? '' : this.#gap}${this.#marker}${word}`;
    if (this.#linkText.length < LINK_TEXT_CHARS_MAX) this.#linkText += word;
    this.#gap = '';
    this.#marker = '';
  }

  #writeImage({ src = '', alt = '' }: HtmlElement['attributes']): void {
    const data = /^\s*data:(image\/[\w.+-]+);base64,/i.exec(src);
    if (data && this.images.length < IMAGES_MAX)
      this.images.push({ type: data[1]!.toLowerCase(), base64: src.slice(data[0].length) });
    if (alt.trim() !== '') this.#writeWord(`[${alt.replace(/\s+/g, ' ').trim()}]`);
  }

  #writeLink(href: string): void {
    const target = safeLinkTarget(href);
    const stripScheme = (address: string): string =>
      address.replace(/^(?:https?:\/\/|mailto:|tel:)|\/$/g, '');
    if (target === null || target.startsWith('#') || stripScheme(target) === stripScheme(this.#linkText))
      return;
    const gap = this.#gap;
    this.#gap = ' ';
    this.#writeWord(`<${target}>`);
    this.#gap = gap;
  }

  /** An explicit line break, which leaves a blank line if the line is empty. */
  #breakLine(): void {
    this.#endLine({ withBlankLine: this.#line === '' });
  }

  #endLine({ withBlankLine = false } = {}): void {
    const line = this.#line.trimEnd();
    const withQuotePrefix = (depth: number, text: string): string =>
      depth === 0 ? text : `${'>'.repeat(Math.min(depth, QUOTE_DEPTH_MAX))} ${text}`.trimEnd();
    if (line !== '') {
      if (this.#pendingBlankLineDepth !== null && this.#lines.length > 0)
        this.#lines.push(withQuotePrefix(this.#pendingBlankLineDepth, ''));
      this.#lines.push(withQuotePrefix(this.#quoteDepth, line));
      this.#pendingBlankLineDepth = null;
    }
    // A line of nothing but no-break spaces is how Outlook writes an empty line.
    if (withBlankLine || (line === '' && this.#line !== ''))
      this.#pendingBlankLineDepth = Math.min(
        this.#pendingBlankLineDepth ?? this.#quoteDepth,
        this.#quoteDepth,
      );
    this.#line = '';
  }
}
