/** The tags in front of a subject that report a message's encryption and signature. */

import { normalizeCommand } from '#domain/formats/mime/subject.ts';
import { LANGUAGES, type Language } from '#domain/kernel/language.ts';
import { isDelegateTag } from './delegate-mark.ts';
import { statusTexts } from './status-texts.ts';

const DECRYPTED_PHRASES = ['encrypted', 'partEncrypted'] as const;
const ENCRYPTION_PHRASES = [...DECRYPTED_PHRASES, 'notOpened', 'partNotOpened'] as const;
/** Catalogue keys. `signedAround`: the signature covers only the ciphertext. `unchecked`: its revocation status is unknown. */
const SIGNATURE_PHRASES = [
  'valid',
  'byGateway',
  'notVerified',
  'notCheckable',
  'unchecked',
  'issuer-unknown',
  'key-not-verified',
  'key-unknown',
  'partSigned',
  'onBehalf',
  'otherSigner',
  'signedAround',
] as const;

export type EncryptionPhrase = (typeof ENCRYPTION_PHRASES)[number];
export type SignaturePhrase = (typeof SIGNATURE_PHRASES)[number];

/** Empty if there is nothing to report. */
export function formatSubjectTag(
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
  en: listTags('en'),
  de: listTags('de'),
  nl: listTags('nl'),
  fr: listTags('fr'),
};

function listTags(
  language: Language,
  encryptionPhrases: readonly (EncryptionPhrase | null)[] = [null, ...ENCRYPTION_PHRASES],
): string[] {
  return encryptionPhrases
    .flatMap((encryption) =>
      [null, ...SIGNATURE_PHRASES].map((signature) => formatSubjectTag(language, encryption, signature)),
    )
    .filter((tag) => tag !== '');
}

const BRACKETED = /\[[^[\]]{1,300}\]/g;

const normalizeTag = (tag: string): string => `[${normalizeCommand(tag.slice(1, -1)).replaceAll('’', "'")}]`;
const isGatewayTag = (tag: string): boolean => STATUS_TAGS.has(tag) || isDelegateTag(tag);

const STATUS_TAGS: ReadonlySet<string> = new Set(Object.values(SUBJECT_TAGS).flat().map(normalizeTag));
const ENCRYPTED_TAGS: ReadonlySet<string> = new Set(
  LANGUAGES.flatMap((language) => listTags(language, DECRYPTED_PHRASES)).map(normalizeTag),
);

/** Whether the subject has the tag of a message that was decrypted or written in a browser, in any language. */
export const hasEncryptedTag = (subject: string): boolean =>
  subject.match(BRACKETED)?.some((tag) => ENCRYPTED_TAGS.has(normalizeTag(tag))) ?? false;

/**
 * Removes the gateway's own tags from a subject, in any language and position, so that replies do not carry them
 * outside. Returns the subject unchanged if it has none.
 */
export function removeGatewayTags(subject: string): string {
  const rest = subject.replace(BRACKETED, (tag) => (isGatewayTag(normalizeTag(tag)) ? '' : tag));
  return rest === subject ? subject : rest.replace(/ {2,}/g, ' ').trim();
}
