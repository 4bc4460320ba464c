/**
 * Named lists of addresses or texts in a rule set. Any condition that takes patterns can refer to one as `list:NAME`.
 *
 * An address cannot contain a colon in that position, so the syntax does not conflict with any address pattern. A text
 * could be `list:NAME` literally, so in text conditions it refers to a list only if the rule set has a `lists` key.
 */

import { z } from 'zod';
import { addressPatternProblems, checkAddressPatterns } from '#domain/formats/patterns/address-pattern.ts';
import { compilePatterns, compileSubstrings, type Matcher } from '#domain/formats/patterns/pattern.ts';
import { isRegExp, regExpProblem, regExpProblems } from '#domain/formats/patterns/regexp-pattern.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { type Reason, reason } from '../reasons.ts';
import type { RuleSetProblem } from '../schema-problems.ts';

const ENTRIES_MAX = 50_000; // About as many short addresses as fit into a rule set.
const NAME = /^[a-z][a-z0-9_-]{0,59}$/;

export const listsSchema = z.record(
  z.string().regex(NAME, FIELD_MESSAGES.listName),
  z.array(z.string().min(1).max(1000)).min(1).max(ENTRIES_MAX),
);

type ListDefinitions = z.infer<typeof listsSchema>;

/** How a condition compares values: as addresses, as whole texts or as substrings. */
export type Comparison = 'address' | 'text' | 'substring';

export interface NamedLists {
  readonly entries: ListDefinitions;
  /** The rule set has a `lists` key, even if it is empty. */
  readonly isDefined: boolean;
  /** Compiled on first use and shared by all rules. */
  matcher(name: string, comparison: Comparison): Matcher;
  /** Warnings about entries that are not valid address patterns, computed once for all rules. */
  addressWarnings(name: string): readonly string[];
}

export function compileNamedLists(definitions: ListDefinitions | undefined): NamedLists {
  const matcherCache = new Map<string, Matcher>();
  const warningCache = new Map<string, readonly string[]>();
  const entries = definitions ?? {};
  return {
    entries,
    isDefined: definitions !== undefined,
    matcher(name, comparison) {
      const key = `${comparison} ${name}`;
      const matcher = matcherCache.get(key) ?? compileEntries(listEntries(entries, name), comparison);
      matcherCache.set(key, matcher);
      return matcher;
    },
    addressWarnings(name) {
      const warnings = warningCache.get(name) ?? listWarnings(name, listEntries(entries, name));
      warningCache.set(name, warnings);
      return warnings;
    },
  };
}

const listEntries = (definitions: ListDefinitions, name: string): readonly string[] =>
  Object.hasOwn(definitions, name) ? definitions[name]! : [];

function compileEntries(entries: readonly string[], comparison: Comparison): Matcher {
  return comparison === 'substring' ? compileSubstrings(entries) : compilePatterns(entries, comparison);
}

interface SplitPatterns {
  /** The names of the referenced lists. */
  readonly names: readonly string[];
  /** The patterns written in the condition itself. */
  readonly inline: readonly string[];
}

/** One string may contain several addresses mixed with list references. */
const LIST_IN_ADDRESSES = /(?<![^\s,;])list:([^\s,;]+)/gi;
const LIST_REFERENCE = /^\s*list:(\S+)\s*$/i;

export function splitPatterns(
  operand: string | readonly string[],
  comparison: Comparison,
  lists: NamedLists,
): SplitPatterns {
  const names: string[] = [];
  const inline: string[] = [];
  const reference = comparison === 'address' ? LIST_IN_ADDRESSES : LIST_REFERENCE;
  const allowsLists = comparison === 'address' || lists.isDefined;
  for (const text of [operand].flat()) {
    if (text === '') continue;
    if (!allowsLists || isRegExp(text.trim())) {
      inline.push(text);
      continue;
    }
    const rest = text.replace(reference, (_, name: string) => {
      names.push(name.toLowerCase());
      return ',';
    });
    // Nothing but separators may be left where the references were.
    if (rest === text || /[^\s,;]/.test(rest)) inline.push(rest);
  }
  return { names, inline };
}

export const isList = (text: string, lists: NamedLists): boolean =>
  splitPatterns(text, 'text', lists).names.length > 0;

/** Matches a value that is in one of the lists or matches one of the other patterns. */
export function compileOperand(
  operand: string | readonly string[],
  comparison: 'address' | 'text',
  lists: NamedLists,
): Matcher {
  const { names, inline } = splitPatterns(operand, comparison, lists);
  const matchers = names.map((name) => lists.matcher(name, comparison));
  if (inline.length > 0) matchers.push(compilePatterns(inline, comparison));
  const [first] = matchers;
  if (first !== undefined && matchers.length === 1) return first;
  return (value) => matchers.some((matches) => matches(value));
}

/** Replaces list references with their entries, for callers that do not have the rule set. */
export function expandPatterns(operand: string | readonly string[], lists: NamedLists): string[] {
  const { names, inline } = splitPatterns(operand, 'address', lists);
  return [...inline, ...names.flatMap((name) => listEntries(lists.entries, name))];
}

/** Reports unknown lists and invalid regular expressions. */
export function operandProblems(
  operand: string | readonly string[],
  comparison: Comparison,
  lists: NamedLists,
): Reason[] {
  const { names, inline } = splitPatterns(operand, comparison, lists);
  const unknown = names.filter((name) => !Object.hasOwn(lists.entries, name));
  return [
    ...unknown.map((name) => reason('problem.unknownList', { name })),
    ...(comparison === 'substring' ? [] : regExpProblems(inline)),
  ];
}

const WARNINGS_MAX = 5; // Per list, because every condition that uses the list repeats them.

/** Warns about patterns that no address can match, in the condition and in the lists it refers to. */
export function addressWarnings(operand: string | readonly string[], lists: NamedLists): Reason[] {
  const { names, inline } = splitPatterns(operand, 'address', lists);
  const describe = (pattern: string): Reason => reason('problem.noAddress', { pattern });
  const inlineWarnings =
    inline.length > 0 || names.length === 0 ? checkAddressPatterns(inline, describe) : [];
  return [...inlineWarnings, ...names.flatMap(lists.addressWarnings)];
}

const QUOTED = /^\s*(?:"[^"]+"|'[^']+'|[“„”][^“”]+[“”]|[‘‚’][^‘’]+[‘’]|«[^»]+»|»[^«]+«)\s*$/;

/**
 * Users add quotation marks out of search engine habit, and word processors make them curly, which YAML treats as part
 * of the text.
 */
export function quoteWarnings(
  operand: string,
  comparison: 'text' | 'substring',
  lists: NamedLists,
): string[] {
  const { names, inline } = splitPatterns(operand, comparison, lists);
  return [...inline, ...names.flatMap((name) => listEntries(lists.entries, name))]
    .filter((text) => QUOTED.test(text))
    .slice(0, WARNINGS_MAX)
    .map(
      (text) =>
        `${text}: the quotation marks are part of the text to match; remove them if that is not intended`,
    );
}

const listWarnings = (name: string, entries: readonly string[]): string[] =>
  entries.length === 0
    ? []
    : addressPatternProblems(entries)
        .slice(0, WARNINGS_MAX)
        .map((problem) => `list '${name}': ${problem}`);

export function listProblems(definitions: ListDefinitions): RuleSetProblem[] {
  return Object.entries(definitions).flatMap(([name, entries]) =>
    entries.flatMap((entry, i) => {
      const message = isRegExp(entry) ? regExpProblem(entry) : nestedProblem(entry);
      return message === null ? [] : [{ path: `lists.${name}.${i}`, message }];
    }),
  );
}

const nestedProblem = (entry: string): string | null =>
  LIST_REFERENCE.test(entry) ? 'lists cannot be nested: name both in the condition' : null;
