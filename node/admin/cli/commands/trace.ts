/**
 * `sealgate trace`: message tracking. In the API, `signedAround` means signed outside the encryption, `looks` lists earlier replays,
 * `answers` summarises each recipient's decision, `left` is the protection on departure, `asked` lists the evaluated rules,
 * and `silent` lists unreachable gateways.
 */

import { parseQuarantineReason } from '#domain/policy/planning/quarantine-reason.ts';
import { formatFailure, formatResult } from '#domain/policy/reasons.ts';
import messageTexts from '#locales/en/admin/messages.json' with { type: 'json' };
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
import { failureCause, toMessageRow } from '#node/history/traces/model/trace-model.ts';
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
import { flatten, formatTime, indent, type Lines, printable, shortId, table } from '../core/output.ts';
import { ALL_HINT, followCursor, listOptions, printRows, sortOrder } from '../core/paging.ts';
import { oneOf, orEmpty, timeOrAge } from '../core/values.ts';
import { formatRuleEvaluation } from './policy-explain.ts';

type Trace = NonNullable<Output<'mails.get'>['mail']>;
type Row = Output<'mails.list'>['rows'][number];
type RejectionRow = NonNullable<Output<'mails.list'>['rejections']>[number] & { readonly state: 'rejected' };

const formatStatus = (status: MessageStatus): string => status.replace('-', ' ');

/** For example `bounced (notification)`, or `quarantined (invitation bounced)`. */
function formatOutcome({ status, missing }: Pick<Row, 'status' | 'missing'>): string {
  if (!missing) return formatStatus(status);
  const noticeStatus = missing.status === status ? '' : ` ${formatStatus(missing.status)}`;
  return `${formatStatus(status)} (${missing.purpose}${noticeStatus})`;
}

const describeNotice = ({ purpose, channel }: NonNullable<Row['notice']>): string =>
  `${purpose} by ${channel === 'sms' ? 'SMS' : 'email'}`;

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
      if (input.spoolId && !rejectionId) return showMessage(context, input.spoolId, input.replay);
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
  isReplay: boolean,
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

const ARRIVAL_LABELS = {
  opened: 'decrypted',
  'not-opened': 'could not be decrypted',
  valid: 'signature valid',
  gateway: "signed by the sender's gateway",
  'not-verified': 'signature NOT valid',
};

/** Signatures that are not valid, although nothing shows that the message was modified. */
const SIGNATURE_WARNINGS: Readonly<Record<string, string>> = {
  'issuer-unknown': 'signed, issuer unknown',
  'key-not-verified': 'signed, key not verified',
  'key-unknown': 'signed, key unknown',
  'address-mismatch': 'signature NOT valid (signer is not the sender)',
  'around-encryption': 'signed outside the encryption',
  'revocation-unknown': 'certificate revocation not checked',
  'issuer-unavailable': 'signature could NOT be checked',
  'part-only': 'only partly signed',
  'signed-apart': 'only partly signed',
};

/** The protection on arrival if there was any, otherwise on departure: a message decrypted for its reader is not "unencrypted". */
export function describeProtection({ verdict, protections }: Pick<Row, 'verdict' | 'protections'>): string {
  if (verdict?.writtenIn) return `written in ${verdict.writtenIn.place}`;
  const { encryption = 'none', signature = 'none' } = verdict ?? {};
  const arrivalLabels = [
    ...(encryption === 'none' ? [] : [ARRIVAL_LABELS[encryption]]),
    ...(signature === 'none'
      ? []
      : [SIGNATURE_WARNINGS[verdict?.unconfirmed ?? verdict?.problem ?? ''] ?? ARRIVAL_LABELS[signature]]),
  ];
  return (arrivalLabels.length > 0 ? arrivalLabels : protections).join(', ');
}

/** For an outbound message, shows the protection on departure instead of that on arrival. */
function describeRowProtection(row: Row): string {
  if (row.notice) return describeNotice(row.notice);
  if (row.direction === 'outbound') return row.protections.join(', ');
  const isForwarded = row.direction === 'inbound' && row.encryption.length > 1;
  return `${describeProtection(row)}${isForwarded ? ', sent on unencrypted' : ''}`;
}

const formatActor = (actor: string): string =>
  actor === 'cli' ? 'the command line' : actor.replace(/^operator\//, '');

const formatGateways = ({ gateways }: Pick<Row, 'gateways'>): string =>
  gateways.map(({ name, isCopy }) => (isCopy ? `${name} (copy)` : name)).join(', ');

const describeUnreachable = ({ name, hasCopy, isOutdated }: Output<'mails.get'>['silent'][number]): string =>
  `${name} ${isOutdated ? 'runs an earlier version, which does not support this search' : 'is not responding'}: its messages are ${hasCopy ? 'shown from the copy on another gateway' : 'missing here'}.`;

const FIRST_USE: Readonly<Record<string, string>> = messageTexts.firstUseOutcome;

const VERIFICATIONS = {
  dane: 'certificate verified by DANE',
  'mta-sts': 'certificate verified by MTA-STS',
  certificate: 'certificate verified',
  fingerprint: 'certificate verified by fingerprint',
};

function formatHop({ direction, host, tls, verifiedBy }: Trace['hops'][number]): string {
  const verification = verifiedBy ? VERIFICATIONS[verifiedBy] : 'certificate not verified';
  const security = tls
    ? `${tls.protocol} ${tls.cipher}${direction === 'out' ? `, ${verification}` : ''}`
    : 'no TLS';
  return `${direction === 'in' ? 'from' : 'to'} ${printable(host)}: ${security}`;
}

function formatTrace(trace: Trace): Lines {
  const { session, decision, notice } = trace;
  const cloudAuthentication = session?.cloud ? `, authenticated as ${session.cloud}` : '';
  const authentication = session?.device
    ? `, authenticated by ${session.device.provenBy}: ${session.device.name}`
    : cloudAuthentication;
  const header = [
    `${trace.spoolId}  ${formatTime(trace.atMs)}  ${trace.sender ?? '<>'}  ${notice ? describeNotice(notice) : `${trace.sizeBytes} bytes`}  ${formatOutcome(trace)}`,
    notice && `for ${trace.recipients.join(', ')}${notice.message ? `, to open ${notice.message}` : ''}`,
    session &&
      `received on ${session.listener} (${session.zone}) from ${session.peerAddress}${authentication}`,
    trace.gateways.length > 0 && `on ${formatGateways(trace)}`,
    trace.looks.map(({ atMs, by }) => `${formatTime(atMs)} decision replayed by ${formatActor(by)}`),
  ];
  const timeline = [
    trace.hops.length > 0 && ['', trace.hops.map(formatHop)],
    '',
    trace.timeline.map(formatStep),
  ];
  if (!decision) return [header, trace.status !== 'processing' && timeline];
  const onArrival = describeProtection({ verdict: toMessageRow(trace).verdict, protections: [] });
  return [
    header,
    onArrival !== '' && `protection on arrival: ${onArrival}`,
    decision.firstUse &&
      `trust on first use, ${shortId(decision.firstUse.key)}: ${FIRST_USE[decision.firstUse.outcome] ?? decision.firstUse.outcome}`,
    `decided at log position ${decision.position}, with the rules from position ${decision.ruleBookPosition}`,
    decision.stages.length > 0 &&
      `stages ${decision.stages.map(({ stage, us: microseconds }) => `${stage} ${(microseconds / 1000).toFixed(1)} ms`).join(', ')}`,
    decision.recipients.map((recipient, i) => {
      const summary = trace.answers[i];
      return [
        `${recipient.recipient}: ${formatOutcome(recipient)}${recipient.why ? ` (${formatFailure(failureCause(recipient))})` : ''}`,
        indent('  ', [
          summary && formatSummary(summary),
          recipient.reasons,
          recipient.copies.map(
            (copy) =>
              `→ ${copy.deliverTo}: ${copy.protection}${copy.status === recipient.status ? '' : ` (${formatStatus(copy.status)})`}`,
          ),
          recipient.notices?.map(
            (recipientNotice) =>
              `→ ${recipientNotice.to}: ${describeNotice(recipientNotice)} (${formatStatus(recipientNotice.status)})`,
          ),
        ]),
      ];
    }),
    timeline,
  ];
}

const METHODS: Readonly<Record<string, string>> = {
  smime: 'S/MIME',
  openpgp: 'OpenPGP',
  pdf: 'a PDF password',
  webmail: 'webmail',
  tls: 'verified TLS',
};

/** The deciding factor, in one sentence. */
function formatSummary(summary: NonNullable<Trace['answers'][number]>): string {
  const rule = summary.rule === '' ? 'no rule' : `the rule "${summary.rule}"`;
  const byRule = summary.rule === '' ? '' : `, as required by ${rule}`;
  switch (summary.kind) {
    case 'encrypted':
      return `Encrypted with ${METHODS[summary.method] ?? summary.method}${byRule}.`;
    case 'mailbox':
      return `Routed to the recipient's webmail mailbox${byRule}.`;
    case 'tls':
      return `Delivered over verified TLS${byRule}.`;
    case 'tls-bound':
      return `May be sent only over verified TLS${byRule}.`;
    case 'encrypted-before':
      return 'Not encrypted again: the sender had already encrypted it.';
    case 'not-possible':
      return `Not encrypted: encryption with ${summary.missing.map((method) => METHODS[method] ?? method).join(', ')} was not possible, and ${rule} allows sending it unencrypted.`;
    case 'stripped': {
      const removed = summary.removed === 'all' ? 'subject and content' : 'quoted content and attachments';
      return `Not encrypted: ${rule} would encrypt this automatic message, so its ${removed} were removed instead.`;
    }
    case 'not-asked':
      return `Not encrypted: ${rule} ${summary.rule === '' ? 'requires' : 'does not require'} it.`;
    case 'meeting':
      return 'Not encrypted, because of the setting for meeting requests.';
    case 'inside':
      return 'Not encrypted: the recipient is an internal mailbox.';
    case 'decrypt-request':
      return 'Processed as a decryption request.';
    case 'held':
      if (parseQuarantineReason(summary.why) === 'lookup-pending')
        return 'Waiting for a key or revocation lookup.';
      return `Quarantined${summary.rule === '' ? '' : ` by ${rule}`}: ${formatFailure(summary.why)}.`;
    case 'returned':
      return `Bounced: ${formatFailure(summary.why)}.`;
    case 'deleted':
      return summary.rule === '' ? 'Discarded.' : `Deleted by ${rule}.`;
  }
}

const STEPS: Readonly<Record<Trace['timeline'][number]['what'], string>> = {
  received: 'received',
  queued: 'queued',
  hold: 'quarantined',
  'back-to-sender': 'bounced',
  deleted: 'discarded',
  'attempt-delivered': 'delivered',
  'attempt-deferred': 'deferred',
  'attempt-failed': 'failed',
  'attempt-deleted': 'deleted',
  'attempt-stopped': 'put on hold',
  'attempt-fallback': 'verified TLS failed',
  'attempt-resumed': 'resumed',
  'act-released': 'released',
  'act-released-past-rule': 'released, skipping the rule that quarantined it',
  'act-returned': 'bounced',
  'act-dropped': 'deleted',
  'mailbox-read': 'read in webmail',
  'mailbox-answered': 'replied to in webmail',
  'mailbox-ended': 'expired unread and deleted from the mailbox',
  'mailbox-taken-back': 'recalled unread',
  'mailbox-was-read': 'not recalled: already read',
  'mailbox-withdrawn': 'access withdrawn after it was read',
  'mailbox-expiry-set': 'expiry changed',
  'mailbox-was-gone': 'not recalled: already deleted',
  'proof-issued': 'proof of delivery issued',
  'proof-deferred': 'proof of delivery deferred',
  'proof-discarded': 'proof of delivery discarded',
};

/** `2026-12-20 09:00:01  +1.2 s  delivered: mx.partner.example 250 Ok  (bob@partner.example)` */
function formatStep({
  atMs,
  afterMs,
  what,
  recipients,
  host,
  answer: response,
  by,
  reason,
  proof: transportSecurity,
  notice,
}: Trace['timeline'][number]): string {
  const elapsed = `+${(afterMs / 1000).toFixed(1)} s`.padStart(10);
  const actor = by && ` by ${formatActor(by)}${reason && `: ${reason}`}`;
  const reply = [host, printable(formatFailure(response))].filter(Boolean).join(' ');
  const to = what === 'received' ? '' : `  (${recipients.join(', ')})`;
  return `${formatTime(atMs)} ${elapsed}  ${notice ? `${notice} ` : ''}${STEPS[what]}${actor}${reply && `: ${reply}`}${to}${transportSecurity ? `, over ${printable(transportSecurity)}` : ''}`;
}

const DIFFERENCES = {
  rule: 'rule',
  result: 'result',
  reasons: 'reasons',
  details: 'details of the copies',
  trace: 'trace',
};

const formatReplay = ({
  recipients,
  missing,
  silent: unreachableGateways,
}: Output<'decisions.replay'>): Lines => [
  recipients.map((result) => [
    `${result.recipient}: ${formatResult(result)}`,
    `  decided ${formatTime(result.atMs)}${result.gateway && `, record on ${result.gateway}`}, log position ${result.position}, rules from position ${result.ruleBook.position}`,
    result.differences.length === 0
      ? '  replayed: the same decision'
      : '!  replayed: NOT the same decision. This is a bug in the gateway',
    result.differences.map(({ what, before, now }) => [
      `!  ${DIFFERENCES[what]} before: ${printable(before)}`,
      `!  ${DIFFERENCES[what]} now:    ${printable(now)}`,
    ]),
    indent('  ', result.reasons),
    result.asked.map(formatRuleEvaluation),
  ]),
  missing.map((recipient) => `${recipient}: this decision was not recorded, or its record no longer exists`),
  unreachableGateways.map((name) => `!  ${name} is not responding: its records may be missing here.`),
];
