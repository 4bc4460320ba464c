/** The daily mail to operators about what is held. */
import type { Language } from '#domain/kernel/language.ts';
import type { HeldKind } from './held-kind.ts';

interface DigestTexts {
  readonly subject: (mails: number) => string;
  readonly kinds: Readonly<Record<HeldKind, string>>;
  readonly more: (mails: number) => string;
  readonly silent: string;
  readonly where: string;
}

export const HELD_DIGEST_TEXTS: Readonly<Record<Language, DigestTexts>> = {
  en: {
    subject: (mails) => `E-mail gateway: held mails (${mails})`,
    kinds: {
      rule: 'A rule holds them:',
      key: 'No key of the recipient is known. They go on by themselves when it is:',
      password: 'The password of their PDF is missing. They go on by themselves when it is there:',
      damaged: 'Their file cannot be read:',
      decision: 'They wait for your decision:',
    },
    more: (mails) => `… and ${mails} more`,
    silent: 'These gateways do not answer, and what they hold is missing here:',
    where: 'What to do: on the admin page, Mails, Held.',
  },
  de: {
    subject: (mails) => `E-Mail-Gateway: zurückgehaltene Mails (${mails})`,
    kinds: {
      rule: 'Eine Regel hält sie zurück:',
      key: 'Kein Schlüssel des Empfängers ist bekannt. Sobald er da ist, gehen sie von selbst weiter:',
      password: 'Das Passwort für ihr PDF fehlt. Sobald es da ist, gehen sie von selbst weiter:',
      damaged: 'Ihre Datei ist nicht lesbar:',
      decision: 'Sie warten auf Ihre Entscheidung:',
    },
    more: (mails) => `… und ${mails} weitere`,
    silent: 'Diese Gateways antworten nicht; was sie zurückhalten, fehlt hier:',
    where: 'Was zu tun ist, steht auf der Verwaltungsseite unter Mails, Zurückgehalten.',
  },
  nl: {
    subject: (mails) => `E-mailgateway: vastgehouden mails (${mails})`,
    kinds: {
      rule: 'Een regel houdt ze vast:',
      key: 'Er is geen sleutel van de ontvanger bekend. Zodra die er is, gaan ze vanzelf verder:',
      password: 'Het wachtwoord van hun pdf ontbreekt. Zodra het er is, gaan ze vanzelf verder:',
      damaged: 'Hun bestand kan niet worden gelezen:',
      decision: 'Ze wachten op uw beslissing:',
    },
    more: (mails) => `… en nog ${mails}`,
    silent: 'Deze gateways antwoorden niet; wat ze vasthouden, ontbreekt hier:',
    where: 'Wat u moet doen, staat op de beheerpagina bij Mails, Vastgehouden.',
  },
  fr: {
    subject: (mails) => `Passerelle e-mail : messages retenus (${mails})`,
    kinds: {
      rule: 'Une règle les retient :',
      key: 'Aucune clé du destinataire n’est connue. Ils repartiront d’eux-mêmes dès qu’elle sera là :',
      password: 'Le mot de passe de leur PDF manque. Ils repartiront d’eux-mêmes dès qu’il sera là :',
      damaged: 'Leur fichier est illisible :',
      decision: 'Ils attendent votre décision :',
    },
    more: (mails) => `… et ${mails} de plus`,
    silent: 'Ces passerelles ne répondent pas ; ce qu’elles retiennent manque ici :',
    where: 'Ce qu’il faut faire se trouve dans la page d’administration.',
  },
};
