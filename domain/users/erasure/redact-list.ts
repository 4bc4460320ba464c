/** Removes one person from a recorded import of a list. The other entries keep everything that rules can test. */
import { isAddress } from '#domain/users/aliases.ts';
import type { PackedEntries, PackedEntry } from '#domain/users/packed-entries.ts';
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
  const retainedEntries = part.entries.filter(({ name }) => subject.redactEntryName(name) === null);
  const uses = classifyTexts(retainedEntries, part.texts, testedAttributes);
  const texts = part.texts.map((text, index) => {
    if (uses.preserved.has(index)) return text;
    if (uses.otherValues.has(index)) return subject.redactAddresses(text);
    return uses.personReferences.has(index) ? subject.redactMentions(text) : '';
  });
  const entries = part.entries.map((entry) => redactEntry(entry, subject));
  const removedNames = part.gone.map((name) => subject.redactEntryName(name) ?? name);
  const isComplete = !part.texts.some(
    (text, index) => uses.preserved.has(index) && subject.isMentionedIn(text),
  );
  return { part: { ...part, texts, entries, gone: removedNames }, isComplete };
}

function redactEntry(entry: PackedEntry, subject: DataSubject): PackedEntry {
  const { also: aliases = [] } = entry;
  const name = subject.redactEntryName(entry.name);
  if (name === null)
    return aliases.length > 0
      ? { ...entry, also: aliases.map((alias) => subject.redactAddresses(alias)) }
      : entry;
  // The account's ID and its other addresses record when an address passed to someone else.
  const keptAliases = aliases.filter(
    (alias) => (isAddress(alias) || alias.startsWith('id:')) && !subject.isMentionedIn(alias),
  );
  return { name, ...(keptAliases.length > 0 && { also: keptAliases }) };
}

/** Indexes into a list's texts. A text with several uses is in several sets. */
interface TextUses {
  /** Names of groups and attributes, and the values that rules test. */
  readonly preserved: ReadonlySet<number>;
  readonly personReferences: ReadonlySet<number>;
  readonly otherValues: ReadonlySet<number>;
}

function classifyTexts(
  entries: readonly PackedEntry[],
  texts: readonly string[],
  testedAttributes: ReadonlySet<string>,
): TextUses {
  const preserved = new Set<number>();
  const personReferences = new Set<number>();
  const otherValues = new Set<number>();
  for (const { attributes = [], groups = [] } of entries) {
    for (const index of groups) preserved.add(index);
    for (let offset = 0; offset < attributes.length; offset += 2) {
      const nameIndex = attributes[offset]!;
      const valueIndex = attributes[offset + 1]!;
      const attributeName = texts[nameIndex]!.toLowerCase();
      preserved.add(nameIndex);
      if (testedAttributes.has(attributeName)) preserved.add(valueIndex);
      else if (PERSON_REFERENCE_ATTRIBUTE.test(attributeName)) personReferences.add(valueIndex);
      else otherValues.add(valueIndex);
    }
  }
  return { preserved, personReferences, otherValues };
}
