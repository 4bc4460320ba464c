/** The mail that tells a partner of a new one in the mailbox: who wrote, and where it is; nothing of what it says. */
import type { Language } from '#domain/kernel/language.ts';

/** `own`: the partner knows it; `separately`: from a messenger or an operator; else who tells it. */
export type KnownPassword = 'own' | 'separately' | { readonly toldBy: string };

interface AnnouncementTexts {
  readonly subject: (sender: string) => string;
  readonly intro: (sender: string, link: string) => string;
  readonly userName: (address: string) => string;
  readonly toldBy: (sender: string) => string;
  readonly separately: string;
  readonly own: string;
  readonly stranger: string;
  readonly reply: string;
}

export function announcement(
  language: Language,
  facts: {
    readonly sender: string;
    readonly link: string;
    readonly address: string;
    readonly password: KnownPassword;
  },
): { readonly subject: string; readonly text: string } {
  const texts = TEXTS[language];
  const { sender, link, address, password } = facts;
  const intro = texts.intro(sender, link);
  if (password === 'own')
    return { subject: texts.subject(sender), text: `${intro}\n\n${texts.own} ${texts.reply}` };
  const where = password === 'separately' ? texts.separately : texts.toldBy(password.toldBy);
  return {
    subject: texts.subject(sender),
    text: `${intro}\n\n${texts.userName(address)} ${where}\n\n${texts.stranger} ${texts.reply}`,
  };
}

const TEXTS: Readonly<Record<Language, AnnouncementTexts>> = {
  en: {
    subject: (sender) => `${sender} has sent you a protected message`,
    intro: (sender, link) =>
      `${sender} has sent you a protected message. You can read it and answer it in your browser:\n\n${link}`,
    userName: (address) => `Your user name is ${address}.`,
    toldBy: (sender) => `${sender} tells you the password, for example by telephone.`,
    separately: 'You get the password separately.',
    own: 'Sign in with your password.',
    stranger: 'If you do not know the sender, you need not do anything.',
    reply: 'If you simply reply to this mail, your answer is not protected.',
  },
  de: {
    subject: (sender) => `${sender} hat Ihnen eine geschützte Nachricht geschickt`,
    intro: (sender, link) =>
      `${sender} hat Ihnen eine geschützte Nachricht geschickt. Sie können sie im Browser lesen und beantworten:\n\n${link}`,
    userName: (address) => `Ihr Benutzername ist ${address}.`,
    toldBy: (sender) => `Das Passwort sagt Ihnen ${sender}, zum Beispiel am Telefon.`,
    separately: 'Das Passwort bekommen Sie getrennt.',
    own: 'Melden Sie sich mit Ihrem Passwort an.',
    stranger: 'Wenn Sie den Absender nicht kennen, müssen Sie nichts tun.',
    reply: 'Wenn Sie einfach auf diese Mail antworten, ist Ihre Antwort nicht geschützt.',
  },
  nl: {
    subject: (sender) => `${sender} heeft u een beveiligd bericht gestuurd`,
    intro: (sender, link) =>
      `${sender} heeft u een beveiligd bericht gestuurd. U kunt het in uw browser lezen en beantwoorden:\n\n${link}`,
    userName: (address) => `Uw gebruikersnaam is ${address}.`,
    toldBy: (sender) => `${sender} geeft u het wachtwoord door, bijvoorbeeld per telefoon.`,
    separately: 'U krijgt het wachtwoord apart.',
    own: 'Meld u aan met uw wachtwoord.',
    stranger: 'Als u de afzender niet kent, hoeft u niets te doen.',
    reply: 'Als u gewoon op deze mail antwoordt, is uw antwoord niet beveiligd.',
  },
  fr: {
    subject: (sender) => `${sender} vous a envoyé un message protégé`,
    intro: (sender, link) =>
      `${sender} vous a envoyé un message protégé. Vous pouvez le lire et y répondre dans votre navigateur :\n\n${link}`,
    userName: (address) => `Votre nom d’utilisateur est ${address}.`,
    toldBy: (sender) => `${sender} vous donne le mot de passe, par exemple par téléphone.`,
    separately: 'Vous recevez le mot de passe séparément.',
    own: 'Connectez-vous avec votre mot de passe.',
    stranger: 'Si vous ne connaissez pas l’expéditeur, vous n’avez rien à faire.',
    reply: 'Si vous répondez simplement à cet e-mail, votre réponse n’est pas protégée.',
  },
};
