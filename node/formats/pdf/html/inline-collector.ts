/** Collects the inline content of one paragraph, collapsing white space as HTML does (CSS Text 3 §4.1). */

import { memoised } from '#domain/kernel/memoised.ts';
import type { PdfImage } from '#node/formats/pdf/image/image.ts';
import type { Inline, TextStyle } from '#node/formats/pdf/text/model.ts';
import type { ComputedStyle } from './computed-style.ts';
import { ensureContrast } from './css-colours.ts';
import { mapSymbolFont } from './symbol-fonts.ts';

/** `nowrap` is ignored for longer texts, since a page is narrower than the screen that they were written for. */
const NOWRAP_CHARS_MAX = 40;
/** A line may break after these (break-text.ts), unless a word joiner follows. */
const BREAK_INSIDE = /[-\u2010\u2013\u2014/](?=.)/gu;

export class InlineCollector {
  #inlines: Inline[] = [];
  /** A pending space, which is written only if more content follows. */
  #space: { readonly text: string; readonly style: TextStyle } | null = null;
  #atStart = true;
  /** The length of the current `nowrap` run. */
  #nowrapChars = 0;

  text(source: string, style: ComputedStyle): void {
    const textStyle = resolveTextStyle(style);
    const text = mapSymbolFont(source, style.symbolFont);
    if (style.preservesWhitespace) {
      const preserved = text
        .replace(/\r\n?/g, '\n')
        .replace(/\t/g, '        ')
        .replace(/ {2,}|(?<=^|\n) /g, (spaces) => '\u00a0'.repeat(spaces.length));
      if (preserved !== '') this.#append(preserved, textStyle);
      this.#atStart = false;
      return;
    }
    // Lengths accumulate, since many short pieces make a long line.
    this.#nowrapChars = style.isNowrap ? this.#nowrapChars + text.length : 0;
    const isNowrap = style.isNowrap && this.#nowrapChars <= NOWRAP_CHARS_MAX;
    if (!isNowrap) this.#nowrapChars = 0;
    for (const part of applyTextTransform(text, style).split(/([ \t\r\n\f]+)/)) {
      if (part === '') continue;
      if (/^[ \t\r\n\f]/.test(part)) {
        if (!this.#atStart) this.#space ??= { text: isNowrap ? '\u00a0' : ' ', style: textStyle };
      } else this.#append(isNowrap ? part.replace(BREAK_INSIDE, '$&\u2060') : part, textStyle);
    }
  }

  lineBreak(style: ComputedStyle): void {
    this.#space = null;
    this.#append('\n', resolveTextStyle(style));
    this.#atStart = true;
  }

  image(image: PdfImage, width: number, height: number, alt: string): void {
    this.#writeSpace();
    this.#inlines.push({ kind: 'image', image, width, height, alt });
    this.#atStart = false;
  }

  /** Returns the content and resets the collector. A trailing line break does not start a new line. */
  take(): Inline[] {
    const inlines = this.#inlines;
    this.#inlines = [];
    this.#space = null;
    this.#atStart = true;
    this.#nowrapChars = 0;
    return inlines;
  }

  #append(text: string, style: TextStyle): void {
    this.#writeSpace();
    const last = this.#inlines.at(-1);
    if (last?.kind === 'text' && isSameStyle(last.style, style)) {
      this.#inlines[this.#inlines.length - 1] = { ...last, text: last.text + text };
    } else this.#inlines.push({ kind: 'text', text, style });
    this.#atStart = false;
  }

  #writeSpace(): void {
    const space = this.#space;
    this.#space = null;
    if (space !== null) this.#append(space.text, space.style);
  }
}

function applyTextTransform(text: string, { transform }: ComputedStyle): string {
  switch (transform) {
    case 'uppercase':
      return text.toUpperCase();
    case 'lowercase':
      return text.toLowerCase();
    case 'capitalize':
      return text.replace(/(?<![\p{L}\p{N}'’])\p{L}/gu, (char) => char.toUpperCase());
    case 'none':
      return text;
  }
}

const resolvedStyles = new WeakMap<TextStyle, TextStyle>();

/** Cached, so that equal styles are the same object and adjacent text is merged. */
function resolveTextStyle({ text, effectiveBackground }: ComputedStyle): TextStyle {
  return memoised(resolvedStyles, text, () => {
    const colour = ensureContrast(text.colour, text.background ?? effectiveBackground);
    return colour === text.colour ? text : { ...text, colour };
  });
}

function isSameStyle(a: TextStyle, b: TextStyle): boolean {
  return (
    a === b ||
    (a.sizePt === b.sizePt &&
      a.bold === b.bold &&
      a.italic === b.italic &&
      a.mono === b.mono &&
      a.underline === b.underline &&
      a.strike === b.strike &&
      a.rise === b.rise &&
      a.link === b.link &&
      String(a.colour) === String(b.colour) &&
      String(a.background) === String(b.background))
  );
}
