/**
 * What a rule book defines beside its rules, for the conditions that use its names: subject commands, lists and days.
 */
import { z } from 'zod';
import { type NamedDays, namedDayProblems, namedDaysSchema } from './date-lists.ts';
import { commandsInForce, commandWarnings } from './key-commands.ts';
import { listProblems, listsSchema, type NamedLists, namedLists } from './named-lists.ts';
import type { RuleSetProblem } from './schema-problems.ts';

const COMMAND_WORDS_MAX = 50; // One for each language of Europe.
const written = z.string().min(1).max(1000);

/** As they stand in a rule book. */
export const definitionSchemas = {
  /** Subject line commands: word in a rule → what the sender writes, without braces. Some are there without it (key-commands.ts). */
  commands: z
    .record(
      z.string().regex(/^[a-z][a-z0-9_]*$/),
      z.union([written, z.array(written).min(1).max(COMMAND_WORDS_MAX)]),
    )
    .default({}),
  /** Addresses or texts that conditions use as `list:NAME`. */
  lists: listsSchema.optional(),
  /** Dates that conditions use by a name, as public holidays. */
  days: namedDaysSchema.optional(),
};

const names = z.strictObject(definitionSchemas);
type WrittenNames = z.infer<typeof names>;

export interface Definitions {
  /** By command: what senders write, by `commandWord`. */
  readonly commands: Readonly<Record<string, readonly string[]>>;
  readonly lists: NamedLists;
  readonly days: NamedDays;
}

export const definitionsOf = ({ commands, lists, days = {} }: WrittenNames): Definitions => ({
  commands: commandsInForce(commands),
  lists: namedLists(lists),
  days,
});

export const definitionProblems = ({ lists = {}, days = {} }: WrittenNames): RuleSetProblem[] => [
  ...listProblems(lists),
  ...namedDayProblems(days),
];

export const nameWarnings = ({ commands }: WrittenNames): RuleSetProblem[] => commandWarnings(commands);
