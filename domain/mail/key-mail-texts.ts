/** The mail that brings a partner the keys of one of our people, where they cannot go along with a mail. */
import type { Language } from '#domain/kernel/language.ts';

interface KeyMailTexts {
  readonly subject: (owner: string) => string;
  readonly text: (owner: string) => string;
}

export const KEY_MAIL_TEXTS: Record<Language, KeyMailTexts> = {
  en: {
    subject: (owner) => `Keys for encrypted mail to ${owner}`,
    text: (owner) =>
      `${owner} would like to exchange encrypted mail with you.\n\n` +
      'The attached files hold the public keys and certificates for it. Import them into your mail program: .p7b for ' +
      'S/MIME, .asc for OpenPGP. Then answer with a signed message, so that messages to you can be encrypted, too.',
  },
  de: {
    subject: (owner) => `Schlüssel für verschlüsselte Nachrichten an ${owner}`,
    text: (owner) =>
      `${owner} möchte mit Ihnen verschlüsselte Nachrichten austauschen.\n\n` +
      'Die angehängten Dateien enthalten die öffentlichen Schlüssel und Zertifikate dafür. Importieren Sie sie in Ihr ' +
      'Mail-Programm: .p7b für S/MIME, .asc für OpenPGP. Antworten Sie dann mit einer signierten Nachricht, damit auch ' +
      'Nachrichten an Sie verschlüsselt werden können.',
  },
  nl: {
    subject: (owner) => `Sleutels voor versleutelde berichten aan ${owner}`,
    text: (owner) =>
      `${owner} wil graag versleutelde berichten met u uitwisselen.\n\n` +
      'De bijgevoegde bestanden bevatten de openbare sleutels en certificaten daarvoor. Importeer ze in uw ' +
      'mailprogramma: .p7b voor S/MIME, .asc voor OpenPGP. Antwoord daarna met een ondertekend bericht, zodat ook ' +
      'berichten aan u kunnen worden versleuteld.',
  },
  fr: {
    subject: (owner) => `Clés pour les messages chiffrés à ${owner}`,
    text: (owner) =>
      `${owner} souhaite échanger des messages chiffrés avec vous.\n\n` +
      'Les fichiers joints contiennent les clés publiques et les certificats nécessaires. Importez-les dans votre ' +
      'logiciel de messagerie : .p7b pour S/MIME, .asc pour OpenPGP. Répondez ensuite par un message signé, afin que ' +
      'les messages qui vous sont adressés puissent aussi être chiffrés.',
  },
};
