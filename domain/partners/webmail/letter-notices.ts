/** What the sender of a letter in a mailbox is told of it later, in the sender's language. Pure. */

import type { Language } from '#domain/kernel/language.ts';
import { dayInWords, inWords } from '#domain/partners/pdf/date-words.ts';

/** `ended`: never read, and gone now. The others answer a recall. */
export type LetterNews = 'read' | 'ended' | 'taken-back' | 'was-read' | 'was-gone';

interface LetterNotice {
  readonly news: LetterNews;
  /** Empty where a rule hides it. */
  readonly subject: string;
  readonly recipient: string;
  readonly writtenAtMs: number;
  /** When it happened. */
  readonly atMs: number;
}

interface NewsTexts {
  readonly from: string;
  readonly named: (subject: string) => string;
  readonly subjects: Readonly<Record<LetterNews, string>>;
  readonly texts: Readonly<
    Record<LetterNews, (message: string, recipient: string, written: string, at: string) => string>
  >;
  readonly closing: string;
}

export function letterNotice(
  language: Language,
  { news, subject, recipient, writtenAtMs, atMs }: LetterNotice,
): { readonly fromName: string; readonly subject: string; readonly text: string } {
  const texts = TEXTS[language];
  const title = texts.subjects[news];
  const named = subject === '' ? '' : texts.named(subject);
  const text = texts.texts[news](
    named,
    recipient,
    dayInWords(writtenAtMs, language),
    inWords(atMs, language),
  );
  const colon = language === 'fr' ? ' : ' : ': ';
  return {
    fromName: texts.from,
    subject: subject === '' ? title : `${title}${colon}${subject}`,
    text: `${text}\n\n${texts.closing}`,
  };
}

const TEXTS: Readonly<Record<Language, NewsTexts>> = {
  en: {
    from: 'Protected mailboxes',
    named: (subject) => `“${subject}” `,
    subjects: {
      read: 'Read',
      ended: 'Never read',
      'taken-back': 'Taken back',
      'was-read': 'Not taken back',
      'was-gone': 'Not taken back',
    },
    texts: {
      read: (message, recipient, written, at) =>
        `${recipient} opened your message ${message}of ${written} on ${at}.`,
      ended: (message, recipient, written) =>
        `${recipient} has never opened your message ${message}of ${written}. It was deleted in the protected mailbox, because its time is over or the mailbox was closed. If it still matters, please send it again or call.`,
      'taken-back': (message, recipient, written) =>
        `Your message ${message}of ${written} was taken back. ${recipient} had not read it, and cannot open it any more.`,
      'was-read': (message, recipient, written) =>
        `Your message ${message}of ${written} could not be taken back: ${recipient} has already read it.`,
      'was-gone': (message, recipient, written) =>
        `There was nothing to take back: your message ${message}of ${written} to ${recipient} was deleted before, without having been read.`,
    },
    closing: 'A program wrote this e-mail. Please do not answer it.',
  },
  de: {
    from: 'Geschützte Postfächer',
    named: (subject) => `„${subject}“ `,
    subjects: {
      read: 'Gelesen',
      ended: 'Nie gelesen',
      'taken-back': 'Zurückgeholt',
      'was-read': 'Nicht zurückgeholt',
      'was-gone': 'Nicht zurückgeholt',
    },
    texts: {
      read: (message, recipient, written, at) =>
        `${recipient} hat Ihre Nachricht ${message}vom ${written} geöffnet: ${at}.`,
      ended: (message, recipient, written) =>
        `${recipient} hat Ihre Nachricht ${message}vom ${written} nie geöffnet. Sie wurde im geschützten Postfach gelöscht, weil ihre Zeit abgelaufen ist oder das Postfach geschlossen wurde. Wenn sie noch wichtig ist, senden Sie sie bitte noch einmal oder rufen Sie an.`,
      'taken-back': (message, recipient, written) =>
        `Ihre Nachricht ${message}vom ${written} wurde zurückgeholt. ${recipient} hatte sie nicht gelesen und kann sie nicht mehr öffnen.`,
      'was-read': (message, recipient, written) =>
        `Ihre Nachricht ${message}vom ${written} konnte nicht zurückgeholt werden: ${recipient} hat sie schon gelesen.`,
      'was-gone': (message, recipient, written) =>
        `Es gab nichts zurückzuholen: Ihre Nachricht ${message}vom ${written} an ${recipient} war schon gelöscht, ohne dass sie gelesen wurde.`,
    },
    closing: 'Diese E-Mail hat ein Programm geschrieben. Bitte antworten Sie nicht darauf.',
  },
  nl: {
    from: 'Beveiligde mailboxen',
    named: (subject) => `‘${subject}’ `,
    subjects: {
      read: 'Gelezen',
      ended: 'Nooit gelezen',
      'taken-back': 'Teruggehaald',
      'was-read': 'Niet teruggehaald',
      'was-gone': 'Niet teruggehaald',
    },
    texts: {
      read: (message, recipient, written, at) =>
        `${recipient} heeft uw bericht ${message}van ${written} geopend: ${at}.`,
      ended: (message, recipient, written) =>
        `${recipient} heeft uw bericht ${message}van ${written} nooit geopend. Het is in de beveiligde mailbox verwijderd, omdat de bewaartijd voorbij is of de mailbox is gesloten. Als het nog belangrijk is, stuur het dan opnieuw of bel.`,
      'taken-back': (message, recipient, written) =>
        `Uw bericht ${message}van ${written} is teruggehaald. ${recipient} had het niet gelezen en kan het niet meer openen.`,
      'was-read': (message, recipient, written) =>
        `Uw bericht ${message}van ${written} kon niet worden teruggehaald: ${recipient} heeft het al gelezen.`,
      'was-gone': (message, recipient, written) =>
        `Er was niets om terug te halen: uw bericht ${message}van ${written} aan ${recipient} was al verwijderd zonder dat het gelezen was.`,
    },
    closing: 'Een programma heeft deze e-mail geschreven. Antwoord er alstublieft niet op.',
  },
  fr: {
    from: 'Boîtes aux lettres protégées',
    named: (subject) => `« ${subject} » `,
    subjects: {
      read: 'Lu',
      ended: 'Jamais lu',
      'taken-back': 'Repris',
      'was-read': 'Non repris',
      'was-gone': 'Non repris',
    },
    texts: {
      read: (message, recipient, written, at) =>
        `${recipient} a ouvert votre message ${message}du ${written} : ${at}.`,
      ended: (message, recipient, written) =>
        `${recipient} n’a jamais ouvert votre message ${message}du ${written}. Il a été supprimé dans la boîte aux lettres protégée, parce que son délai est passé ou que la boîte a été fermée. S’il est encore important, renvoyez-le ou téléphonez.`,
      'taken-back': (message, recipient, written) =>
        `Votre message ${message}du ${written} a été repris. ${recipient} ne l’avait pas lu et ne peut plus l’ouvrir.`,
      'was-read': (message, recipient, written) =>
        `Votre message ${message}du ${written} n’a pas pu être repris : ${recipient} l’a déjà lu.`,
      'was-gone': (message, recipient, written) =>
        `Il n’y avait rien à reprendre : votre message ${message}du ${written} à ${recipient} avait déjà été supprimé sans avoir été lu.`,
    },
    closing: 'Un programme a écrit cet e-mail. Merci de ne pas y répondre.',
  },
};
