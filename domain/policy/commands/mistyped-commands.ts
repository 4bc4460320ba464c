/** Decides whether a word in a subject is a misspelling of a command. Words have the form that `findCommandCandidates` returns. Pure. */

/** How long a command must be before a word that is one or two edits away counts as a typo. */
const LOOSE_LETTERS_MIN = { oneEdit: 4, twoEdits: 6 };
const STRICT_LETTERS_MIN = { oneEdit: 5, twoEdits: 7 };

/** `commandWords` are all the words of one command. */
export function isMisspelling(typed: string, commandWords: readonly string[]): boolean {
  if (typed.includes('=')) return false; // It belongs to a command that takes a value.
  const word = bareWord(typed);
  if (!typed.startsWith('#') && (joinsCommands(word, commandWords) || extendsCommand(word, commandWords)))
    return true;
  return commandWords.some((expected) => {
    if (takesValue(expected)) return false;
    const command = bareWord(expected);
    if (typed.startsWith('#')) return expected.startsWith('#') && isStrictTypo(word, command);
    return typed.startsWith('[') ? isStrictTypo(word, command) : isLooseTypo(word, command);
  });
}

/** Whether lower-case `text` has only keywords and fillers. It may be ordinary prose, so a keyword has at most one wrong letter. */
export function consistsOfKeywords(text: string, keywords: readonly string[]): boolean {
  const isKeyword = (word: string): boolean =>
    extendsCommand(word, keywords) ||
    keywords.some((keyword) => word[0] === keyword[0] && isWithinEditDistance(1, word, bareWord(keyword)));
  const words =
    bareWord(text)
      .replace(ANY_FILLER, '')
      .match(/\p{L}+/gu) ?? [];
  return words.length > 0 && words.every((word) => !ORDINARY_WORDS.has(word) && isKeyword(word));
}

/** As in `[secure/urgent]` and `[secrue encrypt]`. Only a comma separates commands. */
function joinsCommands(text: string, commandWords: readonly string[]): boolean {
  const isCommand = (word: string): boolean =>
    commandWords.some((expected) => !takesValue(expected) && isStrictTypo(word, bareWord(expected)));
  const words = text.replace(ANY_FILLER, '').match(/[^ /;+&|-]+/g) ?? [];
  return words.length > 0 && words.every(isCommand);
}

/** As in `[sendsecure]`, `[SecureMail]` and `[secure - lab results]`. */
function extendsCommand(text: string, commandWords: readonly string[]): boolean {
  const [start = ''] = text.split(/ [-–] /);
  return commandWords.map(bareWord).some((command) => {
    const index = start.indexOf(command);
    if (index === -1 || text === command) return false;
    return [start.slice(0, index), start.slice(index + command.length)].every((rest) =>
      ONE_FILLER_OR_NOTHING.test(rest),
    );
  });
}

const takesValue = (word: string): boolean => /(?::\]|=)$/.test(word);

/** Without its brackets and accents. `verschluesseln` and `verschlüsseln` both become `verschlusseln`. */
const bareWord = (word: string): string =>
  word
    .replace(/^[[{#]|\]$/g, '')
    .normalize('NFD')
    .replace(/\p{M}/gu, '')
    .replace(/(?<=l)ue(?=s)/g, 'u');

/** Braces have no other use in a subject, so anything similar counts. */
function isLooseTypo(word: string, command: string): boolean {
  if (command.length < LOOSE_LETTERS_MIN.oneEdit) return word === command;
  // For example {encryption}, {secure!} and {send secure}.
  if (word.split(' ').some((part) => part.startsWith(command) && !part.includes('_'))) return true;
  return isWithinEditDistance(command.length < LOOSE_LETTERS_MIN.twoEdits ? 1 : 2, word, command);
}

/** Words that senders add to a command, as in `[send secure]`. */
const FILLER_WORDS = [
  'send|please|pls|this|and|e-?mail|mail|message|msg|reply|urgent|important|confidential|private|e?phi|pii|hipaa',
  'bitte|senden|und|nachricht|dringend|wichtig|vertraulich',
  'graag|verzenden|mailen|bericht|spoed|belangrijk|vertrouwelijk',
];
const ANY_FILLER = new RegExp(`\\b(?:${FILLER_WORDS.join('|')})\\b`, 'g');
const ONE_FILLER_OR_NOTHING = new RegExp(`^(?:${FILLER_WORDS.join('|')})?$`);
const SUFFIXES = ['ed', 'ly', 'ion'];
/** Ordinary words that are close to a command of the templates. */
const ORDINARY_WORDS = new Set([
  'eilig',
  'heilig',
  'veiling',
  'sichel',
  'sichern',
  'sichter',
  'sucher',
  'secura',
]);
const NEGATION = /^(?:un|on|de|no)/;

/** Mailing lists and ticket systems also use square brackets and `#`, as in `[SECURITY]`, `[secure-dev]` and `[SECURE-12]`. */
function isStrictTypo(text: string, command: string): boolean {
  if (text === command) return true;
  const word = text
    .replace(ANY_FILLER, (filler) => (command.split(/[ -]/).includes(filler) ? filler : ''))
    .replace(/^[\p{P} ]+|[\p{P} ]+$/gu, '');
  if (command.length < STRICT_LETTERS_MIN.oneEdit) return word === command;
  if (ORDINARY_WORDS.has(word) || /[-_ #]\d|\d\d/.test(word)) return false;
  const edits = command.length < STRICT_LETTERS_MIN.twoEdits || NEGATION.test(word) ? 1 : 2;
  if (isWithinEditDistance(edits, word, command)) return true;
  const sorted = (letters: string): string => [...letters].sort().join('');
  if (word[0] === command[0] && sorted(word) === sorted(command)) return true;
  return SUFFIXES.some((suffix) =>
    isWithinEditDistance(1, word, `${command}${suffix}`.replace(/eed$/, 'ed')),
  );
}

/** Damerau-Levenshtein: an edit inserts, deletes or replaces a letter, or swaps two adjacent ones. */
function isWithinEditDistance(edits: number, a: string, b: string): boolean {
  if (a === b) return true;
  if (edits === 0 || Math.abs(a.length - b.length) > edits) return false;
  if (a[0] === b[0]) return isWithinEditDistance(edits, a.slice(1), b.slice(1));
  const matchesAfter = (skipA: number, skipB: number): boolean =>
    isWithinEditDistance(edits - 1, a.slice(skipA), b.slice(skipB));
  return (
    matchesAfter(1, 0) ||
    matchesAfter(0, 1) ||
    matchesAfter(1, 1) ||
    (a[0] === b[1] && a[1] === b[0] && matchesAfter(2, 2))
  );
}
