/** `sealgate queue …`: mails that wait for their next server. */
import type {
  DomainActionRequest,
  DomainActResult,
  QueuedEverywhere,
  QueuedRow,
} from '#node/admin/features/mail/queue/queue-types.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import {
  type Command,
  type CommandContext,
  counted,
  needed,
  table,
  timeText,
  UsageError,
} from './command.ts';
import { longList, printRows, shownOf } from './list-options.ts';
import { silentGap, WAITING_ROWS, waitingRows } from './waiting-rows.ts';

const SORTS = { time: 'queuedAtMs', from: 'sender', to: 'recipients', answer: 'lastAnswer' };
const HEAD = ['id', 'from', 'to', 'attempts', 'next', 'arrived', 'last answer'];

const cellsOf = (r: QueuedRow): string[] => [
  r.queueId,
  r.sender || '<>',
  r.waiting.join(' '),
  String(r.attempts),
  r.nextAttemptMs === null ? 'stopped' : r.isUnprocessed ? '-' : timeText(r.nextAttemptMs),
  timeText(r.queuedAtMs),
  r.lastAnswer,
];

export const queueList = longList(SORTS, {
  usage:
    'queue [--domain DOMAIN] [--from ADDRESS] [--search TEXT] [--stopped] [--by-domain] [--all-gateways]',
  does: 'messages that have not been delivered yet, and why each waits',
  options: ['domain', 'from', 'search'],
  switches: ['stopped', 'by-domain', 'all-gateways'],
  async run(context) {
    const { admin, print, options } = context;
    const choices = [
      'domain',
      'from',
      'search',
      'stopped',
      'by-domain',
      'all-gateways',
      'sort',
      'descending',
    ];
    if (choices.some((name) => options[name])) return listFitting(context);
    const rows = await admin.query<QueuedRow[]>('queue.list');
    const { status } = await admin.query<{ status: GatewayStatus }>('status.overview');
    const waits = status.line.waits.map(
      ({ mails, reason }) =>
        `!  ${counted(mails, 'mail waits, and goes on by itself', 'mails wait, and go on by themselves')}: ${reason}`,
    );
    const shown = options.all ? rows : rows.slice(0, WAITING_ROWS);
    const more = shown.length < rows.length ? [shownOf({ rows: shown, total: rows.length })] : [];
    print(rows, [...table(HEAD, shown.map(cellsOf)), ...more, ...waits]);
    return true;
  },
});

async function listFitting(context: CommandContext): Promise<boolean> {
  const { admin, options } = context;
  const filters = {
    search: String(options.search ?? ''),
    domain: String(options.domain ?? ''),
    sender: String(options.from ?? ''),
    state: options.stopped ? 'stopped' : null,
    isHereOnly: options['all-gateways'] !== true,
  };
  if (options['by-domain']) {
    if (options.sort || options.descending)
      throw new UsageError('--by-domain lists those with most mails first');
    const found = await admin.query<QueuedEverywhere>('queue.queuedEverywhere', { ...filters, limit: 1 });
    const cells = found.domains.map((one) => [
      one.domain,
      String(one.mails),
      String(one.stopped),
      timeText(one.oldestMs),
      one.lastAnswer,
    ]);
    printRows(context, found.domains, table(['domain', 'mails', 'stopped', 'oldest', 'last answer'], cells), [
      ...(found.hasMoreDomains ? ['the domains with most mails; --domain finds the others'] : []),
      ...found.silent.map(silentGap),
    ]);
    return true;
  }
  const { rows, gaps } = await waitingRows<QueuedEverywhere>(
    context,
    SORTS,
    'queue.queuedEverywhere',
    filters,
  );
  const isCluster = rows.some(({ gateway }) => gateway !== '');
  const cells = rows.map((row) => [...cellsOf(row), ...(isCluster ? [row.gateway] : [])]);
  printRows(context, rows, table([...HEAD, ...(isCluster ? ['gateway'] : [])], cells), gaps);
  return true;
}

/** For one mail, or with `--domain` for all that waits for somebody there. */
async function act(
  context: CommandContext,
  what: DomainActionRequest['act'],
  done: string,
  one: (queueId: string) => Promise<unknown>,
): Promise<boolean> {
  const { admin, options, words, print } = context;
  const [queueId] = words;
  const domain = typeof options.domain === 'string' ? options.domain : '';
  if (domain === '') {
    if (!queueId) throw new UsageError('an id is needed, or --domain');
    await one(queueId);
    print({ queueId }, [done]);
    return true;
  }
  if (queueId) throw new UsageError('either an id or --domain');
  const reason = needed(context, 'reason');
  const text = String(options.text ?? '');
  const result = await admin.change<DomainActResult>('queue.applyToDomain', {
    act: what,
    domain,
    reason,
    text,
  });
  const { done: count = 0, ...others } = result.messages;
  const problems = [
    ...Object.entries(others).map(
      ([outcome, n]) => `${counted(n, 'message', 'messages')}: ${NOT_DONE[outcome]}`,
    ),
    ...result.unconfirmed.map((name) => `${name} has saved the command, but has not reported a result yet.`),
    ...result.silent.map((name) => `${name} does not answer: check its queue and repeat the command.`),
  ];
  for (const problem of problems) console.error(problem);
  print({ domain, ...result }, [`${counted(count, 'message', 'messages')} for ${domain}: ${done}`]);
  return problems.length === 0;
}

const NOT_DONE: Readonly<Record<string, string>> = {
  'too-late': 'left the queue before the command took effect',
  'in-progress': 'a delivery attempt is in progress; the command applies unless that attempt succeeds',
  'no-sender': 'not bounced, because there is no sender to notify',
  unreadable: 'not changed, because the queue file is damaged',
  saved: 'the bounce is saved, and is sent as soon as mail is processed again',
  busy: 'not changed, because of processing in progress; repeat the command',
  'not-running': 'not changed, because mail processing is paused or failing',
  mixed: 'not changed: not processed yet, and also addressed to other domains; use the ID',
  unread: 'not changed, because the recipients are not known yet; repeat the command or use the ID',
};

const retryOne = ({ admin, options }: CommandContext, queueId: string): Promise<unknown> =>
  admin.change('queue.retry', { queueId, reason: String(options.reason ?? '') });

export const queueRetry: Command = {
  usage: 'queue retry ID [--reason TEXT] | --domain DOMAIN --reason TEXT',
  does: 'tries to deliver a mail now, also one that was stopped; or all for a domain, without the stopped ones',
  options: ['reason', 'domain'],
  run: (context) => act(context, 'retry', 'will be tried now', (queueId) => retryOne(context, queueId)),
};

export const queueStop: Command = {
  usage: 'queue stop ID | --domain DOMAIN --reason TEXT',
  does: 'keeps mails in the queue; they are not delivered until you type queue retry or queue resume',
  options: ['reason', 'domain'],
  run: (context) =>
    act(context, 'stop', 'stopped', (queueId) =>
      context.admin.change('queue.stop', { queueId, reason: needed(context, 'reason') }),
    ),
};

export const queueResume: Command = {
  usage: 'queue resume ID [--reason TEXT] | --domain DOMAIN --reason TEXT',
  does: 'resumes delivery of a stopped message, or of all stopped messages for a domain',
  options: ['reason', 'domain'],
  run: (context) => act(context, 'resume', 'will be tried now', (queueId) => retryOne(context, queueId)),
};

export const queueDelete: Command = {
  usage: 'queue delete ID | --domain DOMAIN --reason TEXT',
  does: 'removes mails from the queue for good; nobody is told',
  options: ['reason', 'domain'],
  run: (context) =>
    act(context, 'remove', 'removed', (queueId) =>
      context.admin.change('queue.remove', { queueId, reason: needed(context, 'reason') }),
    ),
};

export const queueBounce: Command = {
  usage: 'queue bounce ID | --domain DOMAIN --reason TEXT [--text TEXT]',
  does: 'gives mails up now: the sender gets a delivery report, with the last answer or your --text',
  options: ['reason', 'domain', 'text'],
  run: (context) =>
    act(context, 'giveBack', 'returned to the sender', (queueId) =>
      context.admin.change('queue.giveBack', {
        queueId,
        reason: needed(context, 'reason'),
        text: String(context.options.text ?? ''),
      }),
    ),
};
