/** `man sealgate`, derived from the command declarations. */
import { type Command, GLOBAL_OPTIONS } from '#node/admin/cli/core/command.ts';
import { describeCommand, describeOptions, EXIT_STATUS, formatUsage } from '#node/admin/cli/help.ts';
import { loadAllCommands, TOPICS } from '#node/admin/cli/topics.ts';
import type { Source } from './source.ts';

const COMMANDS = await loadAllCommands();

/** Escapes to ASCII, because `man` decodes a page in the user's locale. */
const escapeRoff = (text: string): string =>
  text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replaceAll('…', '...')
    .replace(/`([^`]+)`/g, '\\fB$1\\fR')
    .replaceAll("'", '\\(aq')
    .replace(
      /[^\n -~]/gu,
      (char) => `\\[u${char.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}]`,
    )
    .replace(/^\./gm, '\\&.');

/** Literals are bold and placeholders are italic. */
const markUpWord = (word: string): string => `\\f${/^[A-Z]/.test(word) ? 'I' : 'B'}${escapeRoff(word)}\\fR`;

/** A line may break after a bar or a comma. */
const markUpPunctuation = (text: string): string => escapeRoff(text).replace(/[|,]/g, '$&\\:');

/** Splitting with a capturing group puts the words at the odd indexes. */
const markUpUsage = (usage: string): string =>
  usage
    .replace(/\s+/g, ' ')
    .split(/([A-Z][A-Z0-9_]*|[a-z-][a-z0-9.-]*)/)
    .map((chunk, index) => (index % 2 === 0 ? markUpPunctuation(chunk) : markUpWord(chunk)))
    .join('');

const formatEntry = ([term, text]: readonly [string, string]): string =>
  `.TP 4\n${markUpUsage(term)}\n${escapeRoff(text)}`;

function formatCommand([name, command]: readonly [string, Command]): string {
  const options = describeOptions(command.options).map(formatEntry);
  return [
    formatEntry([formatUsage(name, command), describeCommand(command)]),
    ...(options.length > 0 ? ['.RS', ...options, '.RE'] : []),
  ].join('\n');
}

export function renderManualPage({
  epochSeconds,
  version,
}: Pick<Source, 'epochSeconds' | 'version'>): string {
  const day = new Date(epochSeconds * 1000).toISOString().slice(0, 10);
  const topics = Map.groupBy(COMMANDS, ([name]) => name.split(' ')[0]!);
  const sections = [...topics.keys()]
    .sort()
    .flatMap((topic) => [
      `.SS ${escapeRoff(`${topic}: ${TOPICS.get(topic)?.summary}`)}`,
      ...topics.get(topic)!.map(formatCommand),
    ]);
  return `.TH SEALGATE 1 ${day} "Sealgate ${version}" "Sealgate manual"
.nh
.ad l
.SH NAME
sealgate \\- email encryption gateway
.SH SYNOPSIS
.B sealgate
.I COMMAND
[\\fIOPTION\\fR]...
.br
.B sealgate
[\\fICOMMAND\\fR]
.B \\-\\-help
.br
.B sealgate \\-\\-version
.SH DESCRIPTION
Sealgate signs and encrypts an organisation's outgoing mail, and decrypts and verifies its incoming mail.
The commands work on this machine's gateway; run them as root.
Start and stop the gateway with
.BR "systemctl start sealgate" " and " "systemctl stop sealgate" .
.SH OPTIONS
${describeOptions(GLOBAL_OPTIONS).map(formatEntry).join('\n')}
.SH COMMANDS
${sections.join('\n')}
.SH EXIT STATUS
${EXIT_STATUS}.
.SH ENVIRONMENT
.TP
.B SEALGATE_CONFIG
the settings file, unless
.B \\-\\-config
is given
.SH FILES
.TP
.I /etc/sealgate/sealgate.yaml
settings of this machine
.TP
.I /var/lib/sealgate
keys, event log and undelivered messages
.SH SEE ALSO
.BR systemctl (1),
.BR journalctl (1),
.I /usr/share/doc/sealgate/README.md
`;
}
