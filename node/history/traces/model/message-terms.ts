/** The search terms of a message. Pure. */

import { monitorMatches } from '#domain/policy/planning/monitor-rules.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import { isSystemMailId, toSpoolId } from '#node/storage/spool/spool-id.ts';
import { classifyProtection } from '#node/storage/trace/protection-label.ts';
import { buildTrace } from './build-trace.ts';
import { STATE_BY_STATUS } from './message-status.ts';
import { isSentOutside, matchingEncryptionFilters, summarizeMessage } from './message-summary.ts';
import { toNoticeTrace } from './recipient-notices.ts';
import type { MessageRecords } from './trace-records.ts';
import { bareMessageId, type TermField, toTerm } from './trace-terms.ts';

const NEXT_HOP_PATTERN = /^(?<name>[^[\]]*?)(?:\[(?<address>[^\]]+)\])?(?::\d+)?$/;

const STATUS_BY_MAILBOX_EVENT = { read: 'delivered', ended: 'deleted' } as const;

const laterOutcomes = ({ notices = [], mailbox = [] }: MessageRecords) => [
  ...notices.map((entry) => ({ recipient: entry.notice.recipient, status: toNoticeTrace(entry).status })),
  ...mailbox.flatMap(({ act, recipient }) =>
    act === 'read' || act === 'ended' ? [{ recipient, status: STATUS_BY_MAILBOX_EVENT[act] }] : [],
  ),
];

export function extractSearchTerms(parts: MessageRecords): Set<string> {
  const { decided, sent } = parts;
  const trace = buildTrace('', parts);
  const recipients = new Set([
    ...trace.recipients,
    ...(decided?.recipients.flatMap((entry) => [
      entry.recipient,
      ...entry.copies.map(({ deliverTo }) => deliverTo),
    ]) ?? []),
  ]);
  const terms = new Set<string>();
  const add = (field: TermField, value: string | null | undefined): void => {
    if (value) terms.add(toTerm(field, value));
  };
  const addAddress = (field: 'from' | 'to', address: string): void => {
    add(field, address);
    add(field, address.slice(address.lastIndexOf('@')));
  };
  const addRule = (rule: string | null | undefined, organisation = FIRST_ORGANISATION): void => {
    add('rule', rule);
    if (rule) add('hit', `${organisation} ${rule}`);
  };
  add('state', trace.state);
  for (const { status } of [trace, ...trace.outcomes]) add('status', status);
  // These events change the status of a message that another gateway has decided, which never sees them.
  for (const { recipient, status } of decided ? [] : laterOutcomes(parts)) {
    addAddress('to', recipient);
    add('status', status);
    add('state', STATE_BY_STATUS[status]);
  }
  const summary = summarizeMessage(trace);
  add('direction', summary.direction);
  if (trace.decision?.recipients.some(({ copies }) => copies.some(isSentOutside)))
    add('direction', 'outbound');
  for (const filter of matchingEncryptionFilters(summary)) add('encryption', filter);
  if (trace.sender !== null) addAddress('from', trace.sender);
  for (const address of recipients) addAddress('to', address);
  add('message', bareMessageId(decided?.messageId ?? ''));
  for (const digest of decided?.ciphertexts ?? []) add('message', digest);
  if (decided && !parts.received) add('origin', 'elsewhere');
  // A rule keeps its hit when an operator releases the message from its quarantine.
  for (const { rule, organisation } of parts.holds ?? []) addRule(rule, organisation);
  for (const { rule, ruleBook: ruleSet, copies, reasonCodes } of decided?.recipients ?? []) {
    addRule(rule, ruleSet?.organisation);
    for (const match of monitorMatches(reasonCodes)) {
      add('rule', match.rule);
      add('monitored', `${ruleSet?.organisation ?? FIRST_ORGANISATION} ${match.effect} ${match.rule}`);
    }
    add('organisation', ruleSet?.organisation);
    for (const { protection, webmail } of copies) {
      add('left', classifyProtection(protection));
      add('message', webmail?.topic);
    }
  }
  for (const { nextHop, queueId } of sent) {
    const spoolId = toSpoolId(queueId);
    if (isSystemMailId(spoolId)) add('notice', spoolId);
    const { name, address } = NEXT_HOP_PATTERN.exec(nextHop)?.groups ?? {};
    add('server', name);
    add('server', address);
  }
  return terms;
}
