/**
 * The built-in subject commands: `{send_keys}`, `{send_keys_pgp}` and `{send_keys_smime}`, which attach the sender's keys and
 * certificates, and `{proof}`. A rule set can rename them in its own commands (docs/reference/subject-commands.md).
 */

import { findCommandCandidates, normalizeCommand, wordsInBraces } from '#domain/formats/mime/subject.ts';
import type { SignMethod } from '../facts.ts';
import type { RuleSetProblem } from '../schema-problems.ts';
import { typoTarget } from './subject-commands.ts';

const KEY_COMMANDS: Readonly<Record<string, readonly SignMethod[]>> = {
  send_keys: ['smime', 'openpgp'],
  send_keys_smime: ['smime'],
  send_keys_pgp: ['openpgp'],
};

/** Requests a proof of delivery. The name differs from the word, because an older rule set may have its own command `proof`. */
export const PROOF_COMMAND = 'proof_of_delivery';

/** The words of each built-in command, unless a rule set gives it others. */
export const DEFAULT_WORDS: Readonly<Record<string, readonly string[]>> = {
  ...Object.fromEntries(Object.keys(KEY_COMMANDS).map((name) => [name, [name]])),
  // Not `[proof]`, which is common in subjects about page proofs.
  [PROOF_COMMAND]: ['proof', 'nachweis', 'bewijs', 'preuve'],
};

/** The names by which rules refer to these commands. */
export const BUILT_IN_COMMANDS: readonly string[] = Object.keys(DEFAULT_WORDS);

/** Commands as a rule set defines them: each name maps to the word, or the alternative words, that senders type. */
export type ConfiguredCommands = Readonly<Record<string, string | readonly string[]>>;

/**
 * Maps each command to all the words that trigger it, normalised by `normalizeCommand`. `configured` holds the rule set's
 * commands. A word used for one of them no longer triggers a built-in command.
 */
export function effectiveCommands(configured: ConfiguredCommands): Record<string, readonly string[]> {
  const custom = Object.entries(configured).map(
    ([command, words]) => [command, [words].flat().map(normalizeCommand)] as const,
  );
  const customWords = new Set(custom.flatMap(([, words]) => words));
  const builtIn = Object.entries(DEFAULT_WORDS)
    .map(([command, words]) => [command, words.filter((word) => !customWords.has(word))] as const)
    .filter(([, words]) => words.length > 0);
  return Object.fromEntries([...builtIn, ...custom]);
}

/** Warns about words that cannot be written in braces, and about words that trigger two commands. */
export function commandWarnings(configured: ConfiguredCommands): RuleSetProblem[] {
  const commandByWord = new Map<string, string>();
  return Object.entries(configured).flatMap(([command, words]) =>
    [words].flat().flatMap((rawWord) => {
      const word = normalizeCommand(rawWord);
      const otherCommand = commandByWord.get(word);
      commandByWord.set(word, command);
      const message =
        findWordProblem(rawWord, configured) ??
        (otherCommand === undefined
          ? null
          : `{${word}} also belongs to the command '${otherCommand}', so it triggers both`);
      return message === null ? [] : [{ path: `commands.${command}`, message }];
    }),
  );
}

function findWordProblem(rawWord: string, configured: ConfiguredCommands): string | null {
  const word = normalizeCommand(rawWord);
  const target = typoTarget(word);
  if (target !== null && !Object.hasOwn(effectiveCommands(configured), target))
    return `'${rawWord}' refers to a command that is not defined`;
  if (word.startsWith('#') && !findCommandCandidates(word).includes(word))
    return `'${rawWord}' is not a valid command: write one word after #`;
  if (wordsInBraces(`{${word}}`)[0] !== word)
    return `'${rawWord}' is not a valid command: use at most 60 characters, without braces`;
  return null;
}

/** The kinds of key that the sender's commands ask to attach. */
export function requestedKeyKinds(commands: ReadonlySet<string>): SignMethod[] {
  const kinds = new Set(
    Object.entries(KEY_COMMANDS).flatMap(([name, methods]) => (commands.has(name) ? methods : [])),
  );
  return [...kinds];
}
