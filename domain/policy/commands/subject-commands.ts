/**
 * Decides which commands of a rule set the words from a subject stand for. The syntax that marks those words is in
 * domain/formats/mime/subject.ts. Pure.
 */
import type { EncryptionDemand, MailFacts } from '../facts.ts';
import { hasForeignKeyword } from './foreign-keywords.ts';
import { isMisspelling } from './mistyped-commands.ts';
import { FOREIGN_KEYWORD, IN_REPLY, STATUS_TAG_WORDS, TYPED_TAG } from './status-tag-words.ts';

type Commands = Readonly<Record<string, readonly string[]>>;

/** The command with which the templates offer encryption. */
export const SECURE = 'secure';

/** In the words of a command, `~secure` stands for any misspelling of the command `secure`. */
const TYPO_PREFIX = '~';

/** In the words of a command, this stands for `{sms=…}` with any number. */
export const SMS_WORD = 'sms=';

/** The name of the command whose misspellings a word stands for; null for an ordinary word. */
export const typoTarget = (word: string): string | null =>
  word.startsWith(TYPO_PREFIX) ? word.slice(1) : null;

export const isTypoCommand = (words: string | readonly string[]): boolean =>
  [words].flat().some((word) => typoTarget(word) !== null);

/** `words` are the subject's command candidates, if the sender is allowed to use commands. */
export function commandFacts(
  words: readonly string[],
  commands: Commands,
  demand?: EncryptionDemand,
): Pick<MailFacts, 'commands' | 'inferredCommands'> {
  const subjectWords = [...words, ...(words.some((word) => /^sms ?=/.test(word)) ? [SMS_WORD] : [])];
  if (demand?.isCommand) subjectWords.push(...(commands[SECURE] ?? []).slice(0, 1));
  const matchedNames = matchCommands(subjectWords, commands);
  const inferred = [...matchedNames].filter(
    (name) => !commands[name]?.some((word) => subjectWords.includes(word)),
  );
  return { commands: matchedNames, inferredCommands: inferred.length > 0 ? inferred : undefined };
}

function matchCommands(words: readonly string[], commands: Commands): Set<string> {
  if (words.length === 0) return new Set();
  const defined = new Set(Object.values(commands).flat());
  const secureWords = commands[SECURE] ?? [];
  const subject = classifyWords(words, defined, secureWords);
  const isMistyped = (name: string | null): boolean =>
    name !== null && Object.hasOwn(commands, name) && hasOnlyMisspelling(subject, commands[name] ?? []);
  const matched = Object.entries(commands).filter(([, expected]) =>
    expected.some((word) => subject.words.has(word) || isMistyped(typoTarget(word))),
  );
  const matchedNames = new Set(matched.map(([command]) => command));
  // The templates of release 0.2.0 have no rule for misspellings.
  if (!defined.has(`${TYPO_PREFIX}${SECURE}`) && isMistyped(SECURE)) matchedNames.add(SECURE);
  // Not bounced: a reply may have inherited the keyword, or a later rule may offer it with `subjectContains`.
  if (subject.isForeign && secureWords.length > 0 && !isMistyped(SECURE)) matchedNames.add(SECURE);
  return matchedNames;
}

interface ClassifiedWords {
  readonly words: ReadonlySet<string>;
  /** The words that are neither a command nor a status tag. */
  readonly unknown: readonly string[];
  /** The subject has another product's keyword, which the rule set does not define. */
  readonly isForeign: boolean;
  /** The subject has a status tag that the rule set defines as a command. */
  readonly hasTagCommand: boolean;
}

/** `defined` has the words of all commands. */
function classifyWords(
  candidates: readonly string[],
  defined: ReadonlySet<string>,
  secureWords: readonly string[],
): ClassifiedWords {
  const words = new Set(candidates);
  // The markers describe the subject and are not words of it, so they are taken out.
  const isReply = words.delete(IN_REPLY);
  const hasForeignMarker = words.delete(FOREIGN_KEYWORD);
  // A keyword such as `#encrypt` keeps the meaning that the rule set gives it.
  const isForeign =
    hasForeignMarker &&
    ![...defined].some((word) => word.startsWith('#') && words.has(word) && hasForeignKeyword(word));
  const unknown = [...words].filter((word) => !defined.has(word) && !STATUS_TAG_WORDS.has(word));
  // In a reply, a word such as `[Secure Message]` is usually the other side's tag. The reply is encrypted, not bounced.
  if (isReply && unknown.some((word) => word.startsWith('[') && isMisspelling(word, secureWords)))
    words.add(secureWords[0]!);
  const hasTagCommand = candidates.some((word) => defined.has(word) && STATUS_TAG_WORDS.has(word));
  return { words, unknown, isForeign, hasTagCommand };
}

/** Whether the subject has a misspelling of a command's words, and none of the `correct` ones. */
function hasOnlyMisspelling(
  { words, unknown, hasTagCommand }: ClassifiedWords,
  correct: readonly string[],
): boolean {
  if (correct.length === 0 || correct.some((word) => words.has(word))) return false;
  return unknown.some((word) => (word === TYPED_TAG ? !hasTagCommand : isMisspelling(word, correct)));
}
