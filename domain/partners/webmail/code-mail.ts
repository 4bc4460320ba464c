/** The mail with the code that a partner enters behind the password of the webmail. */
import type { Language } from '#domain/kernel/language.ts';

interface CodeTexts {
  readonly subject: string;
  readonly text: (code: string, minutes: number) => string;
}

export const WEBMAIL_CODE_TEXTS: Readonly<Record<Language, CodeTexts>> = {
  en: {
    subject: 'Your code',
    text: (code, minutes) =>
      `Enter this code on the page where you have just signed in:\n\n    ${code}\n\n` +
      `It works once, within ${minutes} minutes. If you have not just signed in, somebody else knows your password: sign in and change it.`,
  },
  de: {
    subject: 'Ihr Code',
    text: (code, minutes) =>
      `Geben Sie diesen Code auf der Seite ein, auf der Sie sich gerade anmelden:\n\n    ${code}\n\n` +
      `Er gilt ${minutes} Minuten und nur einmal. Wenn Sie sich gerade nicht anmelden, kennt jemand anderes Ihr Passwort: Melden Sie sich an und ändern Sie es.`,
  },
  nl: {
    subject: 'Uw code',
    text: (code, minutes) =>
      `Vul deze code in op de pagina waar u zich net aanmeldt:\n\n    ${code}\n\n` +
      `Hij is ${minutes} minuten geldig en werkt maar één keer. Meldt u zich nu niet aan, dan kent iemand anders uw wachtwoord: meld u aan en wijzig het.`,
  },
  fr: {
    subject: 'Votre code',
    text: (code, minutes) =>
      `Saisissez ce code sur la page où vous êtes en train de vous connecter :\n\n    ${code}\n\n` +
      `Il est valable ${minutes} minutes et une seule fois. Si vous n’êtes pas en train de vous connecter, quelqu’un d’autre connaît votre mot de passe : connectez-vous et changez-le.`,
  },
};
