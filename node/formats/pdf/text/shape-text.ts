/** Shapes text into runs of glyphs, each with a single typeface, style and direction. */
import type { TextStyle } from './model.ts';
import type { ShapedText, Typeface, TypefaceCache } from './typeface.ts';

export interface GlyphRun {
  readonly kind: 'glyphs';
  readonly face: Typeface;
  readonly style: TextStyle;
  readonly shaped: ShapedText;
  /** The text that was shaped, and the original text from the message. */
  readonly text: string;
  readonly original: string;
  /** The bidirectional level; odd means right to left. */
  readonly level: number;
  /** In points. */
  readonly width: number;
}

/** Invisible control and formatting characters. */
const INVISIBLE =
  /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060-\u2069\ufeff\ufff9-\ufffb\u{e0000}-\u{e0fff}]|[\ufe00-\ufe0f]/u;
/** Characters that attach to the preceding one and use its typeface. */
const COMBINING = /\p{M}|\u200c|\u200d|[\u{1f3fb}-\u{1f3ff}]/u;
const EMOJI = /\p{Emoji_Presentation}/u;
const EMOJI_SELECTOR = '\ufe0f';
const TAB = 0x09;
const NO_BREAK_SPACE = 0xa0;
/** The copyright sign. */
const FIRST_EMOJI = 0xa9;
const FIRST_COMBINING_MARK = 0x300;
const REPLACEMENT_CHARACTER = 0xfffd;

/** `text` has a single style and level, and no line breaks. */
export function shapeText(
  typefaces: TypefaceCache,
  text: string,
  style: TextStyle,
  level: number,
): GlyphRun[] {
  const runs: GlyphRun[] = [];
  let face: Typeface | null = null;
  let drawn = '';
  let original = '';
  const flushRun = () => {
    if (face !== null && drawn !== '') runs.push(createRun(face, drawn, original, style, level));
    drawn = '';
    original = '';
  };
  for (let i = 0; i < text.length;) {
    const codePoint = text.codePointAt(i)!;
    const char = codePoint < 0x10000 ? text[i]! : text.slice(i, i + 2);
    i += char.length;
    if (codePoint > 0x7e || codePoint < 0x20) {
      if (INVISIBLE.test(char)) continue;
      if (
        face !== null &&
        COMBINING.test(char) &&
        (codePoint < FIRST_COMBINING_MARK || face.has(codePoint))
      ) {
        drawn += char;
        original += char;
        continue;
      }
    }
    const asEmoji = codePoint >= FIRST_EMOJI && (text[i] === EMOJI_SELECTOR || EMOJI.test(char));
    const plain = codePoint === TAB || codePoint === NO_BREAK_SPACE ? ' ' : char;
    let next = typefaces.findFace(plain.codePointAt(0)!, style, { asEmoji });
    const isKnown = next !== null;
    next ??= typefaces.findFace(REPLACEMENT_CHARACTER, style);
    if (next !== face) flushRun();
    face = next;
    drawn += isKnown ? plain : String.fromCodePoint(REPLACEMENT_CHARACTER);
    original += plain;
  }
  flushRun();
  return runs;
}

function createRun(
  face: Typeface,
  text: string,
  original: string,
  style: TextStyle,
  level: number,
): GlyphRun {
  const shaped = face.shape(text, level % 2 === 1);
  const size = effectiveFontSize(style);
  return { kind: 'glyphs', face, style, shaped, text, original, level, width: shaped.width * size };
}

/** Superscripts and subscripts are smaller. */
const SCRIPT_SCALE = 0.7;

export const effectiveFontSize = (style: TextStyle): number =>
  style.rise === 0 ? style.sizePt : style.sizePt * SCRIPT_SCALE;
