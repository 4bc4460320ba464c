/** Where the link of an invitation leads: one button, behind which the partner chooses a password. */
import type { Language } from '#domain/kernel/language.ts';
import { type Frame, page } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';

interface WelcomeTexts {
  readonly title: string;
  readonly lead: string;
  readonly button: string;
  readonly used: string;
  readonly signIn: string;
}

/** `password`: of the link; it opens the mailbox until another one is chosen. */
export function welcomePage(
  frame: Frame,
  { address, password }: { readonly address: string; readonly password: string },
): string {
  const texts = TEXTS[frame.language];
  return page(
    frame,
    texts.title,
    html`<p>${texts.lead}</p>
<form method="post" action="${frame.root}sign-in" class="stack">
<input type="hidden" name="next" value="inbox">
<input type="hidden" name="address" value="${address}">
<input type="hidden" name="password" value="${password}">
<input type="hidden" name="invited" value="yes">
<button type="submit">${texts.button}</button>
</form>
<p>${texts.used} <a href="${frame.root}">${texts.signIn}</a></p>`,
  );
}

const TEXTS: Readonly<Record<Language, WelcomeTexts>> = {
  en: {
    title: 'Your protected mailbox',
    lead: 'A protected message is waiting for you. Choose a password, and you can read it here.',
    button: 'Choose a password',
    used: 'Have you chosen one already?',
    signIn: 'Sign in',
  },
  de: {
    title: 'Ihr geschütztes Postfach',
    lead: 'Eine geschützte Nachricht wartet auf Sie. Wählen Sie ein Passwort, dann können Sie sie hier lesen.',
    button: 'Passwort wählen',
    used: 'Haben Sie schon eines gewählt?',
    signIn: 'Anmelden',
  },
  nl: {
    title: 'Uw beveiligde mailbox',
    lead: 'Er wacht een beveiligd bericht op u. Kies een wachtwoord, dan kunt u het hier lezen.',
    button: 'Wachtwoord kiezen',
    used: 'Hebt u er al een gekozen?',
    signIn: 'Aanmelden',
  },
  fr: {
    title: 'Votre messagerie protégée',
    lead: 'Un message protégé vous attend. Choisissez un mot de passe, et vous pourrez le lire ici.',
    button: 'Choisir un mot de passe',
    used: 'En avez-vous déjà choisi un ?',
    signIn: 'Se connecter',
  },
};
