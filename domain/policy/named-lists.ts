/**
 * Named lists of addresses or texts in a rule set. Any condition that takes patterns can refer to one as `list:NAME`.
 *
 * An address cannot contain a colon in that position, so the syntax does not conflict with any address pattern. A text
 * could be `list:NAME` literally, so in text conditions it refers to a list only if the rule set has a `lists` key.
 */

import { z } from 'zod';
import {
  addressPatternProblems,
  addressPatternProblemsAs,
} from '#domain/formats/patterns/address-pattern.ts';
import { compileParts, compilePatterns, type Matcher } from '#domain/formats/patterns/pattern.ts';
import { isRegExp, regExpProblem, regExpProblems } from '#domain/formats/patterns/regexp-pattern.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { type Reason, reason } from './reasons.ts';
import type { RuleSetProblem } from './schema-problems.ts';

const ENTRIES_MAX = 50_000; // About as many short addresses as fit into a rule set.
const NAME = /^[a-z][a-z0-9_-]{0,59}$/;

export const listsSchema = z.record(
  z.string().regex(NAME, FIELD_MESSAGES.listName),
  z.array(z.string().min(1).max(1000)).min(1).max(ENTRIES_MAX),
);

type WrittenLists = z.infer<typeof listsSchema>;

/** How a condition compares values: as addresses, as whole texts or as substrings. */
export type Comparison = 'address' | 'text' | 'part';

export interface NamedLists {
  readonly written: WrittenLists;
  /** The rule set has a `lists` key, even if it is empty. */
  readonly isDefined: boolean;
  /** Compiled on first use and shared by all rules. */
  matcher(name: string, comparison: Comparison): Matcher;
  /** Warnings about entries that are not valid address patterns, computed once for all rules. */
  addressWarnings(name: string): readonly string[];
}

export function namedLists(written: WrittenLists | undefined): NamedLists {
  const matcherCache = new Map<string, Matcher>();
  const warningCache = new Map<string, readonly string[]>();
  return {
    written: written ?? {},
    isDefined: written !== undefined,
    matcher(name, comparison) {
      const key = `${comparison} ${name}`;
      const cached = matcherCache.get(key) ?? compileEntries(entriesOf(written ?? {}, name), comparison);
      matcherCache.set(key, cached);
      return cached;
    },
    addressWarnings(name) {
      const cached = warningCache.get(name) ?? warningsAbout(name, entriesOf(written ?? {}, name));
      warningCache.set(name, cached);
      return cached;
    },
  };
}

const entriesOf = (written: WrittenLists, name: string): readonly string[] =>
  Object.hasOwn(written, name) ? written[name]! : [];

function compileEntries(entries: readonly string[], comparison: Comparison): Matcher {
  return comparison === 'part' ? compileParts(entries) : compilePatterns(entries, comparison);
}

interface SplitPatterns {
  /** The names of the referenced lists. */
  readonly names: readonly string[];
  /** The patterns written in the condition itself. */
  readonly own: readonly string[];
}

/** One string may contain several addresses mixed with list references. */
const AMONG_ADDRESSES = /(?<![^\s,;])list:([^\s,;]+)/gi;
const WHOLE_TEXT = /^\s*list:(\S+)\s*$/i;

export function splitPatterns(
  written: string | readonly string[],
  comparison: Comparison,
  lists: NamedLists,
): SplitPatterns {
  const names: string[] = [];
  const own = [written]
    .flat()
    .filter((text) => text !== '')
    .flatMap((text) => {
      if (isRegExp(text.trim()) || (comparison !== 'address' && !lists.isDefined)) return [text];
      const rest = text.replace(
        comparison === 'address' ? AMONG_ADDRESSES : WHOLE_TEXT,
        (_, name: string) => {
          names.push(name.toLowerCase());
          return ',';
        },
      );
      return rest === text || /[^\s,;]/.test(rest) ? [rest] : [];
    });
  return { names, own };
}

export const isList = (text: string, lists: NamedLists): boolean =>
  splitPatterns(text, 'text', lists).names.length > 0;

/** Matches a value that is in one of the lists or matches one of the other patterns. */
export function compileOperand(
  written: string | readonly string[],
  comparison: 'address' | 'text',
  lists: NamedLists,
): Matcher {
  const { names, own } = splitPatterns(written, comparison, lists);
  const matchers = names.map((name) => lists.matcher(name, comparison));
  if (own.length > 0) matchers.push(compilePatterns(own, comparison));
  const [only] = matchers;
  if (only !== undefined && matchers.length === 1) return only;
  return (value) => matchers.some((matches) => matches(value));
}

/** Replaces list references with their entries, for callers that do not have the rule set. */
export function expandPatterns(written: string | readonly string[], lists: NamedLists): string[] {
  const { names, own } = splitPatterns(written, 'address', lists);
  return [...own, ...names.flatMap((name) => entriesOf(lists.written, name))];
}

/** Reports unknown lists and invalid regular expressions. */
export function operandProblems(
  written: string | readonly string[],
  comparison: Comparison,
  lists: NamedLists,
): Reason[] {
  const { names, own } = splitPatterns(written, comparison, lists);
  const unknown = names.filter((name) => !Object.hasOwn(lists.written, name));
  return [
    ...unknown.map((name) => reason('problem.unknownList', { name })),
    ...(comparison === 'part' ? [] : regExpProblems(own)),
  ];
}

const WARNINGS_MAX = 5; // Per list, because every condition that uses the list repeats them.

/** Warns about patterns that no address can match, in the condition and in the lists it refers to. */
export function addressWarnings(written: string | readonly string[], lists: NamedLists): Reason[] {
  const { names, own } = splitPatterns(written, 'address', lists);
  const phrase = (pattern: string): Reason => reason('problem.noAddress', { pattern });
  const ownWarnings = own.length > 0 || names.length === 0 ? addressPatternProblemsAs(own, phrase) : [];
  return [...ownWarnings, ...names.flatMap(lists.addressWarnings)];
}

const QUOTED = /^\s*(?:"[^"]+"|'[^']+'|[“„”][^“”]+[“”]|[‘‚’][^‘’]+[‘’]|«[^»]+»|»[^«]+«)\s*$/;

/**
 * Users add quotation marks out of search engine habit, and word processors make them curly, which YAML treats as part
 * of the text.
 */
export function quoteWarnings(written: string, comparison: 'text' | 'part', lists: NamedLists): string[] {
  const { names, own } = splitPatterns(written, comparison, lists);
  return [...own, ...names.flatMap((name) => entriesOf(lists.written, name))]
    .filter((text) => QUOTED.test(text))
    .slice(0, WARNINGS_MAX)
    .map(
      (text) =>
        `${text}: the quotation marks are part of the text to match; remove them if that is not intended`,
    );
}

const warningsAbout = (name: string, entries: readonly string[]): string[] =>
  entries.length === 0
    ? []
    : addressPatternProblems(entries)
        .slice(0, WARNINGS_MAX)
        .map((problem) => `list '${name}': ${problem}`);

export function listProblems(written: WrittenLists): RuleSetProblem[] {
  return Object.entries(written).flatMap(([name, entries]) =>
    entries.flatMap((entry, i) => {
      const message = isRegExp(entry) ? regExpProblem(entry) : nestedProblem(entry);
      return message === null ? [] : [{ path: `lists.${name}.${i}`, message }];
    }),
  );
}

const nestedProblem = (entry: string): string | null =>
  WHOLE_TEXT.test(entry) ? 'lists cannot be nested: name both in the condition' : null;
