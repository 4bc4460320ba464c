/** Generates the manual's list of alerts from the texts that the admin UI and `sealgate status` show. */
import catalogue from '#locales/en/admin/alerts.json' with { type: 'json' };
import { type AlertCode, type AlertKind, KINDS_BY_TOPIC } from '#node/admin/server/api/alert-kinds.ts';
import { fillPage } from './generated-blocks.ts';

/** Placeholders whose own name would tell the reader little. */
const PLACEHOLDER_NAMES: Readonly<Record<string, string>> = {
  count: 'N',
  number: 'N',
  mails: 'N',
  taken: 'N',
  megabytes: 'N',
  minutes: 'N',
  hours: 'N',
  days: 'N',
  why: 'CAUSE',
  problem: 'CAUSE',
  day: 'DATE',
  what: 'NAME',
  process: 'NAME',
  url: 'ADDRESS',
  first: 'NAME',
  dead: 'NAMES',
  suspects: 'NAMES',
  actor: 'OPERATOR',
  site: 'SERVER',
};

/** A fact that is a whole sentence, at the start or the end of a text. */
const SENTENCE_PLACEHOLDER = /^\{\{\w+\}\}\.? (?=[A-Z])|(?<=\.) \{\{\w+\}\}$/g;

const fillPlaceholders = (text: string): string =>
  text.replace(/\{\{(\w+)\}\}/g, (_, name: string) => PLACEHOLDER_NAMES[name] ?? name.toUpperCase());

const formatRemedy = (text: string): string =>
  fillPlaceholders(
    text
      .replace(/Cause: \{\{\w+\}\}\.?/, 'The alert gives the cause.')
      .replace('{{problem}} Then', 'Fix the cause that the alert names. Then')
      .replace(SENTENCE_PLACEHOLDER, ''),
  );

/** `command` consists of sentences of the form `Label: command`. */
function formatCommand(command: string | undefined): string {
  if (!command || command.includes('{{command}}')) return '';
  return fillPlaceholders(command)
    .split('. ')
    .map((hint) =>
      hint.replace(
        /: (.+)/,
        (_, commands: string) => `: \`${commands.replace(/, then |(?<!\() or /g, '`$&`')}\`.`,
      ),
    )
    .join(' ');
}

/** An alert's texts by key, such as `what_full`, with the plural standing for both numbers. */
const readTexts = (code: AlertCode): Map<string, string> =>
  new Map(
    Object.entries(catalogue.alarm[code])
      .filter(([key]) => !key.endsWith('_one'))
      .map(([key, text]) => [key.replace(/_other$/, ''), text]),
  );

/** The other forms of an alert. Those that only append words to its summary are left out. */
function formatVariants(texts: ReadonlyMap<string, string>, { commandByContext = {} }: AlertKind): string[] {
  const contexts = new Set([...texts.keys()].flatMap((key) => key.split('_').slice(1)));
  return [...contexts].flatMap((context) => {
    const summary = texts.get(`what_${context}`);
    const remedy = texts.get(`do_${context}`);
    if (remedy === undefined && summary?.startsWith(texts.get('what') ?? '')) return [];
    const parts = [
      summary && `**${fillPlaceholders(summary)}.**`,
      remedy && formatRemedy(remedy),
      formatCommand(commandByContext[context]),
    ];
    return `  - Or: ${parts.filter(Boolean).join(' ')}`;
  });
}

function formatAlert(code: AlertCode, kind: AlertKind): string {
  const texts = readTexts(code);
  const parts = [
    `- **${fillPlaceholders(texts.get('what') ?? '')}** (\`${code}\`).`,
    formatRemedy(texts.get('do') ?? ''),
    formatCommand(kind.command),
    kind.isUrgent && 'It is sent to the channels at once.',
    kind.isEcho && 'It is not sent to the channels.',
  ];
  return [parts.filter(Boolean).join(' '), ...formatVariants(texts, kind)].join('\n');
}

const formatTopic = (kinds: Partial<Record<AlertCode, AlertKind>>): string =>
  Object.entries(kinds)
    .map(([code, kind]) => formatAlert(code as AlertCode, kind))
    .join('\n');

export const generateAlertReference = (page: string): string => fillPage(page, KINDS_BY_TOPIC, formatTopic);
