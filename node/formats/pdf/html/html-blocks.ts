/** Walks an HTML tree and converts it to blocks. Tables are in `html-table.ts`, and images come through a port. */
import type { PdfImage } from '#node/formats/pdf/image/image.ts';
import { GREY, LIGHT_GREY, QUOTE_BOX, textRun } from '#node/formats/pdf/layout/styles.ts';
import {
  type Block,
  type BoxStyle,
  gap,
  type Inline,
  type Paragraph,
  PLAIN_BOX,
} from '#node/formats/pdf/text/model.ts';
import { computeStyle } from './cascade.ts';
import { type ComputedStyle, ROOT_STYLE, toBoxStyle } from './computed-style.ts';
import { StyleSheet } from './css-rules.ts';
import { convertHtmlTable } from './html-table.ts';
import { buildHtmlTree, type HtmlElement } from './html-tree.ts';
import { imageSize } from './image-size.ts';
import { InlineCollector } from './inline-collector.ts';
import { type LinkNotes, resolveDirectUrl } from './link-notes.ts';
import { listMarker } from './list-marker.ts';

export interface HtmlPorts {
  /** The image for a `cid:` or `data:` URL, or null if it is not in the message. Never uses the network. */
  resolveImage(source: string): PdfImage | null;
  readonly links: LinkNotes;
  /** The page's content area, in points. */
  readonly width: number;
  readonly height: number;
  /** The text in place of an image that is not shown; may be empty. */
  placeholder(source: string, alt: string): string;
}

const BLOCK_TAGS = new Set(
  (
    'html body p div h1 h2 h3 h4 h5 h6 ul ol li dl dt dd table blockquote pre hr center address article section header ' +
    'footer main nav aside figure figcaption form fieldset details summary xmp listing plaintext tr td th thead tbody tfoot caption'
  ).split(' '),
);
/** Void elements, which stay inline even if they are styled as blocks. */
const ALWAYS_INLINE = new Set(['img', 'br', 'wbr', 'input']);
const PARAGRAPH_GAP = 9;
const HEADING_GAP = 12;
/** Deeper quotations are not indented further, or there would be no room for their text. */
const QUOTE_DEPTH_MAX = 6;
const LIST_INDENT = 20;
const LIST_GAP = 6;
const RULE_GAP = 6;
/** The horizontal padding of a link that is styled as a button. */
const BUTTON_PADDING = '\u00a0\u00a0';
const BUTTON_PADDING_MIN = 4;
/** In font sizes. */
const LINK_NOTE_RISE = 0.3;
const LINK_TEXT_CHARACTERS_MAX = 2_000;
const DEFINITION_BOX: BoxStyle = { ...PLAIN_BOX, margin: { top: 0, right: 0, bottom: 0, left: LIST_INDENT } };

export function htmlToBlocks(html: string, ports: HtmlPorts): { blocks: Block[]; isTruncated: boolean } {
  const { root, sheet, isTruncated } = buildHtmlTree(html);
  const walker = new HtmlWalker(ports, new StyleSheet(sheet));
  const blocks = walker.convertChildren(root, ROOT_STYLE);
  return { blocks, isTruncated: isTruncated || walker.isTruncated };
}

type Walk = (element: HtmlElement, style: ComputedStyle) => void;

class HtmlWalker {
  readonly #ports: HtmlPorts;
  readonly #sheet: StyleSheet;
  #quoteDepth = 0;
  isTruncated = false;

  constructor(ports: HtmlPorts, sheet: StyleSheet) {
    this.#ports = ports;
    this.#sheet = sheet;
  }

  resolveStyle(element: HtmlElement, parent: ComputedStyle): ComputedStyle {
    const style = computeStyle(parent, element, this.#sheet.matchDeclarations(element));
    const { href } = element.attributes;
    if (element.tag !== 'a' || href === undefined) return style;
    return {
      ...style,
      text: { ...style.text, link: resolveDirectUrl(href, textContent(element)) ?? undefined },
    };
  }

  /** The blocks within an element whose style is known. */
  convertChildren(element: HtmlElement, style: ComputedStyle, tag: Paragraph['tag'] = 'P'): Block[] {
    const blocks: Block[] = [];
    const line = new InlineCollector();
    const flush = () => {
      const block = toBlock(line.take(), style, tag);
      if (block !== null) blocks.push(block);
    };
    const walk = (parent: HtmlElement, parentStyle: ComputedStyle): void => {
      for (const child of parent.children) {
        if (typeof child !== 'string') convertElement(child, parentStyle);
        else if (!parentStyle.isHidden && !parentStyle.isTiny) line.text(child, parentStyle);
      }
    };
    const convertElement = (child: HtmlElement, parentStyle: ComputedStyle): void => {
      const childStyle = this.resolveStyle(child, parentStyle);
      if (childStyle.display === 'none') return;
      if (!isBlock(child, childStyle)) {
        this.#convertInline(child, inlineStyle(childStyle), line, walk);
        return;
      }
      flush();
      if (ALWAYS_INLINE.has(child.tag)) this.#convertInline(child, inlineStyle(childStyle), line, walk);
      else blocks.push(...this.#convertBlock(child, childStyle));
      if (child.tag === 'a') this.#addLinkNote(child, parentStyle, line);
      flush();
    };
    walk(element, style);
    flush();
    return blocks;
  }

  #convertInline(element: HtmlElement, style: ComputedStyle, line: InlineCollector, walk: Walk): void {
    const { attributes } = element;
    switch (element.tag) {
      case 'br':
        line.lineBreak(style);
        return;
      case 'wbr':
        line.text('\u200b', style);
        return;
      case 'img':
        this.#convertImage(element, style, line);
        return;
      case 'input':
        if (/^(?:submit|button)$/i.test(attributes.type ?? '')) line.text(attributes.value ?? '', style);
        return;
      case 'q':
        line.text('“', style);
        walk(element, style);
        line.text('”', style);
        return;
      case 'a': {
        this.#convertInlineContent(element, style, line, walk);
        this.#addLinkNote(element, style, line);
        return;
      }
      default:
        this.#convertInlineContent(element, style, line, walk);
    }
  }

  #addLinkNote(link: HtmlElement, style: ComputedStyle, line: InlineCollector): void {
    const { href } = link.attributes;
    const number = href === undefined ? null : this.#ports.links.addNote(href, textContent(link));
    if (number !== null) line.text(`[${number}]`, noteStyle(style));
  }

  /** If the element is styled as a button, its text is padded, so that it is centred on its background. */
  #convertInlineContent(element: HtmlElement, style: ComputedStyle, line: InlineCollector, walk: Walk): void {
    const paddingStyle = { ...style, text: { ...style.text, underline: false } };
    const isButton = style.background !== null && (style.padding.left ?? 0) >= BUTTON_PADDING_MIN;
    if (isButton) line.text(BUTTON_PADDING, paddingStyle);
    walk(element, style);
    if (isButton) line.text(BUTTON_PADDING, paddingStyle);
  }

  #convertImage({ attributes }: HtmlElement, style: ComputedStyle, line: InlineCollector): void {
    if (style.isHidden) return;
    const alt = (attributes.alt ?? '').replace(/\s+/g, ' ').trim();
    const image = this.#ports.resolveImage(attributes.src ?? '');
    const size = imageSize(attributes, style, image, this.#ports);
    if (image !== null) {
      if (size !== null) line.image(image, size.width, size.height, alt);
    } else if (size !== null || /^\s*cid:/i.test(attributes.src ?? '')) {
      const text = { ...style.text, italic: true, colour: GREY };
      line.text(this.#ports.placeholder(attributes.src ?? '', alt), { ...style, text });
    }
  }

  #convertBlock(element: HtmlElement, style: ComputedStyle): Block[] {
    switch (element.tag) {
      case 'hr':
        return [gap(RULE_GAP), { kind: 'rule', colour: LIGHT_GREY, width: 1 }, gap(RULE_GAP)];
      case 'table': {
        const { blocks, isTruncated } = convertHtmlTable(element, style, this);
        this.isTruncated ||= isTruncated;
        return withMargins(style, 0, blocks);
      }
      case 'ul':
      case 'ol':
        return withMargins(style, element.parent?.tag === 'li' ? 0 : LIST_GAP, [
          this.#convertList(element, style),
        ]);
      case 'blockquote':
        return this.#convertQuotation(element, style);
      case 'h1':
      case 'h2':
      case 'h3':
      case 'h4':
      case 'h5':
      case 'h6': {
        const tag = `H${Math.min(6, Number(element.tag[1]) + 1)}` as Paragraph['tag']; // H1 is the subject.
        return withMargins(
          style,
          HEADING_GAP,
          wrapInBox(style, null, this.convertChildren(element, style, tag)),
        );
      }
      case 'p':
        return withMargins(
          style,
          PARAGRAPH_GAP,
          wrapInBox(style, null, this.convertChildren(element, style)),
        );
      case 'dd':
        return [
          { kind: 'box', tag: null, style: DEFINITION_BOX, children: this.convertChildren(element, style) },
        ];
      case 'pre':
      case 'xmp':
      case 'listing':
        return withMargins(
          style,
          PARAGRAPH_GAP,
          wrapInBox(style, null, this.convertChildren(element, style, 'Code')),
        );
      default:
        return withMargins(style, 0, wrapInBox(style, 'Div', this.convertChildren(element, style)));
    }
  }

  #convertQuotation(element: HtmlElement, style: ComputedStyle): Block[] {
    this.#quoteDepth += 1;
    const children = this.convertChildren(element, style);
    this.#quoteDepth -= 1;
    if (this.#quoteDepth >= QUOTE_DEPTH_MAX) return children;
    const boxStyle = toBoxStyle(style);
    const { left, right } = boxStyle.border;
    const hasOwnDecoration = left !== null || right !== null || boxStyle.background !== null;
    const defaultStyle = style.direction === 'rtl' ? mirrorBox(QUOTE_BOX) : QUOTE_BOX;
    const bodyStyle = hasOwnDecoration ? withoutVerticalMargins(boxStyle) : defaultStyle;
    return withMargins(style, PARAGRAPH_GAP, [
      { kind: 'box', tag: 'BlockQuote', style: bodyStyle, children },
    ]);
  }

  #convertList(element: HtmlElement, style: ComputedStyle): Block {
    let number = Number.parseInt(element.attributes.start ?? '1', 10);
    if (!Number.isSafeInteger(number)) number = 1;
    const items: { marker: Paragraph; children: Block[] }[] = [];
    for (const child of element.children) {
      if (typeof child === 'string') {
        // Text directly inside a list is invalid, but occurs in practice.
        const loose = this.convertChildren({ ...element, children: [child] }, style);
        if (loose.length > 0) items.push({ marker: toParagraph([], style, 'Lbl'), children: loose });
        continue;
      }
      const childStyle = this.resolveStyle(child, style);
      if (childStyle.display === 'none') continue;
      const isItem = child.tag === 'li';
      const declaredNumber = Number.parseInt(child.attributes.value ?? '', 10);
      if (isItem && Number.isSafeInteger(declaredNumber)) number = declaredNumber;
      const text = isItem ? listMarker(childStyle.marker, number) : '';
      const marker = toParagraph([textRun(text, { ...style.text, underline: false })], style, 'Lbl');
      const children = isItem
        ? this.convertChildren(child, childStyle)
        : this.#convertBlock(child, childStyle);
      items.push({ marker, children });
      if (isItem) number += 1;
    }
    const direction = style.direction === 'rtl' ? 'rtl' : 'ltr';
    return { kind: 'list', indent: LIST_INDENT, items, direction };
  }
}

const isBlock = ({ tag }: HtmlElement, { display }: ComputedStyle): boolean =>
  display === 'block' || (BLOCK_TAGS.has(tag) && display !== 'inline');

/** Applies an inline element's background to its text only. */
function inlineStyle(style: ComputedStyle): ComputedStyle {
  if (style.background === null) return style;
  return { ...style, text: { ...style.text, background: style.background } };
}

const noteStyle = (style: ComputedStyle): ComputedStyle => ({
  ...style,
  text: { ...style.text, rise: LINK_NOTE_RISE, underline: false, bold: false },
});

/** The element's text, long enough to compare with a URL. */
function textContent(element: HtmlElement): string {
  let text = '';
  for (const child of element.children) {
    text += typeof child === 'string' ? child : textContent(child);
    if (text.length > LINK_TEXT_CHARACTERS_MAX) break;
  }
  return text;
}

const withoutVerticalMargins = (style: BoxStyle): BoxStyle => ({
  ...style,
  margin: { ...style.margin, top: 0, bottom: 0 },
});

function mirrorBox(style: BoxStyle): BoxStyle {
  const { padding, border } = style;
  return {
    ...style,
    padding: { ...padding, left: padding.right, right: padding.left },
    border: { ...border, left: border.right, right: border.left },
  };
}

/** Adds the element's vertical margins, or the default. */
function withMargins({ margin }: ComputedStyle, defaultMargin: number, blocks: readonly Block[]): Block[] {
  if (blocks.length === 0) return [];
  return [gap(margin.top ?? defaultMargin), ...blocks, gap(margin.bottom ?? defaultMargin)];
}

/** Only a visible box is created. Without one, the margins of children and neighbours collapse. */
function wrapInBox(style: ComputedStyle, tag: 'Div' | null, children: Block[]): Block[] {
  const boxStyle = withoutVerticalMargins(toBoxStyle(style));
  const { border, padding, margin } = boxStyle;
  const isVisible =
    boxStyle.background !== null ||
    Object.values(border).some((edge) => edge !== null) ||
    [...Object.values(padding), margin.left, margin.right].some((space) => space > 0) ||
    boxStyle.width !== null;
  if (!isVisible || (children.length === 0 && boxStyle.background === null)) return children;
  return [{ kind: 'box', tag, style: boxStyle, children }];
}

function toBlock(inlines: readonly Inline[], style: ComputedStyle, tag: Paragraph['tag']): Block | null {
  if (inlines.length === 0) return null;
  const [first] = inlines;
  if (inlines.length === 1 && first?.kind === 'image') {
    const placement = style.align === 'center' || style.align === 'right' ? style.align : 'left';
    const { image, width, height, alt } = first;
    return { kind: 'picture', image, width, height, alt, placement };
  }
  return toParagraph(inlines, style, tag);
}

function toParagraph(inlines: readonly Inline[], style: ComputedStyle, tag: Paragraph['tag']): Paragraph {
  const { align, direction, lineHeight } = style;
  return { kind: 'paragraph', tag, inlines, align, direction, lineHeight };
}
