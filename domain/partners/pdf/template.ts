/**
 * The appearance of a PDF for one mail domain and language: logo, colour, and the texts of the cover and last page.
 *
 * Placeholders in braces are replaced in a single pass; nothing is evaluated.
 */
import { isolateBidi } from '#domain/kernel/text/bidi.ts';
import { fillPlaceholders } from '#domain/kernel/text/custom-texts.ts';

/** Paragraphs are separated by a blank line. */
export interface PdfTexts {
  readonly coverTitle: string;
  readonly cover: string;
  /** The title and text of the last page. */
  readonly lastTitle: string;
  readonly last: string;
  readonly replyButton: string;
  /** Shown below the button; also explains how to reply without it. */
  readonly replyHint: string;
  readonly footer: string;
}

export interface PdfTemplate {
  readonly company: string;
  /** PNG or JPEG. */
  readonly logo: Uint8Array | null;
  /** `#rrggbb`: headings, lines, the button. */
  readonly accent: string;
  /** `phone` is a small page that is legible on a phone; `a4` is for printing. */
  readonly page: 'phone' | 'a4';
  readonly texts: PdfTexts;
}

/** The available placeholders. */
export interface TextValues {
  readonly company: string;
  readonly sender: string;
  readonly recipient: string;
  readonly subject: string;
  readonly date: string;
  /** When the button expires; empty if there is no button. */
  readonly until: string;
}

/**
 * Replaces known placeholders in one pass and leaves unknown ones alone. Values get bidirectional isolation, which the
 * names in `sender` already have.
 */
export const fillText = (text: string, { sender, ...values }: TextValues): string =>
  fillPlaceholders(text, {
    sender,
    ...Object.fromEntries(
      Object.entries(values).map(([placeholder, value]) => [placeholder, isolateBidi(value)]),
    ),
  });
