/**
 * Distinguishes the gateway's own subject tags, which replies carry, from the same words typed by a sender. Someone who types
 * `[encrypted]` expects encryption. Pure.
 */
import { normalizeCommand } from '#domain/formats/mime/subject.ts';
import de from '#locales/de/status.json' with { type: 'json' };
import en from '#locales/en/status.json' with { type: 'json' };
import fr from '#locales/fr/status.json' with { type: 'json' };
import nl from '#locales/nl/status.json' with { type: 'json' };
import { hasForeignKeyword } from './foreign-keywords.ts';
import { impliesProtection } from './implied-protection.ts';

const TAGS = [en, de, nl, fr].map(({ subjectTags }) => subjectTags);
const toBracketedWord = (text: string): string => `[${normalizeCommand(text)}]`;
const ENCRYPTED_WORDS = new Set(TAGS.map(({ encrypted }) => toBracketedWord(encrypted)));

/** The words that `findCommandCandidates` finds in the tags. */
export const STATUS_TAG_WORDS: ReadonlySet<string> = new Set(
  TAGS.flatMap((tags) => Object.values(tags).flatMap((phrase) => phrase.split(',').map(toBracketedWord))),
);

/** A marker among a subject's words: the sender typed a tag such as `[encrypted]`. `findCommandCandidates` never returns it. */
export const TYPED_TAG = '{encrypted}';

/** A marker among a subject's words: the message is a reply or forward, so somebody else may have written the subject. */
export const IN_REPLY = '{in reply}';

/**
 * A marker among a subject's words: it has a keyword such as `(secure)`, or a command such as `{expires=7}`. The words are
 * recorded, so the marker contains none of the subject's text.
 */
export const FOREIGN_KEYWORD = '{foreign keyword}';

/** A ticket system may put its own text before the prefix. */
const REPLY_PREFIX = /(?:^|[\s\]])(?:re|fwd?|aw|wg|antw|doorst|tr|réf?|sv|vs)(?:\[\d+\])? ?:/iu;

const BRACED_WORD = /[{｛][^{}｛｝]{1,60}[}｝] ?/gu;
const BRACKETED_TAG = /[[［]([^[\]［］]{1,200})[\]］]/gu;

/** Adds `TYPED_TAG`, `FOREIGN_KEYWORD` and `IN_REPLY` to the `words` of a subject if they apply. */
export function withContextWords(
  words: readonly string[],
  subject: string,
  isReply: boolean,
  passwordCommands: readonly string[] = [],
): readonly string[] {
  // Some forms count only at the start or the end of the subject, where a command such as `{proof}` must not hide them.
  const variants = [...new Set([subject, subject.replace(BRACED_WORD, '').trim()])];
  const all = [...words];
  if (variants.some((variant) => hasTypedTag(words, variant, isReply))) all.push(TYPED_TAG);
  if (variants.some(hasForeignKeyword) || impliesProtection(subject, passwordCommands))
    all.push(FOREIGN_KEYWORD);
  // Any prefix counts, such as `Automatic reply:`, and a mail server or ticket system may have put its own tag first.
  const isInherited = words.length > 0 && /[:：]/.test(subject.slice(0, subject.lastIndexOf('[')));
  return isReply && isInherited ? [...all, IN_REPLY] : all;
}

function hasTypedTag(words: readonly string[], subject: string, isReply: boolean): boolean {
  if (!words.some((word) => ENCRYPTED_WORDS.has(word))) return false;
  return [...subject.matchAll(BRACKETED_TAG)].some(({ 0: tag, 1: text = '', index }) => {
    const items = text.split(',').map(toBracketedWord);
    if (!items.some((item) => ENCRYPTED_WORDS.has(item))) return false;
    // Nobody types `[encrypted, signature valid]`.
    if (items.length > 1) return !items.every((item) => STATUS_TAG_WORDS.has(item));
    // The gateway puts its tag first, and a reply puts its prefix before that.
    const before = subject.slice(0, index).trim();
    const isAppended = index + tag.length === subject.length && !/[:\]]$/.test(before);
    return before === '' || isAppended || !(isReply || REPLY_PREFIX.test(before));
  });
}
