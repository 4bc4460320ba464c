/** Removes one person from a recorded import of a list. The other entries keep everything that rules can test. */
import { isAddress } from '#domain/users/aliases.ts';
import type { PackedEntries } from '#domain/users/list-entry.ts';
import type { DataSubject } from './data-subject.ts';

export type ImportedPart = PackedEntries & {
  /** The names of the removed entries. */
  readonly gone: readonly string[];
};

/** Attributes whose value names another person. In any other attribute, an equal name is someone else's or a department's. */
const PERSON_REFERENCE_ATTRIBUTE =
  /manag|supervis|assist|secretar|deputy|owner|vorgesetzt|vertret|leidinggevend/;

/**
 * `testedAttributes` are those that the rules use, in lower case. `isComplete` is false if the person is still named in
 * such an attribute of another entry, or in the name of a group.
 */
export function redactList(
  part: ImportedPart,
  subject: DataSubject,
  testedAttributes: ReadonlySet<string>,
): { readonly part: ImportedPart; readonly isComplete: boolean } {
  const preservedIndexes = new Set<number>();
  const personReferenceIndexes = new Set<number>();
  const otherValueIndexes = new Set<number>();
  const entries = part.entries.map((entry) => {
    const { also = [], attributes = [], groups = [] } = entry;
    const name = subject.redactEntryName(entry.name);
    if (name !== null) {
      // The account's ID and its other addresses record when an address passed to someone else.
      const keptAliases = also.filter(
        (alias) => (isAddress(alias) || alias.startsWith('id:')) && !subject.isMentionedIn(alias),
      );
      return { name, ...(keptAliases.length > 0 && { also: keptAliases }) };
    }
    for (const index of groups) preservedIndexes.add(index);
    for (let offset = 0; offset < attributes.length; offset += 2) {
      const attribute = attributes[offset]!;
      const value = attributes[offset + 1]!;
      const attributeName = part.texts[attribute]!.toLowerCase();
      preservedIndexes.add(attribute);
      if (testedAttributes.has(attributeName)) preservedIndexes.add(value);
      else if (PERSON_REFERENCE_ATTRIBUTE.test(attributeName)) personReferenceIndexes.add(value);
      else otherValueIndexes.add(value);
    }
    return also.length > 0 ? { ...entry, also: also.map((alias) => subject.redactAddresses(alias)) } : entry;
  });
  let isComplete = true;
  const texts = part.texts.map((text, index) => {
    if (preservedIndexes.has(index)) {
      isComplete &&= !subject.isMentionedIn(text);
      return text;
    }
    if (otherValueIndexes.has(index)) return subject.redactAddresses(text);
    return personReferenceIndexes.has(index) ? subject.redactMentions(text) : '';
  });
  const gone = part.gone.map((name) => subject.redactEntryName(name) ?? name);
  return { part: { ...part, texts, entries, gone }, isComplete };
}
