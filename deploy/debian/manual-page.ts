/** `man sealgate`, made of the table of commands. */
import { COMMANDS } from '#node/admin/cli/commands.ts';
import { COMMON_HELP, OTHER_COMMANDS } from '#node/admin/cli/help.ts';
import type { Source } from './source.ts';

/** In ASCII: `man` reads a page by the locale of its reader. */
const escaped = (text: string): string =>
  text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replaceAll('…', '...')
    .replace(/`([^`]+)`/g, '\\fB$1\\fR')
    .replaceAll("'", '\\(aq')
    .replace(
      /[^\n -~]/gu,
      (sign) => `\\[u${sign.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}]`,
    )
    .replace(/^\./gm, '\\&.');

/** What is typed as it stands is bold, what stands for something is italic. A line may break after a bar. */
const usageOf = (usage: string): string =>
  usage
    .replace(/\s+/g, ' ')
    .split(/([A-Z][A-Z0-9_]*|[a-z-][a-z0-9.-]*)/)
    .map((chunk, index) =>
      index % 2 === 0
        ? escaped(chunk).replace(/[|,]/g, '$&\\:')
        : `\\f${/^[A-Z]/.test(chunk) ? 'I' : 'B'}${escaped(chunk)}\\fR`,
    )
    .join('');

const entryOf = ({ usage, does }: { usage: string; does: string }): string =>
  `.TP 4\n${usageOf(usage)}\n${escaped(does.replace(/\s+/g, ' '))}`;

export function manualPage({ seconds, version }: Pick<Source, 'seconds' | 'version'>): string {
  const day = new Date(seconds * 1000).toISOString().slice(0, 10);
  const commands = [...OTHER_COMMANDS, ...new Set(Object.values(COMMANDS))];
  const topics = Map.groupBy(commands, ({ usage }) => usage.split(' ')[0]!);
  const sections = [...topics.keys()]
    .sort()
    .map((topic) => `.SS ${escaped(topic)}\n${topics.get(topic)!.map(entryOf).join('\n')}`);
  return `.TH SEALGATE 1 ${day} "Sealgate ${version}" "Sealgate manual"
.nh
.ad l
.SH NAME
sealgate \\- e\\-mail encryption gateway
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
Sealgate signs and encrypts mail that leaves a company, and decrypts and checks mail that comes in.
The commands work on this machine's gateway; run them as root.
Start and stop the gateway with
.BR "systemctl start sealgate" " and " "systemctl stop sealgate" .
.SH OPTIONS
${COMMON_HELP.map(entryOf).join('\n')}
.SH COMMANDS
${sections.join('\n')}
.SH EXIT STATUS
0 done, 1 refused or something is wrong, 2 wrong use.
.SH ENVIRONMENT
.TP
.B SEALGATE_CONFIG
the file of settings, where
.B \\-\\-config
names none
.SH FILES
.TP
.I /etc/sealgate/sealgate.yaml
settings of this machine
.TP
.I /var/lib/sealgate
keys, event log, waiting mails
.SH SEE ALSO
.BR systemctl (1),
.BR journalctl (1),
.I /usr/share/doc/sealgate/README.md
`;
}
