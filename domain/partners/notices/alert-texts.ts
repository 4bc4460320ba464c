/** Texts of the notice to those whom a rule alerts, in four languages. */
import type { Language } from '#domain/kernel/language.ts';

interface AlertTexts {
  readonly subject: string;
  readonly greeting: string;
  readonly sender: string;
  /** MAIL FROM is empty. */
  readonly noSender: string;
  readonly recipients: string;
  readonly rule: (name: string) => string;
  readonly time: string;
  readonly trace: string;
  readonly closing: string;
  /** Below the last one for now. */
  readonly pause: (count: number, time: string) => string;
}

export const ALERT_TEXTS: Record<Language, AlertTexts> = {
  en: {
    subject: 'Alert: a rule of the mail gateway was used',
    greeting: 'A rule of the mail gateway asks for this notice.',
    sender: 'From:',
    noSender: '(no sender)',
    recipients: 'To:',
    rule: (name) => `rule: ${name}`,
    time: 'Received:',
    trace: 'Trace id, for the page Mails:',
    closing: 'A program wrote this e-mail. It says nothing of what the message contains.',
    pause: (count, time) =>
      `This is alert number ${count} of this kind within an hour. You get no more of them until ${time}. The page Mails lists every mail.`,
  },
  de: {
    subject: 'Hinweis: Eine Regel des Mail-Gateways hat gegriffen',
    greeting: 'Eine Regel des Mail-Gateways verlangt diesen Hinweis.',
    sender: 'Von:',
    noSender: '(kein Absender)',
    recipients: 'An:',
    rule: (name) => `Regel: ${name}`,
    time: 'Empfangen:',
    trace: 'Kennung, für die Seite Mails:',
    closing: 'Diese E-Mail hat ein Programm geschrieben. Sie sagt nichts vom Inhalt der Nachricht.',
    pause: (count, time) =>
      `Das ist der ${count}. Hinweis dieser Art innerhalb einer Stunde. Bis ${time} kommen keine weiteren. Die Seite Mails führt jede Nachricht auf.`,
  },
  nl: {
    subject: 'Melding: een regel van de mailgateway is toegepast',
    greeting: 'Een regel van de mailgateway vraagt om deze melding.',
    sender: 'Van:',
    noSender: '(geen afzender)',
    recipients: 'Aan:',
    rule: (name) => `regel: ${name}`,
    time: 'Ontvangen:',
    trace: 'Kenmerk, voor de pagina Mails:',
    closing: 'Een programma heeft deze e-mail geschreven. Hij zegt niets over de inhoud van het bericht.',
    pause: (count, time) =>
      `Dit is melding nummer ${count} van deze soort binnen een uur. Tot ${time} krijgt u er geen meer. De pagina Mails toont elk bericht.`,
  },
  fr: {
    subject: 'Alerte : une règle de la passerelle de messagerie a été appliquée',
    greeting: 'Une règle de la passerelle de messagerie demande cet avis.',
    sender: 'De :',
    noSender: '(sans expéditeur)',
    recipients: 'À :',
    rule: (name) => `règle : ${name}`,
    time: 'Reçu :',
    trace: 'Identifiant, pour la page Mails :',
    closing: 'Cet e-mail a été écrit par un programme. Il ne dit rien du contenu du message.',
    pause: (count, time) =>
      `C’est l’alerte numéro ${count} de ce type en une heure. Vous n’en recevrez plus avant ${time}. La page Mails montre chaque message.`,
  },
};
