/**
 * How a company's PDF looks: logo, colour, words of the cover and the last page, for each mail domain and language.
 *
 * Texts are filled in by replacing a few known words in braces, once; nothing in them is evaluated.
 */
import { isolated } from '#domain/kernel/text/bidi.ts';
import { fillPlaceholders } from '#domain/kernel/text/custom-texts.ts';

/** Paragraphs are parted by an empty line. */
export interface PdfTexts {
  readonly coverTitle: string;
  readonly cover: string;
  readonly lastTitle: string;
  readonly last: string;
  readonly replyButton: string;
  /** Below the button; also says what to do without it. */
  readonly replyHint: string;
  /** At the foot of each page. */
  readonly footer: string;
}

export interface PdfTemplate {
  readonly company: string;
  /** PNG or JPEG. */
  readonly logo: Uint8Array | null;
  /** `#rrggbb`: headings, lines, the button. */
  readonly accent: string;
  /** `phone`: a small page that a telephone shows large; `a4` for those who print. */
  readonly page: 'phone' | 'a4';
  readonly texts: PdfTexts;
}

/** Words that texts may hold in braces. */
export interface TextValues {
  readonly company: string;
  readonly sender: string;
  readonly recipient: string;
  readonly subject: string;
  readonly date: string;
  /** Until when the button works; empty without one. */
  readonly until: string;
}

/**
 * The known words in braces replaced; others stay as they are, and what is put in is not looked at again. It is ordered
 * by itself, the names of `sender` already are.
 */
export const fillText = (text: string, { sender, ...values }: TextValues): string =>
  fillPlaceholders(text, {
    sender,
    ...Object.fromEntries(Object.entries(values).map(([word, value]) => [word, isolated(value)])),
  });
