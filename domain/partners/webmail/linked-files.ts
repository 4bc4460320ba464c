/** What stands in a mail in place of files that travel by webmail: what they are, where they are, until when. */

import type { Language } from '#domain/kernel/language.ts';
import { isolated } from '#domain/kernel/text/direction.ts';
import { dayInWords, sizeInWords } from '#domain/partners/pdf/date-words.ts';

interface LinkedFiles {
  readonly files: readonly { readonly name: string; readonly sizeBytes: number }[];
  readonly link: string;
  readonly untilMs: number;
  /** The partner's user name. */
  readonly address: string;
  /** Who tells the password; null: the partner has chosen one. */
  readonly sender: string | null;
}

interface Texts {
  readonly unnamed: string;
  readonly more: (count: number) => string;
  readonly intro: (until: string) => string;
  readonly first: (address: string, sender: string) => string;
  readonly further: string;
}

/** A mail of hundreds of pictures still begins with its text. */
const NAMED_MAX = 10;

/** The link stands in a line of its own. */
export function linkedFilesWord(
  language: Language,
  { files, link, untilMs, address, sender }: LinkedFiles,
): string {
  const texts = TEXTS[language];
  const named = files
    .slice(0, NAMED_MAX)
    .map(
      ({ name, sizeBytes }) => `• ${isolated(name || texts.unnamed)} (${sizeInWords(sizeBytes, language)})`,
    );
  const left = files.length - named.length;
  return [
    texts.intro(dayInWords(untilMs, language)),
    link,
    ...named,
    ...(left > 0 ? [`• ${texts.more(left)}`] : []),
    sender === null ? texts.further : texts.first(address, sender),
  ].join('\n');
}

const TEXTS: Readonly<Record<Language, Texts>> = {
  en: {
    unnamed: 'a file without a name',
    more: (count) => (count === 1 ? 'and one more file' : `and ${count} more files`),
    intro: (until) =>
      `The attachments of this message are too large for an e-mail. You can open them in your browser until ${until}:`,
    first: (address, sender) =>
      `Your user name is ${address}. ${sender} tells you the password, for example by telephone.`,
    further: 'Sign in with your password.',
  },
  de: {
    unnamed: 'eine Datei ohne Namen',
    more: (count) => (count === 1 ? 'und eine weitere Datei' : `und ${count} weitere Dateien`),
    intro: (until) =>
      `Die Anhänge dieser Nachricht sind zu groß für eine E-Mail. Sie können sie bis ${until} im Browser öffnen:`,
    first: (address, sender) =>
      `Ihr Benutzername ist ${address}. Das Passwort sagt Ihnen ${sender}, zum Beispiel am Telefon.`,
    further: 'Melden Sie sich mit Ihrem Passwort an.',
  },
  nl: {
    unnamed: 'een bestand zonder naam',
    more: (count) => (count === 1 ? 'en nog een bestand' : `en nog ${count} bestanden`),
    intro: (until) =>
      `De bijlagen van dit bericht zijn te groot voor een e-mail. U kunt ze tot ${until} in uw browser openen:`,
    first: (address, sender) =>
      `Uw gebruikersnaam is ${address}. ${sender} geeft u het wachtwoord door, bijvoorbeeld per telefoon.`,
    further: 'Meld u aan met uw wachtwoord.',
  },
  fr: {
    unnamed: 'un fichier sans nom',
    more: (count) => (count === 1 ? 'et un autre fichier' : `et ${count} autres fichiers`),
    intro: (until) =>
      `Les pièces jointes de ce message sont trop volumineuses pour un e-mail. Vous pouvez les ouvrir dans votre navigateur jusqu’au ${until} :`,
    first: (address, sender) =>
      `Votre nom d’utilisateur est ${address}. ${sender} vous donne le mot de passe, par exemple par téléphone.`,
    further: 'Connectez-vous avec votre mot de passe.',
  },
};
