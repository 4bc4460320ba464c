/** What the pages of webmail say about letters that went out as PDF. */
import type { Language } from '#domain/kernel/language.ts';

interface PdfLetterTexts {
  readonly title: string;
  readonly lead: string;
  readonly wrong: string;
  readonly open: string;
  /** Above the button that leads to the page for answers. */
  readonly answerHint: string;
}

export const PDF_LETTER_TEXTS: Readonly<Record<Language, PdfLetterTexts>> = {
  en: {
    title: 'Open your message',
    lead: 'Enter the password of the PDF document that brought you here. You can then read the message and open its attachments.',
    wrong:
      'This is not the password of that document. Please check it. An older document has the older password.',
    open: 'Open',
    answerHint: 'To answer, enter the password once more on the next page.',
  },
  de: {
    title: 'Nachricht öffnen',
    lead: 'Geben Sie das Passwort des PDF-Dokuments ein, aus dem Sie kommen. Dann können Sie die Nachricht lesen und ihre Anhänge öffnen.',
    wrong:
      'Das ist nicht das Passwort dieses Dokuments. Bitte prüfen Sie es. Zu einem älteren Dokument gehört das ältere Passwort.',
    open: 'Öffnen',
    answerHint: 'Zum Antworten geben Sie das Passwort auf der nächsten Seite noch einmal ein.',
  },
  nl: {
    title: 'Uw bericht openen',
    lead: 'Voer het wachtwoord in van het pdf-document waar u vandaan komt. Daarna kunt u het bericht lezen en de bijlagen openen.',
    wrong:
      'Dit is niet het wachtwoord van dat document. Controleer het. Bij een ouder document hoort het oudere wachtwoord.',
    open: 'Openen',
    answerHint: 'Om te antwoorden voert u het wachtwoord op de volgende pagina nog een keer in.',
  },
  fr: {
    title: 'Ouvrir votre message',
    lead: 'Saisissez le mot de passe du document PDF d’où vous venez. Vous pourrez ensuite lire le message et ouvrir ses pièces jointes.',
    wrong:
      'Ce n’est pas le mot de passe de ce document. Vérifiez-le. Un document plus ancien a l’ancien mot de passe.',
    open: 'Ouvrir',
    answerHint: 'Pour répondre, saisissez à nouveau le mot de passe sur la page suivante.',
  },
};
