/** The mail that tells a partner that a certificate or key was uploaded in her name: who had her password can have done it. */
import type { Language } from '#domain/kernel/language.ts';

interface KeyNoticeTexts {
  readonly subject: string;
  readonly text: (address: string, contact: string) => string;
}

/** `contact`: somebody of the organisation whom she knows. */
export function ownKeyNotice(
  language: Language,
  facts: { readonly address: string; readonly contact: string },
): { readonly subject: string; readonly text: string } {
  const { subject, text } = TEXTS[language];
  return { subject, text: text(facts.address, facts.contact) };
}

const TEXTS: Readonly<Record<Language, KeyNoticeTexts>> = {
  en: {
    subject: 'A certificate or key was added for you',
    text: (address, contact) =>
      `Somebody who was signed in as ${address} has uploaded a certificate or key for encrypted mail. New messages can be encrypted with it from now on.\n\n` +
      `If that was not you, call ${contact} at once. Do not use a telephone number from a mail for it.`,
  },
  de: {
    subject: 'Für Sie wurde ein Zertifikat oder Schlüssel hinterlegt',
    text: (address, contact) =>
      `Jemand, der als ${address} angemeldet war, hat ein Zertifikat oder einen Schlüssel für verschlüsselte Mail hochgeladen. Neue Nachrichten können ab jetzt damit verschlüsselt werden.\n\n` +
      `Wenn Sie das nicht waren, rufen Sie ${contact} sofort an. Nehmen Sie dafür keine Telefonnummer aus einer Mail.`,
  },
  nl: {
    subject: 'Er is een certificaat of sleutel voor u toegevoegd',
    text: (address, contact) =>
      `Iemand die was aangemeld als ${address} heeft een certificaat of sleutel voor versleutelde mail geüpload. Nieuwe berichten kunnen daar vanaf nu mee worden versleuteld.\n\n` +
      `Was u dat niet, bel dan meteen ${contact}. Gebruik daarvoor geen telefoonnummer uit een mail.`,
  },
  fr: {
    subject: 'Un certificat ou une clé a été ajouté pour vous',
    text: (address, contact) =>
      `Une personne connectée en tant que ${address} a envoyé un certificat ou une clé pour le courrier chiffré. Les nouveaux messages peuvent désormais être chiffrés avec.\n\n` +
      `Si ce n’était pas vous, appelez tout de suite ${contact}. N’utilisez pas pour cela un numéro de téléphone trouvé dans un e-mail.`,
  },
};
