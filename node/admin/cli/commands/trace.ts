/** `sealgate trace`: message tracking. In the API, `left` is the protection on departure, and `silent` lists unreachable gateways. */

import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Output } from '#node/admin/client/api.ts';
import { sortedRows } from '#node/admin/server/api/sorted-rows.ts';
import {
  MESSAGE_STATES,
  MESSAGE_STATUSES,
  type MessageState,
  type MessageStatus,
} from '#node/history/traces/model/message-status.ts';
import { DIRECTIONS } from '#node/history/traces/model/message-summary.ts';
import { PROTECTION_FILTERS } from '#node/history/traces/model/trace-terms.ts';
import {
  type CommandContext,
  type Commands,
  command,
  flag,
  option,
  optionalArg,
  UsageError,
  type Values,
  type ValueType,
} from '../core/command.ts';
import { flatten, formatTime, indent, type Lines, table } from '../core/output.ts';
import { ALL_HINT, followCursor, listOptions, printRows, sortOrder } from '../core/paging.ts';
import { oneOf, orEmpty, timeOrAge } from '../core/values.ts';
import { formatTrace } from './trace-details.ts';
import {
  describeNotice,
  describeProtection,
  describeUnreachable,
  formatGateways,
  formatOutcome,
} from './trace-labels.ts';
import { formatReplay } from './trace-replay.ts';

type Row = Output<'mails.list'>['rows'][number];
type RejectionRow = NonNullable<Output<'mails.list'>['rejections']>[number] & { readonly state: 'rejected' };

type StateFilter = { readonly state?: MessageState; readonly status?: MessageStatus };

/** A status. The API's coarser states, such as `held` and `sending`, are accepted too. */
const stateFilter: ValueType<StateFilter> = {
  placeholder: 'STATE',
  choices: MESSAGE_STATUSES,
  parse(text, label) {
    const state = MESSAGE_STATES.find((candidate) => candidate === text);
    if (state) return { state };
    return { status: oneOf(MESSAGE_STATUSES).parse(text, label) };
  },
};

const DEFAULT_ROWS_MAX = 50;
const REQUEST_ROWS_MAX = 1_000; // The most that the gateway returns per request.

const traceOptions = {
  replay: flag('Repeat the decision with the rules of that time, showing each condition'),
  search: option('TEXT', 'Search for any part of an address, a Message-ID or an ID', ''),
  from: option('ADDRESS', 'Only messages from this sender'),
  to: option('ADDRESS', 'Only messages to this recipient'),
  since: option(orEmpty(timeOrAge), 'Start of the period: a time, or an age such as 2h'),
  until: option(orEmpty(timeOrAge), 'End of the period'),
  state: option(orEmpty(stateFilter), `Only this state: ${MESSAGE_STATUSES.join(', ')}`),
  rule: option('NAME', 'Only messages that this rule decided, or matched in monitor mode'),
  sentAs: option(
    orEmpty(oneOf(PROTECTION_FILTERS, 'METHOD')),
    `Only messages sent as: ${PROTECTION_FILTERS.join(', ')}`,
  ),
  server: option('NAME', 'Only messages exchanged with this server'),
  direction: option(orEmpty(oneOf(DIRECTIONS, 'DIRECTION')), `Only this direction: ${DIRECTIONS.join(', ')}`),
  unencrypted: flag('Only messages that arrived unencrypted, or were sent so to any recipient'),
  rejected: flag('Only SMTP rejections'),
  ...listOptions({ time: 'atMs', from: 'sender', to: 'recipients', state: 'state' }),
};

type SearchInput = Values<typeof traceOptions>;

export const commands: Commands = {
  trace: command({
    summary: 'Search recent messages on all gateways, or show the trace of one',
    details:
      'With an ID, shows every step and the reasons for each decision. A search by words or address also finds SMTP rejections; with --json, only --rejected does.',
    args: { spoolId: optionalArg('ID') },
    options: traceOptions,
    async run(context, input) {
      const { rejectionIdToKey } = await import('#node/history/traces/search-index/rejections.ts');
      const rejectionId = input.spoolId && rejectionIdToKey(input.spoolId) ? input.spoolId : null;
      if (input.spoolId && !rejectionId)
        return showMessage(context, input.spoolId, { isReplay: input.replay });
      if (input.replay) throw new UsageError('--replay requires a message ID');
      await searchMessages(context, input, rejectionId);
      return true;
    },
  }),
};

async function searchMessages(
  context: CommandContext,
  input: SearchInput,
  rejectionId: string | null,
): Promise<void> {
  // The gateway returns traces in time order only; any other order is applied here.
  const order = sortOrder(input);
  const isOldestFirst = order === 'atMs';
  const filters = toFilters(input, { rejectionId, isOldestFirst, json: context.json });
  const result = await followCursor(input.all ? Infinity : DEFAULT_ROWS_MAX, async (before, remaining) => {
    const page = await context.api.mails.list.query({
      ...filters,
      before,
      limit: Math.min(remaining, REQUEST_ROWS_MAX),
      isExport: input.all,
    });
    const rejected = (page.rejections ?? []).map((row) => ({ ...row, state: 'rejected' as const }));
    const rows = [...page.rows, ...rejected];
    if (rejected.length > 0) rows.sort((a, b) => (isOldestFirst ? a.atMs - b.atMs : b.atMs - a.atMs));
    return { ...page, rows };
  });
  const rows = order?.endsWith('atMs') ? result.rows : sortedRows(result.rows, order);
  const notes = flatten([
    result.isTruncated && `the ${isOldestFirst ? 'oldest' : 'newest'} ${rows.length}; ${ALL_HINT}`,
    indent(
      '!  ',
      result.pages.flatMap(({ silent: unreachableGateways }) => unreachableGateways).map(describeUnreachable),
    ),
  ]);
  printRows(context, rows, formatSearchResults(rows), [...new Set(notes)]);
}

function toFilters(
  input: SearchInput,
  { rejectionId, isOldestFirst, json }: { rejectionId: string | null; isOldestFirst: boolean; json: boolean },
) {
  const hasText = Boolean(input.search || input.from || input.to);
  const defaultRejected = hasText && !json ? ('include' as const) : undefined;
  return {
    search: rejectionId ?? input.search,
    direction: input.direction,
    encryption: input.unencrypted ? ('unencrypted' as const) : undefined,
    rejected: input.rejected || rejectionId ? ('only' as const) : defaultRejected,
    state: input.state?.state ?? null,
    status: input.state?.status,
    left: input.sentAs,
    from: input.from || undefined,
    to: input.to || undefined,
    rule: input.rule || undefined,
    server: input.server || undefined,
    sinceMs: input.since,
    untilMs: input.until,
    order: isOldestFirst ? ('atMs' as const) : undefined,
  };
}

function formatSearchResults(rows: readonly (Row | RejectionRow)[]): Lines {
  return table(rows, {
    id: (r) => (r.state === 'rejected' ? r.id : r.spoolId),
    time: (r) => formatTime(r.atMs),
    from: (r) => r.sender || '<>',
    to: (r) => r.recipients.join(' '),
    state: (r) => (r.state === 'rejected' ? r.state : formatOutcome(r)),
    protection: (r) => (r.state === 'rejected' ? '' : describeRowProtection(r)),
    reply:
      rows.some(({ state }) => state === 'rejected') &&
      ((r) => (r.state === 'rejected' ? `${r.reply} (to ${r.peer})` : '')),
    gateway: rows.some(({ gateways }) => gateways.length > 0) && formatGateways,
  });
}

async function showMessage(
  { api, print }: CommandContext,
  spoolId: string,
  { isReplay }: { isReplay: boolean },
): Promise<boolean> {
  const { mail: trace, silent: unreachableGateways } = await api.mails.get.query({ spoolId });
  const unreachable = unreachableGateways.map(describeUnreachable);
  if (!trace) throw new CommandFailed([`No message has the ID ${spoolId}.`, ...unreachable].join(' '));
  if (!isReplay) {
    print(trace, formatTrace(trace), indent('!  ', unreachable));
    return true;
  }
  const replay = await api.decisions.replay.mutate({ spoolId: trace.spoolId });
  print(replay, formatReplay(replay));
  return replay.recipients.every(({ differences }) => differences.length === 0);
}

/** For an outbound message, shows the protection on departure instead of that on arrival. */
function describeRowProtection(row: Row): string {
  if (row.notice) return describeNotice(row.notice);
  if (row.direction === 'outbound') return row.protections.join(', ');
  const isForwarded = row.direction === 'inbound' && row.encryption.length > 1;
  return `${describeProtection(row)}${isForwarded ? ', sent on unencrypted' : ''}`;
}
