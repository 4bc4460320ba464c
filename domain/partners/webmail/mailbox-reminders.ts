/** Mails to a partner about the mailbox that belong to no single letter: several wait, or unread ones will go. Nothing of their content. */

import type { Language } from '#domain/kernel/language.ts';
import { dayInWords } from '#domain/partners/pdf/date-words.ts';

interface ReminderFacts {
  /** Who wrote the letter, or the first of them. */
  readonly sender: string;
  /** Of the mailbox. */
  readonly link: string;
  /** Then the first of them goes; null: they only wait. */
  readonly endsAtMs: number | null;
}

interface ReminderTexts {
  readonly waitingSubject: string;
  readonly endingSubject: string;
  readonly waiting: (sender: string) => string;
  readonly ending: (sender: string, day: string) => string;
  readonly signIn: string;
}

export function mailboxReminder(
  language: Language,
  { sender, link, endsAtMs }: ReminderFacts,
): { readonly subject: string; readonly text: string } {
  const texts = TEXTS[language];
  const isEnding = endsAtMs !== null;
  const text = isEnding ? texts.ending(sender, dayInWords(endsAtMs, language)) : texts.waiting(sender);
  return {
    subject: isEnding ? texts.endingSubject : texts.waitingSubject,
    text: `${text}\n\n${link}\n\n${texts.signIn}`,
  };
}

const TEXTS: Readonly<Record<Language, ReminderTexts>> = {
  en: {
    waitingSubject: 'New protected messages are waiting for you',
    endingSubject: 'Unread protected messages will be deleted soon',
    waiting: (sender) =>
      `New protected messages are waiting for you, the latest from ${sender}. You can read and answer them in your browser:`,
    ending: (sender, day) =>
      `In your protected mailbox are messages that you have not read yet. A message from ${sender} will be deleted on ${day}. Please read it before that day:`,
    signIn: 'Sign in with your password. If you simply reply to this mail, your answer is not protected.',
  },
  de: {
    waitingSubject: 'Neue geschützte Nachrichten warten auf Sie',
    endingSubject: 'Ungelesene geschützte Nachrichten werden bald gelöscht',
    waiting: (sender) =>
      `Neue geschützte Nachrichten warten auf Sie, die letzte von ${sender}. Sie können sie im Browser lesen und beantworten:`,
    ending: (sender, day) =>
      `In Ihrem geschützten Postfach liegen Nachrichten, die Sie noch nicht gelesen haben. Eine Nachricht von ${sender} wird am ${day} gelöscht. Bitte lesen Sie sie vorher:`,
    signIn:
      'Melden Sie sich mit Ihrem Passwort an. Wenn Sie einfach auf diese Mail antworten, ist Ihre Antwort nicht geschützt.',
  },
  nl: {
    waitingSubject: 'Er wachten nieuwe beveiligde berichten op u',
    endingSubject: 'Ongelezen beveiligde berichten worden binnenkort verwijderd',
    waiting: (sender) =>
      `Er wachten nieuwe beveiligde berichten op u, het laatste van ${sender}. U kunt ze in uw browser lezen en beantwoorden:`,
    ending: (sender, day) =>
      `In uw beveiligde mailbox staan berichten die u nog niet hebt gelezen. Een bericht van ${sender} wordt op ${day} verwijderd. Lees het voor die dag:`,
    signIn:
      'Meld u aan met uw wachtwoord. Als u gewoon op deze mail antwoordt, is uw antwoord niet beveiligd.',
  },
  fr: {
    waitingSubject: 'De nouveaux messages protégés vous attendent',
    endingSubject: 'Des messages protégés non lus seront bientôt supprimés',
    waiting: (sender) =>
      `De nouveaux messages protégés vous attendent, le dernier de ${sender}. Vous pouvez les lire et y répondre dans votre navigateur :`,
    ending: (sender, day) =>
      `Votre boîte aux lettres protégée contient des messages que vous n’avez pas encore lus. Un message de ${sender} sera supprimé le ${day}. Lisez-le avant ce jour :`,
    signIn:
      'Connectez-vous avec votre mot de passe. Si vous répondez simplement à cet e-mail, votre réponse n’est pas protégée.',
  },
};
