/**
 * The command line tool: `sealgate <word> …`, the words of the admin pages.
 *
 * Exit codes: 0 done, 1 refused or something is wrong, 2 wrong use. `--json` prints the answer for programs.
 */

import { parseArgs } from 'node:util';
import { type Moment, momentText } from '#node/admin/audit/moment.ts';
import { layoutOf } from '#node/platform/config/layout.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { readPasswordFile, TextFileError } from '#node/platform/config/read-text-file.ts';
import { VERSION } from '#node/platform/runtime/version.ts';
import { adminClient, CommandFailed, type OperatorPassword } from './admin-client.ts';
import { type Command, printable, UsageError } from './command.ts';
import { COMMANDS } from './commands.ts';
import { fileErrorText } from './file-error.ts';
import { COMMON_HELP, COMMON_OPTIONS, COMMON_SWITCHES, OTHER_COMMANDS } from './help.ts';
import { COMMANDS_AT, momentOf, reachMoment } from './past-moment.ts';

const HELP = [
  ...[...OTHER_COMMANDS, ...new Set(Object.values(COMMANDS))].map(
    (c) => `sealgate ${c.usage}\n    ${c.does}`,
  ),
  'sealgate --version',
  '',
  'With every command:',
  ...COMMON_HELP.map(({ usage, does }) => `  ${usage}\n    ${does}`),
];

/** What begins with the words that were typed: `sealgate webmail --help`. All of it when nothing does. */
function helpFor(words: readonly string[]): readonly string[] {
  const typed = words.filter((word) => !word.startsWith('-'));
  for (const length of [2, 1]) {
    if (typed.length < length) continue;
    const beginning = ['sealgate', ...typed.slice(0, length)].join(' ');
    const found = HELP.filter(
      (entry) => /^[ \n]/.test(entry.slice(beginning.length) || ' ') && entry.startsWith(beginning),
    );
    if (found.length > 0) return found;
  }
  return HELP;
}

export async function commandLine(words: readonly string[]): Promise<number> {
  if (words.includes('--help') || words.includes('-h')) {
    console.log(helpFor(words).join('\n'));
    return 0;
  }
  const pair = words.slice(0, 2).join(' ');
  const name = Object.hasOwn(COMMANDS, pair) ? pair : (words[0] ?? 'help');
  const command = Object.hasOwn(COMMANDS, name) ? COMMANDS[name] : undefined;
  if (!command) {
    if (name === 'help') {
      console.log(HELP.join('\n'));
      return 0;
    }
    if (['version', '--version', '-v'].includes(name)) {
      console.log(VERSION);
      return 0;
    }
    const isTopic = Object.keys(COMMANDS).some((known) => known.startsWith(`${name} `));
    console.error(
      isTopic
        ? `sealgate ${pair}: there is no such command. See: sealgate ${name} --help`
        : `sealgate ${name}: there is no such command. See: sealgate help`,
    );
    return 2;
  }
  try {
    return (await perform(command, name, words.slice(name.split(' ').length))) ? 0 : 1;
  } catch (error) {
    if (error instanceof UsageError || isParseError(error)) {
      const [problem] = (error as Error).message.split('. To specify a positional'); // Of parseArgs.
      console.error(`${problem}\nsealgate ${command.usage}`);
      return 2;
    }
    const problem =
      error instanceof CommandFailed || error instanceof TextFileError ? error.message : fileErrorText(error);
    if (problem === null) throw error;
    console.error(problem);
    return 1;
  }
}

async function perform(command: Command, name: string, args: readonly string[]): Promise<boolean> {
  const strings = [...COMMON_OPTIONS, ...(command.options ?? [])];
  const switches = [...COMMON_SWITCHES, ...(command.switches ?? [])];
  const { values: given, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: Object.fromEntries([
      ...strings.map((s) => [s, { type: 'string' as const }]),
      ...switches.map((s) => [s, { type: 'boolean' as const }]),
    ]),
  });
  const surplus = positionals[wordsOf(command, name)];
  if (surplus !== undefined) throw new UsageError(`${surplus}: not understood`);
  const values = given as Record<string, string | boolean | undefined>;
  const settings = loadSettings(values.config as string | undefined, values.data as string | undefined);
  const layout = layoutOf(settings.data);
  const moment = pastMomentOf(command, name, values.at);
  const admin = adminClient(layout, operatorOf(values), moment && momentText(moment));
  const past = moment && (await reachMoment(admin, moment));
  return command.run({
    layout,
    settings,
    admin,
    ...(past && { pastMs: past.atMs }),
    words: positionals,
    options: values,
    print: (value, lines) =>
      console.log(
        values.json
          ? JSON.stringify(value, null, 2)
          : lines
              .flatMap((line) => line.split('\n'))
              .map(printable)
              .join('\n'),
      ),
  });
}

/** Some commands have an `--at` of their own, with another meaning. */
function pastMomentOf({ options = [] }: Command, name: string, at: unknown): Moment {
  if (typeof at !== 'string' || options.includes('at')) return null;
  if (!COMMANDS_AT.has(name))
    throw new UsageError('--at: this command changes something, or shows what is not in the log');
  return momentOf(at);
}

function operatorOf(options: Record<string, string | boolean | undefined>): OperatorPassword | null {
  const { operator, 'operator-password-file': file, 'operator-code': code } = options;
  if (operator === undefined && file === undefined && code === undefined) return null;
  if (typeof operator !== 'string' || typeof file !== 'string')
    throw new UsageError('--operator and --operator-password-file belong together');
  return { name: operator, password: readPasswordFile(file), code: code?.toString() };
}

/** How many words it takes: those of its usage between its name and its options; any number with dots. */
function wordsOf({ usage }: Command, name: string): number {
  if (/ [A-Z]+…/.test(usage)) return Number.POSITIVE_INFINITY;
  const words = (usage.split(/ \[?--/)[0] ?? '').split(' ');
  return Math.max(0, words.length - name.split(' ').length);
}

function isParseError(error: unknown): boolean {
  return String((error as { code?: unknown }).code).startsWith('ERR_PARSE_ARGS');
}
