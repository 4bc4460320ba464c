/** `sealgate alarms …` and `sealgate flow`: what was wrong, who is told, and how much mail passed. */
import { readFileSync } from 'node:fs';
import type { MailFlow } from '#node/admin/features/mail/messages/cluster-traces.ts';
import { LEFT_AS } from '#node/admin/features/mail/messages/trace-terms.ts';
import type { ChannelRow, PastAlarm } from '#node/admin/features/monitoring/alerts/alerts-service.ts';
import { readWrittenText } from '#node/platform/config/written-text.ts';
import {
  type Command,
  type CommandContext,
  needed,
  printable,
  table,
  timeText,
  UsageError,
} from './command.ts';

const KINDS = ['mail', 'webhook', 'syslog'] as const;

function nameIn({ words: [name] }: CommandContext): string {
  if (!name) throw new UsageError('the name of a channel is needed');
  return name;
}

const history: Command = {
  usage: 'alarms',
  does: 'lists the alarms that this gateway has raised, newest first; `status` shows what is wrong now',
  async run({ admin, print }) {
    const alarms = await admin.query<readonly PastAlarm[]>('alarms.history');
    const rows = alarms.map((a) => [
      timeText(a.sinceMs),
      timeText(a.endedAtMs),
      a.severity,
      a.code,
      a.sentence,
    ]);
    print(
      alarms,
      rows.length === 0 ? ['no alarm was raised'] : table(['since (UTC)', 'ended', '', 'alarm', ''], rows),
    );
    return true;
  },
};

const channels: Command = {
  usage: 'alarms channels',
  does: 'lists where alarms are sent; exit code 1 when a channel fails',
  async run({ admin, print }) {
    const all = await admin.query<readonly ChannelRow[]>('alarms.channels');
    const rows = all.map(({ name, kind, target, least, sentAtMs, failure }) => [
      ...[name, kind, target, least === 'red' ? 'red' : 'all', timeText(sentAtMs)],
      failure === null ? '' : `fails since ${timeText(failure.sinceMs)}: ${failure.problem}`,
    ]);
    const none = ['nobody is told of alarms; add a channel with: sealgate alarms set'];
    print(
      all,
      rows.length === 0 ? none : table(['name', 'kind', 'to', 'alarms', 'last sent (UTC)', ''], rows),
    );
    return all.every(({ failure }) => failure === null);
  },
};

const set: Command = {
  usage:
    'alarms set NAME (--mail ADDRESS | --webhook URL [--secret-file FILE] [--trust FILE] | --syslog ADDRESS) [--red-only] --reason TEXT',
  does: "adds a channel for alarms, or replaces it; --trust names the CA of a webhook's certificate; syslog as udp://HOST, tcp://HOST or tls://HOST",
  options: [...KINDS, 'secret-file', 'trust', 'reason'],
  switches: ['red-only'],
  async run(context) {
    const { admin, options, print } = context;
    const [kind, ...others] = KINDS.filter((one) => options[one] !== undefined);
    if (kind === undefined || others.length > 0)
      throw new UsageError('one of --mail, --webhook and --syslog is needed');
    const name = nameIn(context);
    const file = options['secret-file'];
    await admin.change('alarms.setChannel', {
      ...{ name, kind, target: needed(context, kind), least: options['red-only'] ? 'red' : 'amber' },
      ...(typeof file === 'string' && { secret: readWrittenText(file).text.trim() }),
      ...(typeof options.trust === 'string' && {
        trusted: { base64: readFileSync(options.trust).toString('base64') },
      }),
      reason: needed(context, 'reason'),
    });
    print({ name }, [`done; try it with: sealgate alarms test ${name}`]);
    return true;
  },
};

const remove: Command = {
  usage: 'alarms remove NAME --reason TEXT',
  does: 'sends no more alarms to a channel',
  options: ['reason'],
  async run(context) {
    const name = nameIn(context);
    await context.admin.change('alarms.removeChannel', { name, reason: needed(context, 'reason') });
    context.print({ name }, ['done']);
    return true;
  },
};

const test: Command = {
  usage: 'alarms test NAME',
  does: 'sends a test to a channel, from this gateway',
  async run(context) {
    const end = await context.admin.change<{ problem: string | null }>('alarms.test', {
      name: nameIn(context),
    });
    context.print(end, [
      end.problem === null ? 'sent; see whether it arrives' : `not sent: ${printable(end.problem)}`,
    ]);
    return end.problem === null;
  },
};

const flow: Command = {
  usage: 'flow [--range 24h|7d|30d]',
  does: 'counts the mails of all gateways over time, and how those for the outside were protected',
  options: ['range'],
  async run({ admin, options, print }) {
    const told = await admin.query<MailFlow>('mails.flow', { range: options.range });
    const head = [
      'from (UTC)',
      'inside',
      'outside',
      'refused',
      'delivered',
      'deferred',
      'bounced',
      ...LEFT_AS,
    ];
    const rows = told.rows.map((row) => [
      timeText(row.fromMs),
      ...[row.fromInside, row.fromOutside, row.refused, row.delivered, row.deferred, row.bounced].map(String),
      ...LEFT_AS.map((way) => String(row.outgoing[way])),
    ]);
    print(told, [
      ...table(head, rows),
      ...told.silent.map((name) => `${name} gave no answer: its mails are missing`),
    ]);
    return true;
  },
};

export const MONITORING_COMMANDS: Readonly<Record<string, Command>> = {
  alarms: history,
  'alarms channels': channels,
  'alarms set': set,
  'alarms remove': remove,
  'alarms test': test,
  flow,
};
