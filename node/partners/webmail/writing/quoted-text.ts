/** The text of a letter below the answer to it, or in a mail that passes it on; as mail programs write it. Pure. */

import type { Language } from '#domain/kernel/language.ts';
import { webmailTexts } from '../pages/texts.ts';

interface QuotedLetter {
  readonly from: string;
  readonly to: string;
  readonly subject: string;
  readonly date: string;
  readonly text: string;
}

/** Longer ones are cut: whoever is answered has the letter. */
export const QUOTE_CHARS_MAX = 100_000;

export function quotedText(language: Language, isForward: boolean, letter: QuotedLetter): string {
  const t = webmailTexts(language);
  const { from, date } = letter;
  const isCut = letter.text.length > QUOTE_CHARS_MAX;
  const text = `${letter.text.slice(0, QUOTE_CHARS_MAX).replace(/\r\n?/g, '\n').trimEnd()}${isCut ? '\n[…]' : ''}`;
  if (isForward) {
    const fields = ['from', 'to', 'date', 'subject'] as const;
    const head = fields.map((field) => `${t(`quote.${field}`)}: ${letter[field]}`).join('\n');
    return `\n\n---------- ${t('quote.forwarded')} ----------\n${head}\n\n${text}\n`;
  }
  const lines = text.split('\n').map((line) => (line.startsWith('>') ? `>${line}` : `> ${line}`.trimEnd()));
  return `\n\n${t('quote.wrote', { date, from })}\n${lines.join('\n')}\n`;
}
