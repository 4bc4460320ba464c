/** The named definitions in a rule set that conditions refer to: subject commands, lists and date lists. */
import { z } from 'zod';
import { type NamedDays, namedDayProblems, namedDaysSchema } from './date-lists.ts';
import { effectiveCommands } from './key-commands.ts';
import { listProblems, listsSchema, type NamedLists, namedLists } from './named-lists.ts';
import type { RuleSetProblem } from './schema-problems.ts';

const COMMAND_WORDS_MAX = 50; // Enough for one per European language.
const commandWordSchema = z.string().min(1).max(1000);

export const definitionSchemas = {
  /**
   * Subject commands: maps the name used in rules to what the sender types, without braces. Some are built in
   * (key-commands.ts).
   */
  commands: z
    .record(
      z.string().regex(/^[a-z][a-z0-9_]*$/),
      z.union([commandWordSchema, z.array(commandWordSchema).min(1).max(COMMAND_WORDS_MAX)]),
    )
    .default({}),
  /** Addresses or texts that conditions use as `list:NAME`. */
  lists: listsSchema.optional(),
  /** Named lists of dates, such as public holidays. */
  days: namedDaysSchema.optional(),
};

type WrittenDefinitions = z.infer<z.ZodObject<typeof definitionSchemas>>;

export interface Definitions {
  /** The words that trigger each command, normalised by `commandWord`. */
  readonly commands: Readonly<Record<string, readonly string[]>>;
  readonly lists: NamedLists;
  readonly days: NamedDays;
}

export const definitionsOf = ({ commands, lists, days = {} }: WrittenDefinitions): Definitions => ({
  commands: effectiveCommands(commands),
  lists: namedLists(lists),
  days,
});

export const definitionProblems = ({ lists = {}, days = {} }: WrittenDefinitions): RuleSetProblem[] => [
  ...listProblems(lists),
  ...namedDayProblems(days),
];
