/** `sealgate directories ask`: whether a directory is asked when a mail needs it, and what becomes of the mail while it is silent. */

import { type DirectoryLookup, directoryLookupSchema } from '#domain/users/directories.ts';
import { type Command, type CommandContext, needed, typedNumber, UsageError } from './command.ts';
import { knownSettings } from './named-directory.ts';

const NUMBERS = {
  'answer-minutes': 'answerMinutes',
  'last-known-hours': 'lastKnownHours',
  'wait-minutes': 'waitMinutes',
} as const;

export const directoriesAsk: Command = {
  usage:
    'directories ask NAME yes|no [--partners DOMAIN,ADDRESS|none] [--answer-minutes NUMBER] [--last-known-hours NUMBER] ' +
    '[--wait-minutes NUMBER] [--if-silent hold|strictest] --reason TEXT',
  does: 'whether the directory is asked about people who are not in its list yet, when a mail needs it',
  options: ['partners', ...Object.keys(NUMBERS), 'if-silent', 'reason'],
  async run(context) {
    const { admin, words, print } = context;
    const [name, answer] = words;
    if (!name || (answer !== 'yes' && answer !== 'no'))
      throw new UsageError('the name of a directory and yes or no are needed');
    const before = await knownSettings(context, name);
    const lookup = answer === 'yes' ? lookupOf(context, before.lookup) : null;
    const settings = { ...before, lookup };
    await admin.change('directories.set', { settings, reason: needed(context, 'reason') });
    print({ name, lookup }, [answer === 'yes' ? 'asked when a mail needs it' : 'not asked for mails']);
    return true;
  },
};

/** What is given, over what was set before. */
function lookupOf({ options }: CommandContext, before: DirectoryLookup | null): DirectoryLookup {
  const given: Record<string, unknown> = { ...before };
  for (const [option, name] of Object.entries(NUMBERS))
    if (options[option] !== undefined) given[name] = typedNumber(options[option]);
  const { partners, 'if-silent': otherwise } = options;
  if (typeof partners === 'string')
    given.partners = partners === 'none' ? [] : partners.split(',').map((one) => one.trim());
  if (otherwise !== undefined) given.otherwise = otherwise;
  const read = directoryLookupSchema.safeParse(given);
  if (read.success) return read.data;
  const [issue] = read.error.issues;
  throw new UsageError(`${issue?.path.join('.')}: ${issue?.message}`);
}
