/**
 * `sealgate queue` and `quarantine`: messages that have not been delivered. In the API, `held` means quarantined, `stopped` means on
 * hold, and `silent` lists unreachable gateways.
 */

import { isRemoval, type QuarantineAction, type QueueAction, spell } from '#domain/mail/action-spellings.ts';
import { QUARANTINE_KINDS } from '#domain/mail/quarantine/quarantine-kind.ts';
import { getOverrideKind } from '#domain/policy/overrides.ts';
import { formatFailure } from '#domain/policy/reasons.ts';
import { nullIfFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Input, Output } from '#node/admin/client/api.ts';
import {
  arg,
  type CommandContext,
  type Commands,
  command,
  flag,
  option,
  optionalArg,
  optionalReason,
  reason,
  reasonRequired,
  requireOption,
  search,
  UsageError,
  variadicArg,
} from '../core/command.ts';
import { type Columns, flatten, formatTime, plural, singleLines, table } from '../core/output.ts';
import {
  followCursor,
  listOptions,
  PAGE_ROWS_MAX,
  pageFooter,
  printRows,
  sortOrder,
} from '../core/paging.ts';
import { list, oneOf, orEmpty, timeOrAge } from '../core/values.ts';
import { previewCommands } from './quarantine-preview.ts';

const DEFAULT_ROWS_MAX = 500;

const allGateways = flag('Include the other gateways of the cluster');
const bounceText = option('TEXT', 'Explanation to include in the bounce', '');

const describeUnreachable = (name: string): string =>
  `!  ${name} is not responding: its messages are listed only after another gateway has taken them over.`;

type ClusterList = Output<'queue.heldEverywhere' | 'queue.queuedEverywhere'>;

/** For a list of this gateway's messages: says on standard error how many the other gateways have. Does not fail the command. */
async function noteMessagesElsewhere(query: Promise<ClusterList>): Promise<void> {
  const clusterList = await query.catch(nullIfFailed);
  if (clusterList === null) return console.error('!  The messages on other gateways could not be counted.');
  const { otherGateways, silent: unreachableGateways } = clusterList;
  const notes = singleLines(
    otherGateways.map(({ name, total, unread }) => [
      total > 0 &&
        `!  ${name} has ${plural(total, 'more message')}; add --all-gateways to list the whole cluster.`,
      unread > 0 && `!  ${name} has ${plural(unread, 'message')} that its send process has not read yet.`,
    ]),
    unreachableGateways.map(describeUnreachable),
  );
  for (const note of notes) console.error(note);
}

/** Fetches the rows of the queue or the quarantine, with notes on what is missing from them. */
async function fetchMessages<Result extends ClusterList>(
  all: boolean,
  fetchPage: (paging: { after: string | null; limit: number; isExport?: true }) => Promise<Result>,
) {
  const { pages, rows, isTruncated } = await followCursor(
    all ? Infinity : DEFAULT_ROWS_MAX,
    (after, remaining) =>
      fetchPage({ after, limit: Math.min(remaining, PAGE_ROWS_MAX), ...(all && { isExport: true }) }),
  );
  const notes = flatten([
    isTruncated && pageFooter({ rows, total: pages[0]?.total ?? 0 }),
    pages.map(({ silent: unreachableGateways, partial }) => [
      unreachableGateways.map(describeUnreachable),
      partial.map((name) => `!  ${name} runs an earlier version: only its oldest 500 messages are listed.`),
    ]),
  ]);
  return { rows, notes: [...new Set(notes)], isCluster: rows.some(({ gateway }) => gateway !== '') };
}

const QUEUE_COLUMNS: Columns<Output<'queue.list'>[number]> = {
  id: (r) => r.queueId,
  from: (r) => r.sender || '<>',
  to: (r) => r.waiting.join(' '),
  attempts: (r) => r.attempts,
  next: (r) => {
    if (r.nextAttemptMs === null) return 'on hold';
    return r.isUnprocessed ? '-' : formatTime(r.nextAttemptMs);
  },
  arrived: (r) => formatTime(r.queuedAtMs),
  'last reply': (r) => (r.route === undefined ? r.lastAnswer : `route ${r.route}: ${r.lastAnswer}`),
};

async function listLocalQueue({ api, print }: CommandContext, all: boolean): Promise<void> {
  const rows = await api.queue.list.query();
  const { status } = await api.status.overview.query();
  const visibleRows = all ? rows : rows.slice(0, DEFAULT_ROWS_MAX);
  print(
    rows,
    table(visibleRows, QUEUE_COLUMNS),
    visibleRows.length < rows.length && pageFooter({ rows: visibleRows, total: rows.length }),
    status.line.waits.map(
      ({ mails: messageCount, reason }) =>
        `!  ${plural(messageCount, 'message is', 'messages are')} waiting and will be retried automatically: ${reason}`,
    ),
  );
  await noteMessagesElsewhere(api.queue.queuedEverywhere.query({ limit: 1 }));
}

async function listQueueByDomain(
  context: CommandContext,
  filters: Input<'queue.queuedEverywhere'>,
): Promise<void> {
  const { api } = context;
  const {
    domains,
    hasMoreDomains,
    silent: unreachableGateways,
  } = await api.queue.queuedEverywhere.query({
    ...filters,
    limit: 1,
  });
  const lines = table(domains, {
    domain: (d) => d.domain,
    messages: (d) => d.mails,
    'on hold': (d) => d.stopped,
    oldest: (d) => formatTime(d.oldestMs),
    'last reply': (d) => d.lastAnswer,
  });
  const notes = flatten([
    hasMoreDomains && 'showing the domains with the most messages; use --domain for others',
    unreachableGateways.map(describeUnreachable),
  ]);
  printRows(context, domains, lines, notes);
}

const SKIP_REASONS: Readonly<Record<string, string>> = {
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

const BOUNCED = 'bounced; the sender is notified unless they have requested no reports';

interface QueueCommandOptions {
  readonly summary: string;
  readonly details?: string;
  readonly action: QueueAction;
  readonly done: string;
  applyToMessage(api: Api, input: { queueId: string; reason: string; text?: string }): Promise<unknown>;
}

/** A command for one queued message, or for all messages to a domain. */
const queueCommand = ({ action, done, applyToMessage, ...help }: QueueCommandOptions) =>
  command({
    ...help,
    args: { queueId: optionalArg('ID') },
    options: {
      domain: option('DOMAIN', 'Apply to all messages for this domain', ''),
      reason: isRemoval(action) ? reason : optionalReason,
      ...(action === 'bounce' && { text: bounceText }),
    },
    requiresOneOf: ['queueId', 'domain'],
    async run({ api, print }, { queueId, domain, ...rest }) {
      const input: { reason: string; text?: string } = rest;
      if (queueId) {
        if (domain) throw new UsageError('give either an ID or --domain, not both');
        await applyToMessage(api, { queueId, ...input });
        print({ queueId }, done);
        return true;
      }
      const result = await api.queue.applyToDomain.mutate({
        act: spell('queue', action).api,
        domain,
        reason: input.reason,
        text: input.text ?? '',
      });
      const { done: count = 0, ...skipped } = result.messages;
      const problems = [
        ...Object.entries(skipped).map(
          ([outcome, messageCount]) => `${plural(messageCount, 'message')}: ${SKIP_REASONS[outcome]}`,
        ),
        ...result.unconfirmed.map(
          (name) => `${name} has saved the command, but has not reported a result yet.`,
        ),
        ...result.silent.map((name) => `${name} is not responding: check its queue and repeat the command.`),
      ];
      for (const problem of problems) console.error(problem);
      print({ domain, ...result }, `${plural(count, 'message')} for ${domain}: ${done}`);
      return problems.length === 0;
    },
  });

type QuarantineRequest = Omit<Input<'queue.actOnHeld'>, 'act'> & { readonly action: QuarantineAction };

/** Returns false unless every message ended as the operator intended. */
async function actOnQuarantined(
  { api, json, print }: CommandContext,
  { action, ...request }: QuarantineRequest,
  successMessage: string,
): Promise<boolean> {
  const results = await api.queue.actOnHeld.mutate({
    act: spell('quarantine', action).api,
    text: '',
    ...request,
  });
  const problems = results.flatMap(({ id, problem, outcome }) => {
    const message = problem ?? (outcome && describeUnexpectedOutcome(action, outcome));
    return message ? [`${results.length > 1 ? `${id}: ` : ''}${message}`] : [];
  });
  for (const problem of problems) console.error(problem);
  const count = results.length - problems.length;
  const { holdIds } = request;
  if (count > 0 || json)
    print(
      holdIds.length === 1 ? { holdId: holdIds[0], outcome: results[0]?.outcome } : results,
      results.length === 1 ? successMessage : `${plural(count, 'message')}: ${successMessage}`,
    );
  return problems.length === 0;
}

function describeUnexpectedOutcome(
  action: QuarantineAction,
  { end, rule, why }: NonNullable<Output<'queue.actOnHeld'>[number]['outcome']>,
): string | null {
  if (end === (action === 'bounce' ? 'bounced' : 'queued')) return null;
  if (end === 'pending') return 'The request is saved, but has not been processed yet. See sealgate trace.';
  if (end === 'quarantined' && getOverrideKind(rule) === 'firstDecision')
    return `Still quarantined: ${formatFailure(why)}. With --skip-rule, only the current rules apply, so it may be sent unencrypted.`;
  if (end === 'quarantined' && getOverrideKind(rule) === 'bounce')
    return `Still quarantined: ${formatFailure(why)}. With --skip-rule, the bounce is sent without its subject and text.`;
  if (end === 'quarantined' && getOverrideKind(rule))
    return `Still quarantined: ${formatFailure(why)}. Use --skip-rule to override this finding.`;
  if (end === 'quarantined' && rule !== null)
    return `Still quarantined by the rule "${rule}". Use --skip-rule to skip that rule.`;
  return `${end === 'quarantined' ? 'Still quarantined' : `The message was ${end}`}: ${formatFailure(why) || `rule "${rule}"`}`;
}

export const commands: Commands = {
  'queue list': command({
    summary: 'List undelivered messages and why each is waiting',
    options: {
      domain: option('DOMAIN', 'Only messages for this domain', ''),
      from: option('ADDRESS', 'Only messages from this sender', ''),
      search,
      onHold: flag('Only messages that are on hold'),
      byDomain: flag('Show one line per recipient domain'),
      allGateways,
      ...listOptions({
        time: 'queuedAtMs',
        from: 'sender',
        to: 'recipients',
        reply: 'lastAnswer',
        answer: 'lastAnswer',
      }),
    },
    async run(context, input) {
      const { api } = context;
      const { all, ...selection } = input;
      if (!Object.values(selection).some(Boolean)) return listLocalQueue(context, all);
      const filters = {
        search: input.search,
        domain: input.domain,
        sender: input.from,
        state: input.onHold ? 'stopped' : null,
        isHereOnly: !input.allGateways,
      } as const;
      const noteOthers = async (): Promise<void> => {
        if (input.allGateways) return;
        await noteMessagesElsewhere(
          api.queue.queuedEverywhere.query({ ...filters, isHereOnly: false, limit: 1 }),
        );
      };
      if (input.byDomain) {
        if (input.sort || input.descending)
          throw new UsageError('--by-domain always sorts by the number of messages');
        await listQueueByDomain(context, filters);
        return noteOthers();
      }
      const order = sortOrder(input);
      const { rows, notes, isCluster } = await fetchMessages(all, (paging) =>
        api.queue.queuedEverywhere.query({ ...filters, order, ...paging }),
      );
      const lines = table(rows, { ...QUEUE_COLUMNS, gateway: isCluster && ((r) => r.gateway) });
      printRows(context, rows, lines, notes);
      return noteOthers();
    },
  }),

  'queue retry': queueCommand({
    summary: 'Attempt delivery now',
    details: 'A single message is retried even if it is on hold; --domain skips messages on hold.',
    action: 'retry',
    done: 'will be tried now',
    applyToMessage: (api, input) => api.queue.retry.mutate(input),
  }),
  'queue hold': queueCommand({
    summary: 'Put messages on hold until they are retried or resumed',
    action: 'hold',
    done: 'put on hold',
    applyToMessage: (api, input) => api.queue.stop.mutate(input),
  }),
  'queue resume': queueCommand({
    summary: 'Resume delivery of messages that are on hold',
    action: 'release',
    done: 'will be tried now',
    applyToMessage: (api, input) => api.queue.retry.mutate(input),
  }),
  'queue delete': queueCommand({
    summary: 'Delete messages permanently, without notifying anyone',
    action: 'delete',
    done: 'deleted',
    applyToMessage: (api, input) => api.queue.remove.mutate(input),
  }),
  'queue bounce': queueCommand({
    summary: 'Give up on messages and bounce them',
    details: 'The bounce quotes the last server reply, or --text.',
    action: 'bounce',
    done: BOUNCED,
    applyToMessage: (api, input) => api.queue.giveBack.mutate(input),
  }),

  'quarantine list': command({
    summary: 'List messages that await a key or your decision',
    options: {
      cause: option(oneOf(QUARANTINE_KINDS, 'CAUSE'), `Only this cause: ${QUARANTINE_KINDS.join(', ')}`),
      rule: option('TEXT', 'Only messages quarantined by this rule', ''),
      from: option('ADDRESS', 'Only messages from this sender', ''),
      to: option('ADDRESS', 'Only messages to this recipient', ''),
      olderThan: option(orEmpty(timeOrAge), 'Only messages older than an age (2d) or a time'),
      search,
      allGateways,
      ...listOptions({ time: 'heldAtMs', from: 'sender', to: 'recipients', reason: 'reason', why: 'reason' }),
    },
    async run(context, input) {
      const filters = {
        search: input.search,
        kind: input.cause ?? null,
        rule: input.rule,
        sender: input.from,
        recipient: input.to,
        beforeMs: input.olderThan ?? null,
        isHereOnly: !input.allGateways,
        order: sortOrder(input),
      };
      const { rows, notes, isCluster } = await fetchMessages(input.all, (paging) =>
        context.api.queue.heldEverywhere.query({ ...filters, ...paging }),
      );
      const lines = table(rows, {
        id: (r) => r.holdId,
        time: (r) => formatTime(r.heldAtMs),
        from: (r) => r.sender || '<>',
        to: (r) => r.recipients.join(' '),
        reason: (r) =>
          r.finding ?? (r.rule ? `${formatFailure(r.reason)} (${r.rule})` : formatFailure(r.reason)),
        gateway: isCluster && ((r) => r.gateway),
      });
      printRows(context, rows, lines, notes);
      if (input.allGateways) return;
      await noteMessagesElsewhere(
        context.api.queue.heldEverywhere.query({ ...filters, isHereOnly: false, limit: 1 }),
      );
    },
  }),

  'quarantine show': command({
    summary: "Show a message's addresses and parts, never its subject or text",
    args: { holdId: arg('ID') },
    async run({ api, print }, input) {
      const outline = await api.queue.outline.query(input);
      print(
        outline,
        outline.fields.map(({ name, value }) => `${name}: ${value}`),
        '',
        table(outline.parts, {
          part: (p) => `${'  '.repeat(p.depth)}${p.type}`,
          bytes: (p) => p.sizeBytes,
          protected: ({ protection }) =>
            protection
              ? `${protection.technology === 'smime' ? 'S/MIME' : 'OpenPGP'} ${protection.kind === 'unclear' ? 'encrypted or signed' : protection.kind}`
              : '',
          file: (p) => p.name,
        }),
        outline.isCut && '…',
      );
    },
  }),

  ...previewCommands,

  'quarantine release': command({
    summary: 'Run messages through the rules again',
    args: { holdIds: variadicArg('ID') },
    options: {
      skipRule: flag('Skip the rule that quarantined the message, or override its finding, such as a virus'),
      reason: reasonRequired('with --skip-rule'),
    },
    run(context, { holdIds, skipRule, reason }) {
      if (skipRule) requireOption(reason, 'reason');
      return actOnQuarantined(
        context,
        { action: skipRule ? 'skip-rule' : 'release', holdIds, reason },
        'released and queued for delivery',
      );
    },
  }),

  'quarantine bounce': command({
    summary: 'Bounce messages, without quoting their content',
    args: { holdIds: variadicArg('ID') },
    options: { text: bounceText, reason },
    run: (context, input) => actOnQuarantined(context, { action: 'bounce', ...input }, BOUNCED),
  }),

  'quarantine delete': command({
    summary: 'Delete messages permanently, without notifying anyone',
    args: { holdIds: variadicArg('ID') },
    options: { reason },
    run: (context, input) => actOnQuarantined(context, { action: 'delete', ...input }, 'deleted'),
  }),

  'quarantine digest': command({
    summary: 'Show or configure the daily quarantine digest',
    options: {
      at: option('HH:MM', 'Time of day to send the digest; requires --to'),
      to: option(list('ADDRESS'), 'Recipients of the digest'),
      zone: option('NAME', "Time zone (default: this machine's)"),
      off: flag('Stop sending the digest'),
      reason: optionalReason,
    },
    async run({ api, print }, { at, to, off, reason, ...input }) {
      const zone = input.zone ?? Intl.DateTimeFormat().resolvedOptions().timeZone;
      if (off) await api.queue.setDigest.mutate({ settings: null, reason });
      else if (at !== undefined && to)
        await api.queue.setDigest.mutate({ settings: { time: at, zone, to }, reason });
      else if (at !== undefined || to) throw new UsageError('--at and --to must be given together');
      const digest = await api.queue.digest.query();
      print(
        digest,
        digest
          ? `every day at ${digest.time} (${digest.zone}) to ${digest.to.join(', ')}`
          : 'no daily digest',
      );
    },
  }),
};
