/**
 * Mails to a partner about the webmail account itself: asked to choose a password, reminded of it, told of a new one, or
 * that the second step of signing in was removed. They name who wrote, and nothing of what was written.
 */

import type { Language } from '#domain/kernel/language.ts';
import { dayInWords } from '#domain/partners/pdf/date-words.ts';
import type { KnownPassword } from './announcement.ts';

export interface AccountMail {
  readonly subject: string;
  readonly text: string;
}

interface AccountTexts {
  readonly invitation: (sender: string) => string;
  readonly reminder: (sender: string) => string;
  readonly choose: (sender: string, link: string, address: string, until: string) => string;
  readonly newPassword: string;
  readonly anew: (url: string) => string;
  readonly toldBy: (sender: string) => string;
  readonly separately: string;
  readonly secondRemoved: string;
  readonly withoutSecond: string;
  readonly unexpected: (sender: string) => string;
}

/** `link` opens the mailbox until a password is chosen. */
export function invitationMail(
  language: Language,
  facts: {
    readonly sender: string;
    readonly link: string;
    readonly address: string;
    readonly untilMs: number;
    readonly isReminder: boolean;
  },
): AccountMail {
  const texts = TEXTS[language];
  const { sender, link, address, untilMs, isReminder } = facts;
  return {
    subject: (isReminder ? texts.reminder : texts.invitation)(sender),
    text: texts.choose(sender, link, address, dayInWords(untilMs, language)),
  };
}

/** `sender`: whom the partner knows. */
export function newPasswordMail(
  language: Language,
  facts: {
    readonly sender: string;
    readonly url: string;
    readonly password: Exclude<KnownPassword, 'own'>;
    /** The second step was removed, too. */
    readonly withoutSecond: boolean;
  },
): AccountMail {
  const texts = TEXTS[language];
  const { sender, url, password, withoutSecond } = facts;
  const where = password === 'separately' ? texts.separately : texts.toldBy(password.toldBy);
  return {
    subject: texts.newPassword,
    text: [
      texts.anew(url),
      where,
      ...(withoutSecond ? [texts.withoutSecond] : []),
      texts.unexpected(sender),
    ].join('\n\n'),
  };
}

/** `sender`: whom the partner knows. */
export function secondRemovedMail(
  language: Language,
  { sender, url }: { readonly sender: string; readonly url: string },
): AccountMail {
  const { secondRemoved, withoutSecond, unexpected } = TEXTS[language];
  return { subject: secondRemoved, text: `${withoutSecond}\n\n${url}\n\n${unexpected(sender)}` };
}

const TEXTS: Readonly<Record<Language, AccountTexts>> = {
  en: {
    invitation: (sender) => `${sender} wants to send you a protected message`,
    reminder: (sender) => `Reminder: a protected message from ${sender} is waiting for you`,
    choose: (sender, link, address, until) =>
      `${sender} has written a protected message to you. You can read it in your browser as soon as you have chosen a password.\n\n` +
      `Choose your password here:\n${link}\n\nYour user name is ${address}. Please do not pass this mail on: the link is for you alone.\n\n` +
      `After ${until} the message goes back to the sender. If you do not know the sender, you need not do anything.`,
    newPassword: 'New password for your protected mailbox',
    anew: (url) =>
      `There is a new password for your protected mailbox. The old one does not work any more. All your messages are still there:\n\n${url}`,
    toldBy: (sender) => `${sender} tells you the new password, for example by telephone.`,
    separately: 'You get the new password separately.',
    secondRemoved: 'Your protected mailbox: the second step was removed',
    withoutSecond:
      'The second step of signing in to your protected mailbox was removed: the authenticator app, the passkeys and the recovery codes are not asked for any more. You can set up a new one there under “Your account”.',
    unexpected: (sender) => `If you did not expect this, please call ${sender}.`,
  },
  de: {
    invitation: (sender) => `${sender} möchte Ihnen eine geschützte Nachricht senden`,
    reminder: (sender) => `Erinnerung: Eine geschützte Nachricht von ${sender} wartet auf Sie`,
    choose: (sender, link, address, until) =>
      `${sender} hat Ihnen eine geschützte Nachricht geschrieben. Sie können sie im Browser lesen, sobald Sie ein Passwort gewählt haben.\n\n` +
      `Wählen Sie hier Ihr Passwort:\n${link}\n\nIhr Benutzername ist ${address}. Bitte geben Sie diese Mail nicht weiter: Der Link ist nur für Sie.\n\n` +
      `Nach dem ${until} geht die Nachricht an den Absender zurück. Wenn Sie den Absender nicht kennen, müssen Sie nichts tun.`,
    newPassword: 'Neues Passwort für Ihr geschütztes Postfach',
    anew: (url) =>
      `Für Ihr geschütztes Postfach gibt es ein neues Passwort. Das alte gilt nicht mehr. Alle Ihre Nachrichten sind noch da:\n\n${url}`,
    toldBy: (sender) => `Das neue Passwort sagt Ihnen ${sender}, zum Beispiel am Telefon.`,
    separately: 'Das neue Passwort bekommen Sie getrennt.',
    secondRemoved: 'Ihr geschütztes Postfach: Der zweite Schritt wurde entfernt',
    withoutSecond:
      'Der zweite Schritt der Anmeldung an Ihrem geschützten Postfach wurde entfernt: Nach der Authenticator-App, den Passkeys und den Ersatzcodes wird nicht mehr gefragt. Unter „Ihr Konto“ können Sie dort einen neuen einrichten.',
    unexpected: (sender) => `Wenn Sie das nicht erwartet haben, rufen Sie bitte ${sender} an.`,
  },
  nl: {
    invitation: (sender) => `${sender} wil u een beveiligd bericht sturen`,
    reminder: (sender) => `Herinnering: een beveiligd bericht van ${sender} wacht op u`,
    choose: (sender, link, address, until) =>
      `${sender} heeft u een beveiligd bericht geschreven. U kunt het in uw browser lezen zodra u een wachtwoord hebt gekozen.\n\n` +
      `Kies hier uw wachtwoord:\n${link}\n\nUw gebruikersnaam is ${address}. Stuur deze mail niet door: de link is alleen voor u.\n\n` +
      `Na ${until} gaat het bericht terug naar de afzender. Als u de afzender niet kent, hoeft u niets te doen.`,
    newPassword: 'Nieuw wachtwoord voor uw beveiligde mailbox',
    anew: (url) =>
      `Er is een nieuw wachtwoord voor uw beveiligde mailbox. Het oude werkt niet meer. Al uw berichten zijn er nog:\n\n${url}`,
    toldBy: (sender) => `${sender} geeft u het nieuwe wachtwoord door, bijvoorbeeld per telefoon.`,
    separately: 'U krijgt het nieuwe wachtwoord apart.',
    secondRemoved: 'Uw beveiligde mailbox: de tweede stap is verwijderd',
    withoutSecond:
      'De tweede stap van het aanmelden bij uw beveiligde mailbox is verwijderd: er wordt niet meer gevraagd naar de authenticator-app, de passkeys en de herstelcodes. Onder ‘Uw account’ kunt u daar een nieuwe instellen.',
    unexpected: (sender) => `Als u dit niet verwachtte, bel dan ${sender}.`,
  },
  fr: {
    invitation: (sender) => `${sender} souhaite vous envoyer un message protégé`,
    reminder: (sender) => `Rappel : un message protégé de ${sender} vous attend`,
    choose: (sender, link, address, until) =>
      `${sender} vous a écrit un message protégé. Vous pourrez le lire dans votre navigateur dès que vous aurez choisi un mot de passe.\n\n` +
      `Choisissez votre mot de passe ici :\n${link}\n\nVotre nom d’utilisateur est ${address}. Merci de ne pas transférer cet e-mail : le lien n’est que pour vous.\n\n` +
      `Après le ${until}, le message retournera à l’expéditeur. Si vous ne connaissez pas l’expéditeur, vous n’avez rien à faire.`,
    newPassword: 'Nouveau mot de passe pour votre messagerie protégée',
    anew: (url) =>
      `Votre messagerie protégée a un nouveau mot de passe. L’ancien ne fonctionne plus. Tous vos messages sont toujours là :\n\n${url}`,
    toldBy: (sender) => `${sender} vous donne le nouveau mot de passe, par exemple par téléphone.`,
    separately: 'Vous recevez le nouveau mot de passe séparément.',
    secondRemoved: 'Votre messagerie protégée : la deuxième étape a été supprimée',
    withoutSecond:
      'La deuxième étape de connexion à votre messagerie protégée a été supprimée : l’application d’authentification, les clés d’accès et les codes de secours ne sont plus demandés. Vous pouvez en configurer une nouvelle sous « Votre compte ».',
    unexpected: (sender) => `Si vous ne vous y attendiez pas, appelez ${sender}.`,
  },
};
