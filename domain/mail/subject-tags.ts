/** The tags in front of a subject that report a message's encryption and signature. */
import type { Language } from '#domain/kernel/language.ts';
import { statusTexts } from './status-texts.ts';

const ENCRYPTION_PHRASES = ['encrypted', 'notOpened', 'partNotOpened'] as const;
const SIGNATURE_PHRASES = [
  'valid',
  'byGateway',
  'notVerified',
  'notCheckable',
  'unchecked',
  'partSigned',
  'onBehalf',
  'signedAround',
] as const;

type EncryptionPhrase = (typeof ENCRYPTION_PHRASES)[number];
export type SignaturePhrase = (typeof SIGNATURE_PHRASES)[number];

/** Empty if there is nothing to report. */
export function subjectTag(
  language: Language,
  encryption: EncryptionPhrase | null,
  signature: SignaturePhrase | null,
): string {
  const t = statusTexts(language);
  const phrases = [encryption, signature].flatMap((phrase) => (phrase ? [t(`subjectTags.${phrase}`)] : []));
  return phrases.length === 0 ? '' : `[${phrases.join(', ')}]`;
}

/** Every possible tag. Anything that resembles one is removed from the subject of incoming mail. */
export const SUBJECT_TAGS: Record<Language, readonly string[]> = {
  en: tagsIn('en'),
  de: tagsIn('de'),
  nl: tagsIn('nl'),
  fr: tagsIn('fr'),
};

function tagsIn(language: Language): string[] {
  return [null, ...ENCRYPTION_PHRASES]
    .flatMap((encryption) =>
      [null, ...SIGNATURE_PHRASES].map((signature) => subjectTag(language, encryption, signature)),
    )
    .filter((tag) => tag !== '');
}
