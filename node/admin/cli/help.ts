/** Help texts, derived from the declarations of topics and commands. */
import { FORMER_OPTIONS, RENAMED_COMMANDS } from './aliases.ts';
import { type Command, GLOBAL_OPTIONS, optionName, type Parameter } from './core/command.ts';
import { flatten, type Lines } from './core/output.ts';
import { defaultCommand, loadAllCommands, TOPIC_GROUPS, TOPICS } from './topics.ts';

const WIDTH = 100;
const TERM_WIDTH_MAX = 32; // A longer term gets a line of its own.
export const EXIT_STATUS = '0 on success, 1 if the command failed or found a problem, 2 on a usage error';

const joinLines = (...lines: Lines[]): string => flatten(lines).join('\n');

const withValue = (name: string, { type }: Parameter): string =>
  type ? `${name} ${type.placeholder}` : name;

function formatOption(key: string, parameter: Parameter, formerName: string | undefined): string {
  const spellings = flatten([
    parameter.short && `-${parameter.short}`,
    formerName && `--${formerName}`,
    `--${optionName(key)}`,
  ]);
  return spellings.map((spelling) => withValue(spelling, parameter)).join(' | ');
}

/** `formerOptions` adds the former spellings as alternatives. */
export function formatUsage(
  name: string,
  { args = {}, options = {}, requiresOneOf = [] }: Command,
  formerOptions: Readonly<Record<string, string>> = {},
): string {
  const terms = [
    ...Object.entries(args).map(([key, parameter]) => ({
      key,
      parameter,
      term: `${parameter.type?.placeholder}${parameter.isVariadic ? '…' : ''}`,
    })),
    ...Object.entries(options).map(([key, parameter]) => ({
      key,
      parameter,
      term: formatOption(key, parameter, formerOptions[optionName(key)]),
    })),
  ];
  const alternatives = terms.filter(({ key }) => requiresOneOf.includes(key));
  const words = terms.flatMap(({ key, parameter, term }) => {
    if (key === alternatives[0]?.key)
      return `(${alternatives.map((alternative) => alternative.term).join(' | ')})`;
    if (requiresOneOf.includes(key)) return [];
    return parameter.isRequired ? term : `[${term}]`;
  });
  return [name, ...words].join(' ');
}

/** Each option as it is typed, with its description. */
export const describeOptions = (options: Readonly<Record<string, Parameter>> = {}): [string, string][] =>
  Object.entries(options).map(([key, option]) => [
    withValue(`${option.short ? `-${option.short}, ` : ''}--${optionName(key)}`, option),
    option.description,
  ]);

export const describeCommand = ({ summary, details, supportsAt }: Command): string =>
  flatten([`${summary}.`, details, supportsAt && 'Supports --at.']).join(' ');

/** Breaks at spaces, but not between an option and its value. */
function wrap(text: string, margin = 0): string {
  const lines = [''];
  for (const word of text.split(/(?<![[(]--[a-z-]+) /)) {
    const line = lines.pop() ?? '';
    if (line !== '' && margin + line.length + word.length >= WIDTH) lines.push(line, word);
    else lines.push(line === '' ? word : `${line} ${word}`);
  }
  return lines.join(`\n${' '.repeat(margin)}`);
}

function formatSection(title: string, rows: readonly (readonly [string, string])[]): Lines {
  const width = Math.max(
    0,
    ...rows.map(([term]) => term.length).filter((length) => length <= TERM_WIDTH_MAX),
  );
  const lines = rows.map(([term, text]) => {
    const left = term.length > width ? `${term}\n  ${' '.repeat(width)}` : term.padEnd(width);
    const margin = width + 4; // Two spaces before the term, and two after it.
    return `  ${left}  ${wrap(text, margin)}`;
  });
  return rows.length > 0 && ['', `${title}:`, lines];
}

/** `sealgate --help`: every topic on one screen. */
export function overviewHelp(): string {
  const nameWidth = Math.max(...[...TOPICS.keys()].map((name) => name.length));
  const groups = Object.entries(TOPIC_GROUPS).map(([title, topics]) => {
    const cells = Object.entries(topics).map(([name, { summary }]) =>
      `  ${name.padEnd(nameWidth)} ${summary}`.padEnd(WIDTH / 2),
    );
    return [`${title}:`, cells.map((cell, i) => i % 2 === 0 && `${cell}${cells[i + 1] ?? ''}`.trimEnd())];
  });
  return joinLines(
    'Usage: sealgate TOPIC [COMMAND] [OPTIONS]',
    groups,
    'Run "sealgate TOPIC --help" for the commands of a topic, or "sealgate help" to list them all.',
    'Common options: --config FILE, --data DIR, --json. "sealgate --version" prints the version.',
  );
}

const formatExample = (topic: string): Lines => ['', 'Example:', `  sealgate ${TOPICS.get(topic)?.example}`];

export function commandHelp(name: string, command: Command): string {
  const [topic = ''] = name.split(' ');
  return joinLines(
    `Usage: ${wrap(`sealgate ${formatUsage(name, command)}`, 'Usage: '.length)}`,
    '',
    wrap(describeCommand(command)),
    formatSection('Options', describeOptions(command.options)),
    command.run && formatSection('Global options', describeOptions(globalOptions(command))),
    `${TOPICS.get(topic)?.example} `.startsWith(`${name} `) && formatExample(topic),
  );
}

/** The global options that apply to a command, except those that it declares itself. */
const globalOptions = ({ options = {}, supportsAt }: Command): Record<string, Parameter> =>
  Object.fromEntries(
    Object.entries(GLOBAL_OPTIONS).filter(([key]) => !(key in options) && (key !== 'at' || supportsAt)),
  );

export function topicHelp(topic: string, commands: ReadonlyMap<string, Command>): string {
  const name = defaultCommand(topic);
  const fallback = commands.get(name);
  if (fallback && commands.size === 1) return commandHelp(name, fallback);
  const rows = [...commands].map(([key, { args, summary }]): [string, string] => [
    formatUsage(key.slice(topic.length + 1) || '(none)', { summary, args }),
    key === name && key !== topic ? `${summary} (default)` : summary,
  ]);
  return joinLines(
    `Usage: sealgate ${topic} ${fallback ? '[COMMAND]' : 'COMMAND'} [OPTIONS]`,
    '',
    TOPICS.get(topic)?.summary,
    formatSection('Commands', rows),
    formatSection(`Options of "sealgate ${name}"`, describeOptions(fallback?.options)),
    formatExample(topic),
    '',
    `Run "sealgate ${topic} COMMAND --help" for the options of a command.`,
  );
}

/** `sealgate help`: every command under every name that it has. Scripts parse this format, so keep it stable. */
export async function fullListing(): Promise<string> {
  const commands = await loadAllCommands();
  const formatEntry = (name: string, current: string, text: string): Lines => [
    `sealgate ${formatUsage(name, commands.get(current) as Command, FORMER_OPTIONS[current])}`,
    `    ${text}`,
  ];
  return joinLines(
    [...commands].map(([name, command]) => {
      const [topic = ''] = name.split(' ');
      return [
        formatEntry(name, name, describeCommand(command)),
        name !== topic &&
          name === defaultCommand(topic) &&
          formatEntry(topic, name, `Short for: sealgate ${name}`),
      ];
    }),
    [...RENAMED_COMMANDS].map(([former, name]) =>
      formatEntry(former, name, `Former name of: sealgate ${name}`),
    ),
    'sealgate --version',
    '',
    'With every command:',
    describeOptions(GLOBAL_OPTIONS).map(([term, text]) => `  ${term}\n    ${text}`),
  );
}
