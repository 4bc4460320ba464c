/** The text of a letter below the answer to it, or in a mail that passes it on; as mail programs write it. Pure. */
import type { Language } from '#domain/kernel/language.ts';

interface QuotedLetter {
  readonly from: string;
  readonly to: string;
  readonly subject: string;
  readonly date: string;
  readonly text: string;
}

/** Longer ones are cut: whoever is answered has the letter. */
export const QUOTE_CHARS_MAX = 100_000;

interface QuoteTexts {
  readonly wrote: (date: string, from: string) => string;
  readonly passedOn: string;
  readonly fields: readonly [from: string, to: string, date: string, subject: string];
}

const TEXTS: Readonly<Record<Language, QuoteTexts>> = {
  en: {
    wrote: (date, from) => `On ${date}, ${from} wrote:`,
    passedOn: 'Forwarded message',
    fields: ['From', 'To', 'Date', 'Subject'],
  },
  de: {
    wrote: (date, from) => `Am ${date} schrieb ${from}:`,
    passedOn: 'Weitergeleitete Nachricht',
    fields: ['Von', 'An', 'Datum', 'Betreff'],
  },
  nl: {
    wrote: (date, from) => `Op ${date} schreef ${from}:`,
    passedOn: 'Doorgestuurd bericht',
    fields: ['Van', 'Aan', 'Datum', 'Onderwerp'],
  },
  fr: {
    wrote: (date, from) => `Le ${date}, ${from} a écrit :`,
    passedOn: 'Message transféré',
    fields: ['De', 'À', 'Date', 'Objet'],
  },
};

export function quotedText(language: Language, isForward: boolean, letter: QuotedLetter): string {
  const { wrote, passedOn, fields } = TEXTS[language];
  const { from, to, date, subject } = letter;
  const isCut = letter.text.length > QUOTE_CHARS_MAX;
  const text = `${letter.text.slice(0, QUOTE_CHARS_MAX).replace(/\r\n?/g, '\n').trimEnd()}${isCut ? '\n[…]' : ''}`;
  if (isForward) {
    const values = [from, to, date, subject];
    const head = fields.map((field, i) => `${field}: ${values[i]}`).join('\n');
    return `\n\n---------- ${passedOn} ----------\n${head}\n\n${text}\n`;
  }
  const lines = text.split('\n').map((line) => (line.startsWith('>') ? `>${line}` : `> ${line}`.trimEnd()));
  return `\n\n${wrote(date, from)}\n${lines.join('\n')}\n`;
}
