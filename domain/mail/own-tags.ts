/** Removes the tags that the gateway writes for its own users from a subject, so that replies do not carry them outside. Pure. */
import { commandWord } from '#domain/formats/mime/subject.ts';
import { isDeputyMark } from './deputy-mark.ts';
import { SUBJECT_TAGS } from './subject-tags.ts';

const folded = (tag: string): string => `[${commandWord(tag.slice(1, -1)).replaceAll('’', "'")}]`;
const STATUS_TAGS: ReadonlySet<string> = new Set(Object.values(SUBJECT_TAGS).flat().map(folded));
const isOwn = (tag: string): boolean => STATUS_TAGS.has(tag) || isDeputyMark(tag);

/** In any language and position. Returns the subject unchanged if it has none. */
export function withoutOwnTags(subject: string): string {
  const rest = subject.replace(/\[[^[\]]{1,300}\]/g, (tag) => (isOwn(folded(tag)) ? '' : tag));
  return rest === subject ? subject : rest.replace(/ {2,}/g, ' ').trim();
}
