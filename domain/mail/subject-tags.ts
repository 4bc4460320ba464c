/** The words in front of a subject that tell of a mail's protection. */
import type { Language } from '#domain/kernel/language.ts';

/** What a tag in front of the subject is put together from. */
interface TagPhrases {
  readonly encrypted: string;
  readonly notOpened: string;
  readonly partNotOpened: string;
  readonly valid: string;
  readonly byGateway: string;
  readonly notVerified: string;
  readonly notCheckable: string;
  readonly unchecked: string;
  readonly partSigned: string;
  readonly onBehalf: string;
  readonly signedAround: string;
}

const TAG_PHRASES: Record<Language, TagPhrases> = {
  en: {
    encrypted: 'encrypted',
    notOpened: 'could not be decrypted',
    partNotOpened: 'a part could not be decrypted',
    valid: 'signature valid',
    byGateway: "signed by the sender's gateway",
    notVerified: 'signature NOT valid',
    notCheckable: 'signature could NOT be checked',
    unchecked: 'certificate revocation not checked',
    partSigned: 'only partly signed',
    onBehalf: 'signed on behalf of the sender',
    signedAround: 'signed outside the encryption',
  },
  de: {
    encrypted: 'verschlüsselt',
    notOpened: 'nicht entschlüsselt',
    partNotOpened: 'ein Teil nicht entschlüsselt',
    valid: 'Signatur gültig',
    byGateway: 'vom Gateway des Absenders signiert',
    notVerified: 'Signatur NICHT gültig',
    notCheckable: 'Signatur NICHT prüfbar',
    unchecked: 'Sperrstatus des Zertifikats nicht geprüft',
    partSigned: 'nur teilweise signiert',
    onBehalf: 'im Auftrag des Absenders signiert',
    signedAround: 'außerhalb der Verschlüsselung signiert',
  },
  nl: {
    encrypted: 'versleuteld',
    notOpened: 'niet ontsleuteld',
    partNotOpened: 'een deel niet ontsleuteld',
    valid: 'handtekening geldig',
    byGateway: 'ondertekend door de gateway van de afzender',
    notVerified: 'handtekening NIET geldig',
    notCheckable: 'handtekening NIET controleerbaar',
    unchecked: 'intrekking van certificaat niet gecontroleerd',
    partSigned: 'slechts deels ondertekend',
    onBehalf: 'namens de afzender ondertekend',
    signedAround: 'buiten de versleuteling ondertekend',
  },
  fr: {
    encrypted: 'chiffré',
    notOpened: 'non déchiffré',
    partNotOpened: 'une partie non déchiffrée',
    valid: 'signature valide',
    byGateway: 'signé par la passerelle du domaine',
    notVerified: 'signature NON valide',
    notCheckable: 'signature NON vérifiable',
    unchecked: 'révocation du certificat non vérifiée',
    partSigned: 'signé en partie seulement',
    onBehalf: 'signé par délégation',
    signedAround: 'signé hors du chiffrement',
  },
};

type EncryptionPhrase = 'encrypted' | 'notOpened' | 'partNotOpened';
export type SignaturePhrase =
  | 'valid'
  | 'byGateway'
  | 'notVerified'
  | 'notCheckable'
  | 'unchecked'
  | 'partSigned'
  | 'onBehalf'
  | 'signedAround';

/** Empty when there is nothing to say. */
export function subjectTag(
  language: Language,
  encryption: EncryptionPhrase | null,
  signature: SignaturePhrase | null,
): string {
  const phrases = [encryption, signature].flatMap((word) => (word ? [TAG_PHRASES[language][word]] : []));
  return phrases.length === 0 ? '' : `[${phrases.join(', ')}]`;
}

/** Every tag that there is: what looks like one of them in a foreign mail is removed. */
export const SUBJECT_TAGS: Record<Language, readonly string[]> = {
  en: tagsIn('en'),
  de: tagsIn('de'),
  nl: tagsIn('nl'),
  fr: tagsIn('fr'),
};

function tagsIn(language: Language): string[] {
  return ([null, 'encrypted', 'notOpened', 'partNotOpened'] as const)
    .flatMap((encryption) =>
      (
        [
          null,
          'valid',
          'byGateway',
          'notVerified',
          'notCheckable',
          'unchecked',
          'partSigned',
          'onBehalf',
          'signedAround',
        ] as const
      ).map((signature) => subjectTag(language, encryption, signature)),
    )
    .filter((tag) => tag !== '');
}
