/**
 * Computes an element's style from inheritance, its tag, its attributes and the style sheets.
 *
 * Values are clamped, so that the message stays readable on paper whatever it specifies.
 */

import { LINE_HEIGHT } from '#node/formats/pdf/layout/styles.ts';
import { LINK_COLOUR } from '#node/formats/pdf/text/links.ts';
import type { Colour, Direction, TextStyle } from '#node/formats/pdf/text/model.ts';
import { parseBoxDeclaration } from './box-declarations.ts';
import { type ComputedStyle, NOT_INHERITED } from './computed-style.ts';
import { parseCssColour } from './css-colours.ts';
import type { Declarations } from './css-rules.ts';
import { parseCssLength, parseCssWidth, splitCssValues } from './css-values.ts';
import type { HtmlElement } from './html-tree.ts';
import { detectSymbolFont } from './symbol-fonts.ts';

const BORDER_STYLE = /^border(?:-\w+)?-style$/;
const RESETS_BACKGROUND = /^(?:div|p|table|td|th|li|blockquote|pre|h[1-6])$/;
const SIZE_MIN = 7.5;
/** Smaller text is meant to be hidden, like the preheader of a newsletter. */
const SIZE_HIDDEN_MAX = 1.5;
const SIZE_MAX = 30;
const SMALLER_FACTOR = 0.85;
const LARGER_FACTOR = 1.2;
const MONOSPACE_FACTOR = 0.93;
/** In font sizes. */
const SUBSCRIPT_RISE = -0.15;
const SUPERSCRIPT_RISE = 0.35;
const LINE_HEIGHT_MIN = 1.15;
const LINE_HEIGHT_MAX = 2;
const MARK_COLOUR: Colour = [1, 0.95, 0.5];
const HEADING_SIZES = new Map(Object.entries({ h1: 19, h2: 16, h3: 13.5, h4: 12, h5: 11, h6: 10 }));
const LEGACY_FONT_SIZES = [7.5, 8, 10, 11, 13.5, 17, 22, 28];
const KEYWORD_SIZES = new Map(
  Object.entries({
    'xx-small': 7.5,
    'x-small': 8,
    small: 9.5,
    medium: 11,
    large: 13.5,
    'x-large': 17,
    'xx-large': 22,
  }),
);

const LIST_TYPES = new Map(
  Object.entries({
    1: 'decimal',
    a: 'lower-alpha',
    A: 'upper-alpha',
    i: 'lower-roman',
    I: 'upper-roman',
  }),
);
const MARKERS = new Set(
  'none disc circle square decimal decimal-leading-zero lower-alpha upper-alpha lower-latin upper-latin lower-roman upper-roman'.split(
    ' ',
  ),
);

export function computeStyle(
  parent: ComputedStyle,
  element: HtmlElement,
  declarationSets: readonly Declarations[],
): ComputedStyle {
  const style = new StyleBuilder(parent, element.tag);
  style.applyTag(element.tag);
  style.applyAttributes(element.attributes, element.tag);
  for (const declarations of declarationSets) style.applyDeclarations(declarations);
  return style.build();
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

class StyleBuilder {
  readonly #style: Mutable<ComputedStyle>;
  #text: Mutable<TextStyle>;
  readonly #parentSize: number;

  constructor(parent: ComputedStyle, tag: string) {
    this.#style = { ...parent, ...NOT_INHERITED };
    // HTML Standard §15.3.10: a table does not inherit text alignment.
    if (tag === 'table') this.#style.align = 'start';
    this.#text = RESETS_BACKGROUND.test(tag) ? { ...parent.text, background: null } : { ...parent.text };
    this.#parentSize = parent.text.sizePt;
  }

  applyTag(tag: string): void {
    const text = this.#text;
    const heading = HEADING_SIZES.get(tag);
    if (heading !== undefined) {
      text.bold = true;
      text.sizePt = heading;
    }
    if (/^(?:b|strong|th|dt)$/.test(tag)) text.bold = true;
    if (/^(?:i|em|cite|var|dfn|address)$/.test(tag)) text.italic = true;
    if (/^(?:u|ins)$/.test(tag)) text.underline = true;
    if (/^(?:s|strike|del)$/.test(tag)) text.strike = true;
    if (/^(?:code|kbd|samp|tt|pre|xmp|listing|plaintext)$/.test(tag)) {
      text.mono = true;
      text.sizePt *= MONOSPACE_FACTOR;
    }
    if (/^(?:pre|xmp|listing|plaintext)$/.test(tag)) this.#style.preservesWhitespace = true;
    if (tag === 'small') text.sizePt *= SMALLER_FACTOR;
    if (tag === 'big') text.sizePt *= LARGER_FACTOR;
    if (tag === 'sub') text.rise = SUBSCRIPT_RISE;
    if (tag === 'sup') text.rise = SUPERSCRIPT_RISE;
    if (tag === 'mark') text.background = MARK_COLOUR;
    if (tag === 'center' || tag === 'caption') this.#style.align = 'center';
    if (tag === 'center') this.#style.blockAlign = 'center';
    if (tag === 'th') this.#style.align = 'center';
    if (tag === 'ol') this.#style.marker = 'decimal';
    if (tag === 'ul') this.#style.marker = 'disc';
  }

  applyAttributes(attributes: Readonly<Record<string, string>>, tag: string): void {
    const { align, bgcolor, width, dir, valign, color, size, face, hidden, href, type } = attributes;
    if (align !== undefined) this.#setAlign(align, tag);
    if (bgcolor !== undefined) this.#setBackground(bgcolor);
    if (width !== undefined && /^(?:table|td|th|col|hr)$/.test(tag))
      this.#style.width = parseCssWidth(width, this.#text.sizePt);
    if (dir !== undefined && /^(?:ltr|rtl|auto)$/i.test(dir))
      this.#style.direction = dir.toLowerCase() as Direction;
    if (valign !== undefined) this.#style.verticalAlign = valign.toLowerCase();
    if (attributes.nowrap !== undefined) this.#style.isNowrap = true;
    if (hidden !== undefined) this.#style.display = 'none';
    if (tag === 'a' && href !== undefined) {
      this.#text.colour = LINK_COLOUR;
      this.#text.underline = true;
    }
    if (tag === 'font') {
      if (color !== undefined) this.#text.colour = parseCssColour(color) ?? this.#text.colour;
      if (size !== undefined) this.#setLegacyFontSize(size);
      if (face !== undefined) this.#setFontFamily(face);
    }
    if ((tag === 'ol' || tag === 'ul' || tag === 'li') && type !== undefined)
      this.#style.marker = LIST_TYPES.get(type) ?? type;
  }

  applyDeclarations(declarations: Declarations): void {
    // Border styles come first, since width and colour apply only to an existing border.
    for (const [key, value] of declarations) if (BORDER_STYLE.test(key)) this.#applyDeclaration(key, value);
    for (const [key, value] of declarations) if (!BORDER_STYLE.test(key)) this.#applyDeclaration(key, value);
  }

  build(): ComputedStyle {
    const text = this.#text;
    if (text.sizePt !== this.#parentSize) this.#style.isTiny = text.sizePt < SIZE_HIDDEN_MAX;
    text.sizePt = Math.min(SIZE_MAX, Math.max(SIZE_MIN, text.sizePt));
    return { ...this.#style, text };
  }

  #applyDeclaration(key: string, value: string): void {
    const style = this.#style;
    const text = this.#text;
    const keyword = value.toLowerCase();
    switch (key) {
      case 'color':
        text.colour = parseCssColour(value) ?? text.colour;
        return;
      case 'background':
      case 'background-color':
        this.#setBackground(value);
        return;
      case 'font':
        this.#setFont(keyword);
        return;
      case 'font-size':
        this.#setFontSize(keyword);
        return;
      case 'font-weight':
        text.bold = /^bold|^[6-9]00$/.test(keyword);
        return;
      case 'font-style':
        text.italic = /^(?:italic|oblique)/.test(keyword);
        return;
      case 'font-family':
        this.#setFontFamily(keyword);
        return;
      case 'text-decoration':
      case 'text-decoration-line':
        text.underline = keyword.includes('underline');
        text.strike = keyword.includes('line-through');
        return;
      case 'text-align':
        this.#setAlign(keyword, '');
        return;
      case 'text-transform':
        if (/^(?:uppercase|lowercase|capitalize|none)$/.test(keyword))
          style.transform = keyword as ComputedStyle['transform'];
        return;
      case 'line-height':
        this.#setLineHeight(keyword);
        return;
      case 'white-space':
        style.isNowrap = keyword === 'nowrap';
        style.preservesWhitespace = /^(?:pre|pre-wrap|pre-line|break-spaces)$/.test(keyword);
        return;
      case 'direction':
        if (keyword === 'ltr' || keyword === 'rtl') style.direction = keyword;
        return;
      case 'vertical-align':
        style.verticalAlign = keyword;
        if (keyword === 'super') text.rise = SUPERSCRIPT_RISE;
        if (keyword === 'sub') text.rise = SUBSCRIPT_RISE;
        return;
      case 'list-style':
      case 'list-style-type':
        style.marker = keyword.split(/\s+/).find((part) => MARKERS.has(part)) ?? style.marker;
        return;
      default:
        Object.assign(style, parseBoxDeclaration(style, text, key, value));
    }
  }

  #setBackground(value: string): void {
    const colour =
      parseCssColour(value) ??
      splitCssValues(value)
        .map(parseCssColour)
        .find((candidate) => candidate !== null) ??
      null;
    if (colour === null) return;
    this.#style.background = colour;
    this.#style.effectiveBackground = colour;
  }

  #setAlign(value: string, tag: string): void {
    const keyword = value.toLowerCase();
    if (tag === 'table' || tag === 'img') {
      this.#style.isCentred = keyword === 'center';
      return;
    }
    if (tag !== '' && (keyword === 'left' || keyword === 'right' || keyword === 'center'))
      this.#style.blockAlign = keyword;
    if (keyword === 'justify' || keyword === 'start') this.#style.align = 'start';
    else if (keyword === 'left' || keyword === 'right' || keyword === 'center') this.#style.align = keyword;
  }

  /** `<font size>`: 1 to 7, or relative to 3. */
  #setLegacyFontSize(value: string): void {
    const number = Number.parseInt(value, 10);
    if (Number.isNaN(number)) return;
    const step = /^[+-]/.test(value) ? 3 + number : number;
    this.#text.sizePt = LEGACY_FONT_SIZES[Math.min(7, Math.max(1, step))]!;
  }

  #setFontSize(keyword: string): void {
    const size = KEYWORD_SIZES.get(keyword) ?? parseCssLength(keyword, this.#parentSize, this.#parentSize);
    if (keyword === 'smaller') this.#text.sizePt = this.#parentSize * SMALLER_FACTOR;
    else if (keyword === 'larger') this.#text.sizePt = this.#parentSize * LARGER_FACTOR;
    else if (size !== null && size >= 0) this.#text.sizePt = size;
  }

  /** CSS Fonts 4 §2.7: style and weight, size with line height, family. */
  #setFont(keyword: string): void {
    const size = /(?:^|\s)([\d.]+(?:px|pt|em|rem|%))(?:\s*\/\s*([\d.]+\S*))?/.exec(keyword);
    this.#text.bold = /\bbold\b|\b[6-9]00\b/.test(keyword);
    this.#text.italic = /\b(?:italic|oblique)\b/.test(keyword);
    if (size === null) return;
    this.#setFontSize(size[1]!);
    if (size[2] !== undefined) this.#setLineHeight(size[2]);
    this.#setFontFamily(keyword.slice(size.index + size[0].length));
  }

  #setFontFamily(value: string): void {
    this.#style.symbolFont = detectSymbolFont(value);
    this.#text.mono =
      /mono|courier|consolas|menlo/i.test(value.split(',')[0] ?? '') || /^\s*monospace/i.test(value);
  }

  #setLineHeight(keyword: string): void {
    const plain = /^\d*\.?\d+$/.test(keyword) ? Number(keyword) : null;
    const length = plain === null ? parseCssLength(keyword, this.#text.sizePt, this.#text.sizePt) : null;
    const factor = plain ?? (length === null ? LINE_HEIGHT : length / this.#text.sizePt);
    this.#style.lineHeight = Math.min(LINE_HEIGHT_MAX, Math.max(LINE_HEIGHT_MIN, factor));
  }
}
