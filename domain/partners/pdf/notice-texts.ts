/** Texts of the notices to senders about PDF mails, in four languages; they name no host, policy or setting. */
import type { Language } from '#domain/kernel/language.ts';
import type { PasswordProblem } from './password-form.ts';

interface NoticeTexts {
  /** Who writes, as a mail program lists it. */
  readonly senderName: string;
  readonly subject: string;
  /** Nothing of it left encrypted. */
  readonly plainSubject: string;
  readonly passwordSubject: string;
  /** The subject of the mail, within the greeting. */
  readonly named: (subject: string) => string;
  readonly greeting: (named: string, date: string) => string;
  readonly pdf: string;
  readonly webmail: string;
  /** Of attachments that went apart from the mail. */
  readonly files: string;
  readonly password: (password: string) => string;
  readonly passwordIs: Readonly<Record<'known' | 'given' | 'messenger' | 'chosen' | 'stated', string>>;
  readonly ends: Readonly<
    Record<'inside' | 'smime' | 'openpgp' | 'clear' | 'returned' | 'held' | 'deleted' | 'waiting', string>
  >;
  /** Behind an end. */
  readonly signed: string;
  readonly registration: (until: string) => string;
  /** Of digits, in groups. */
  readonly readOut: (spoken: string) => string;
  readonly howToTell: string;
  /** Of a PDF, and of a mailbox on the web. */
  readonly worksOn: string;
  readonly worksOnce: string;
  readonly howToEnterDigits: string;
  readonly howToEnter: string;
  readonly renewed: string;
  readonly renewedMailbox: string;
  readonly statedRefused: Readonly<Record<PasswordProblem, string>>;
  readonly closing: string;
}

export const NOTICE_TEXTS: Record<Language, NoticeTexts> = {
  en: {
    senderName: 'Mail encryption',
    subject: 'Your encrypted message',
    plainSubject: 'Your message',
    passwordSubject: 'Password for your encrypted message',
    named: (subject) => `“${subject}” `,
    greeting: (subject, date) =>
      `The mail encryption of your company has processed your message ${subject}of ${date}. This is how each recipient gets it:`,
    pdf: 'As an encrypted PDF file.',
    webmail: 'In a protected mailbox on the web. The recipient gets an e-mail with the link.',
    files: 'The attachments are in a protected mailbox on the web, because they are large.',
    password: (password) => `Password: ${password}`,
    passwordIs: {
      known: 'The password is the same as last time.',
      messenger: 'The recipient gets the password separately, from a delivery service.',
      given: 'The recipient was given the password with an earlier message.',
      chosen: 'The password is the one that the recipient has chosen.',
      stated: 'The password is the one that you wrote in the subject line.',
    },
    ends: {
      inside: 'As usual: this is an address of your own company.',
      smime: 'Encrypted (S/MIME). The recipient reads it in the mail program, without a password.',
      openpgp: 'Encrypted (OpenPGP). The recipient reads it in the mail program, without a password.',
      clear: 'As an ordinary e-mail, without encryption.',
      returned: 'Not sent. Another e-mail tells you why.',
      held: 'Not sent yet. Your IT department has to release it.',
      deleted: 'Not sent.',
      waiting:
        'Not sent yet. It is sent automatically as soon as there is a password. You need not do anything.',
    },
    signed: 'It is signed.',
    registration: (until) =>
      `Not sent yet. The recipient was asked to choose a password first. If that has not happened by ${until}, the message comes back to you.`,
    howToTell: 'Please tell the recipient the password by telephone, never by e-mail.',
    worksOn: 'It also works for your next messages to this recipient.',
    worksOnce: 'At the first sign-in to the mailbox on the web, the recipient chooses another password.',
    readOut: (spoken) => `Read it out like this: ${spoken}`,
    howToEnterDigits: 'The recipient enters the digits without spaces.',
    howToEnter:
      'The recipient must enter it exactly as it is written here: capital and small letters, hyphens and spaces matter.',
    renewed: 'This is a new password. Older messages still open with the old one.',
    renewedMailbox:
      'This is a new password for the mailbox on the web. The old one does not work any more. All messages are still there.',
    statedRefused: {
      'too-short': 'The password in your subject line was not used: it is too short.',
      'too-long': 'The password in your subject line was not used: it is too long.',
      'odd-character':
        'The password in your subject line was not used: one of its characters cannot be typed everywhere.',
      'too-simple': 'The password in your subject line was not used: it is too easy to guess.',
      'names-a-person': 'The password in your subject line was not used: it contains a name.',
    },
    closing: 'A program wrote this e-mail. Please do not answer it.',
  },
  de: {
    senderName: 'E-Mail-Verschlüsselung',
    subject: 'Ihre verschlüsselte Nachricht',
    plainSubject: 'Ihre Nachricht',
    passwordSubject: 'Passwort für Ihre verschlüsselte Nachricht',
    named: (subject) => `„${subject}“ `,
    greeting: (subject, date) =>
      `Die E-Mail-Verschlüsselung Ihrer Firma hat Ihre Nachricht ${subject}vom ${date} bearbeitet. So bekommt sie jeder Empfänger:`,
    pdf: 'Als verschlüsselte PDF-Datei.',
    webmail: 'In einem geschützten Postfach im Web. Der Empfänger bekommt eine E-Mail mit dem Link.',
    files: 'Die Anhänge liegen in einem geschützten Postfach im Web, weil sie groß sind.',
    password: (password) => `Passwort: ${password}`,
    passwordIs: {
      known: 'Das Passwort ist dasselbe wie beim letzten Mal.',
      messenger: 'Der Empfänger bekommt das Passwort getrennt, von einem Zustelldienst.',
      given: 'Der Empfänger hat das Passwort mit einer früheren Nachricht bekommen.',
      chosen: 'Es gilt das Passwort, das der Empfänger gewählt hat.',
      stated: 'Es gilt das Passwort, das Sie in den Betreff geschrieben haben.',
    },
    ends: {
      inside: 'Wie gewohnt: Das ist eine Adresse Ihrer eigenen Firma.',
      smime: 'Verschlüsselt (S/MIME). Der Empfänger liest sie in seinem Mailprogramm, ohne Passwort.',
      openpgp: 'Verschlüsselt (OpenPGP). Der Empfänger liest sie in seinem Mailprogramm, ohne Passwort.',
      clear: 'Als gewöhnliche E-Mail, ohne Verschlüsselung.',
      returned: 'Nicht gesendet. Eine weitere E-Mail sagt Ihnen, warum.',
      held: 'Noch nicht gesendet. Ihre IT-Abteilung muss sie freigeben.',
      deleted: 'Nicht gesendet.',
      waiting:
        'Noch nicht gesendet. Sie wird automatisch gesendet, sobald es ein Passwort gibt. Sie müssen nichts tun.',
    },
    signed: 'Sie ist signiert.',
    registration: (until) =>
      `Noch nicht gesendet. Der Empfänger wurde gebeten, zuerst ein Passwort zu wählen. Ist das bis zum ${until} nicht geschehen, kommt die Nachricht zu Ihnen zurück.`,
    howToTell: 'Bitte sagen Sie dem Empfänger das Passwort am Telefon, nie per E-Mail.',
    worksOn: 'Es gilt auch für Ihre nächsten Nachrichten an diesen Empfänger.',
    worksOnce: 'Bei der ersten Anmeldung am Postfach im Web wählt der Empfänger ein anderes Passwort.',
    readOut: (spoken) => `So lesen Sie es vor: ${spoken}`,
    howToEnterDigits: 'Der Empfänger gibt die Ziffern ohne Leerzeichen ein.',
    howToEnter:
      'Der Empfänger gibt es genau so ein, wie es hier steht: Groß- und Kleinbuchstaben, Bindestriche und Leerzeichen zählen.',
    renewed: 'Das ist ein neues Passwort. Ältere Nachrichten öffnen sich weiter mit dem alten.',
    renewedMailbox:
      'Das ist ein neues Passwort für das Postfach im Web. Das alte gilt nicht mehr. Alle Nachrichten sind noch da.',
    statedRefused: {
      'too-short': 'Das Passwort in Ihrem Betreff wurde nicht benutzt: Es ist zu kurz.',
      'too-long': 'Das Passwort in Ihrem Betreff wurde nicht benutzt: Es ist zu lang.',
      'odd-character':
        'Das Passwort in Ihrem Betreff wurde nicht benutzt: Eines seiner Zeichen lässt sich nicht überall eingeben.',
      'too-simple': 'Das Passwort in Ihrem Betreff wurde nicht benutzt: Es ist zu leicht zu erraten.',
      'names-a-person': 'Das Passwort in Ihrem Betreff wurde nicht benutzt: Es enthält einen Namen.',
    },
    closing: 'Diese E-Mail hat ein Programm geschrieben. Bitte antworten Sie nicht darauf.',
  },
  nl: {
    senderName: 'E-mailversleuteling',
    subject: 'Uw versleutelde bericht',
    plainSubject: 'Uw bericht',
    passwordSubject: 'Wachtwoord voor uw versleutelde bericht',
    named: (subject) => `‘${subject}’ `,
    greeting: (subject, date) =>
      `De e-mailversleuteling van uw bedrijf heeft uw bericht ${subject}van ${date} verwerkt. Zo krijgt elke ontvanger het:`,
    pdf: 'Als versleuteld PDF-bestand.',
    webmail: 'In een beveiligde mailbox op het web. De ontvanger krijgt een e-mail met de link.',
    files: 'De bijlagen staan in een beveiligde mailbox op het web, omdat ze groot zijn.',
    password: (password) => `Wachtwoord: ${password}`,
    passwordIs: {
      known: 'Het wachtwoord is hetzelfde als de vorige keer.',
      messenger: 'De ontvanger krijgt het wachtwoord apart, van een bezorgdienst.',
      given: 'De ontvanger heeft het wachtwoord bij een eerder bericht gekregen.',
      chosen: 'Het wachtwoord is het wachtwoord dat de ontvanger heeft gekozen.',
      stated: 'Het wachtwoord is het wachtwoord dat u in de onderwerpregel hebt geschreven.',
    },
    ends: {
      inside: 'Zoals altijd: dit is een adres van uw eigen bedrijf.',
      smime: 'Versleuteld (S/MIME). De ontvanger leest het in het mailprogramma, zonder wachtwoord.',
      openpgp: 'Versleuteld (OpenPGP). De ontvanger leest het in het mailprogramma, zonder wachtwoord.',
      clear: 'Als gewone e-mail, zonder versleuteling.',
      returned: 'Niet verzonden. Een andere e-mail vertelt u waarom.',
      held: 'Nog niet verzonden. Uw IT-afdeling moet het vrijgeven.',
      deleted: 'Niet verzonden.',
      waiting:
        'Nog niet verzonden. Het wordt automatisch verzonden zodra er een wachtwoord is. U hoeft niets te doen.',
    },
    signed: 'Het is ondertekend.',
    registration: (until) =>
      `Nog niet verzonden. De ontvanger is gevraagd eerst een wachtwoord te kiezen. Is dat op ${until} niet gebeurd, dan komt het bericht bij u terug.`,
    howToTell: 'Geef de ontvanger het wachtwoord telefonisch door, nooit per e-mail.',
    worksOn: 'Het geldt ook voor uw volgende berichten aan deze ontvanger.',
    worksOnce: 'Bij de eerste aanmelding bij de mailbox op het web kiest de ontvanger een ander wachtwoord.',
    readOut: (spoken) => `Lees het zo voor: ${spoken}`,
    howToEnterDigits: 'De ontvanger voert de cijfers zonder spaties in.',
    howToEnter:
      'De ontvanger voert het precies zo in als het hier staat: hoofdletters, kleine letters, streepjes en spaties tellen.',
    renewed: 'Dit is een nieuw wachtwoord. Oudere berichten gaan nog met het oude open.',
    renewedMailbox:
      'Dit is een nieuw wachtwoord voor de mailbox op het web. Het oude werkt niet meer. Alle berichten zijn er nog.',
    statedRefused: {
      'too-short': 'Het wachtwoord in uw onderwerpregel is niet gebruikt: het is te kort.',
      'too-long': 'Het wachtwoord in uw onderwerpregel is niet gebruikt: het is te lang.',
      'odd-character':
        'Het wachtwoord in uw onderwerpregel is niet gebruikt: een van de tekens kan niet overal worden ingevoerd.',
      'too-simple': 'Het wachtwoord in uw onderwerpregel is niet gebruikt: het is te gemakkelijk te raden.',
      'names-a-person': 'Het wachtwoord in uw onderwerpregel is niet gebruikt: het bevat een naam.',
    },
    closing: 'Een programma heeft deze e-mail geschreven. Beantwoord hem niet.',
  },
  fr: {
    senderName: 'Chiffrement des e-mails',
    subject: 'Votre message chiffré',
    plainSubject: 'Votre message',
    passwordSubject: 'Mot de passe de votre message chiffré',
    named: (subject) => `« ${subject} » `,
    greeting: (subject, date) =>
      `Le chiffrement des e-mails de votre entreprise a traité votre message ${subject}du ${date}. Voici comment chaque destinataire le reçoit :`,
    pdf: 'En fichier PDF chiffré.',
    webmail: 'Dans une boîte aux lettres protégée sur le web. Le destinataire reçoit un e-mail avec le lien.',
    files:
      'Les pièces jointes sont dans une boîte aux lettres protégée sur le web, car elles sont volumineuses.',
    password: (password) => `Mot de passe : ${password}`,
    passwordIs: {
      known: 'Le mot de passe est le même que la dernière fois.',
      messenger: 'Le destinataire reçoit le mot de passe séparément, par un service de distribution.',
      given: 'Le destinataire a reçu le mot de passe avec un message précédent.',
      chosen: 'Le mot de passe est celui que le destinataire a choisi.',
      stated: 'Le mot de passe est celui que vous avez écrit dans l’objet.',
    },
    ends: {
      inside: 'Comme d’habitude : c’est une adresse de votre entreprise.',
      smime: 'Chiffré (S/MIME). Le destinataire le lit dans son logiciel de messagerie, sans mot de passe.',
      openpgp:
        'Chiffré (OpenPGP). Le destinataire le lit dans son logiciel de messagerie, sans mot de passe.',
      clear: 'En e-mail ordinaire, sans chiffrement.',
      returned: 'Non envoyé. Un autre e-mail vous dit pourquoi.',
      held: 'Pas encore envoyé. Votre service informatique doit l’autoriser.',
      deleted: 'Non envoyé.',
      waiting:
        'Pas encore envoyé. Il sera envoyé automatiquement dès qu’il y aura un mot de passe. Vous n’avez rien à faire.',
    },
    signed: 'Il est signé.',
    registration: (until) =>
      `Pas encore envoyé. Le destinataire a été invité à choisir d’abord un mot de passe. Si cela n’est pas fait le ${until}, le message vous reviendra.`,
    howToTell: 'Donnez le mot de passe au destinataire par téléphone, jamais par e-mail.',
    worksOn: 'Il vaut aussi pour vos prochains messages à ce destinataire.',
    worksOnce:
      'À la première connexion à la messagerie sur le web, le destinataire choisit un autre mot de passe.',
    readOut: (spoken) => `À dicter ainsi : ${spoken}`,
    howToEnterDigits: 'Le destinataire saisit les chiffres sans espaces.',
    howToEnter:
      'Le destinataire le saisit exactement comme il est écrit ici : majuscules, minuscules, tirets et espaces comptent.',
    renewed: 'Le mot de passe est nouveau. Les messages précédents s’ouvrent toujours avec l’ancien.',
    renewedMailbox:
      'Le mot de passe de la messagerie sur le web est nouveau. L’ancien ne fonctionne plus. Tous les messages sont toujours là.',
    statedRefused: {
      'too-short': 'Le mot de passe de votre objet n’a pas été utilisé : il est trop court.',
      'too-long': 'Le mot de passe de votre objet n’a pas été utilisé : il est trop long.',
      'odd-character':
        'Le mot de passe de votre objet n’a pas été utilisé : un de ses caractères ne peut pas être saisi partout.',
      'too-simple': 'Le mot de passe de votre objet n’a pas été utilisé : il est trop facile à deviner.',
      'names-a-person': 'Le mot de passe de votre objet n’a pas été utilisé : il contient un nom.',
    },
    closing: 'Cet e-mail a été écrit par un programme. Merci de ne pas y répondre.',
  },
};
