/**
 * The command line: `sealgate TOPIC [COMMAND] [OPTIONS]`. Finds the command, and prints help or runs it.
 *
 * Exit codes: 0 success, 1 the command failed or found a problem, 2 usage error. The parser and the API client are loaded only when a
 * command runs.
 */
import { VERSION } from '#node/platform/runtime/version.ts';
import { COMMAND_HINTS, RENAMED_COMMANDS } from './aliases.ts';
import { type Command, UsageError } from './core/command.ts';
import { commandHelp, formatUsage, fullListing, overviewHelp, topicHelp } from './help.ts';
import { defaultCommand, loadTopic, TOPICS } from './topics.ts';

interface ResolvedCommand {
  readonly topic: string;
  /** Empty for an unknown topic. */
  readonly commands: ReadonlyMap<string, Command>;
  /** The current full name. It is not among `commands` if the arguments name no command. */
  readonly name: string;
  readonly argv: readonly string[];
  /** No subcommand was named, so `name` is the topic's default. */
  readonly isImplicit: boolean;
}

export async function resolveCommand(args: readonly string[]): Promise<ResolvedCommand> {
  const [first = '', second = ''] = args;
  const renamed = RENAMED_COMMANDS.get(`${first} ${second}`);
  const currentName = renamed ?? (first.includes(' ') ? '' : (RENAMED_COMMANDS.get(first) ?? first));
  const [topic = ''] = currentName.split(' ');
  const commands = await loadTopic(topic);
  const name = renamed ?? `${topic} ${second}`;
  const resolveExplicit = (name: string) => ({
    topic,
    commands,
    name,
    argv: args.slice(2),
    isImplicit: false,
  });
  if (commands.has(name)) return resolveExplicit(name);
  const fallback = defaultCommand(topic);
  // `list` works in every topic that shows something, but `apply list` and `restore list` name a file.
  if (second === 'list' && !['apply', 'restore'].includes(topic)) {
    const list = TOPICS.get(topic)?.list;
    return resolveExplicit(list ? `${topic} ${list}` : fallback);
  }
  return { topic, commands, name: fallback, argv: args.slice(1), isImplicit: true };
}

async function renderHelp(args: readonly string[]): Promise<string> {
  const { topic, commands, name, isImplicit } = await resolveCommand(
    args.filter((word) => !word.startsWith('-')),
  );
  const command = commands.get(name);
  if (commands.size === 0) return overviewHelp();
  return command && !isImplicit ? commandHelp(name, command) : topicHelp(topic, commands);
}

/** Returns the exit code. */
function printAndSucceed(text: string): number {
  console.log(text);
  return 0;
}

/** Returns the exit code. */
function reportUsageError(...lines: string[]): number {
  console.error(lines.join('\n'));
  return 2;
}

const findHint = (input: string): string | null =>
  COMMAND_HINTS.has(input) ? `\n${COMMAND_HINTS.get(input)}` : null;

export async function runCommandLine(args: readonly string[]): Promise<number> {
  const [first = '--help', ...rest] = args;
  if (first === 'help')
    return printAndSucceed(TOPICS.has(rest[0] ?? '') ? await renderHelp(rest) : await fullListing());
  if ([first, ...rest].some((word) => word === '--help' || word === '-h'))
    return printAndSucceed(await renderHelp(args));
  if (['version', '--version', '-v'].includes(first)) return printAndSucceed(VERSION);
  return dispatch(args);
}

/** Runs the command, or reports a usage error with a suggestion. Returns the exit code. */
async function dispatch(args: readonly string[]): Promise<number> {
  const [first = ''] = args;
  const { topic, commands, name, argv, isImplicit } = await resolveCommand(args);
  const { suggestName } = await import('./parse.ts');
  if (commands.size === 0) {
    const hint = findHint(first) ?? suggestName(first, [...TOPICS.keys(), 'help', 'version']);
    return reportUsageError(`sealgate: unknown command '${first}'${hint}`, 'See: sealgate --help');
  }

  const command = commands.get(name);
  // A word after the topic is either an argument of the default command or a mistyped subcommand.
  const word = isImplicit && commands.size > 1 ? argv[0]?.match(/^[^-].*/s)?.[0] : undefined;
  const subcommands = [...commands.keys()].flatMap((key) => key.split(' ').slice(1));
  const formatHint = (): string =>
    word === undefined ? '' : (findHint(`${topic} ${word}`) ?? suggestName(word, subcommands));
  if (!command || (word !== undefined && !command.args)) {
    const problem = word === undefined ? 'a command is required' : `unknown command '${word}'${formatHint()}`;
    return reportUsageError(`sealgate ${topic}: ${problem}`, `See: sealgate ${topic} --help`);
  }
  try {
    const { runCommand } = await import('./run-command.ts');
    return await runCommand(name, command, argv);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return reportUsageError(
      `${error.message}${formatHint()}`,
      `Usage: sealgate ${formatUsage(name, command)}`,
    );
  }
}
