/**
 * The trace of one message, as `sealgate trace ID` prints it. In the API, `looks` lists earlier replays, and `answers` summarises
 * each recipient's decision.
 */

import { parseQuarantineReason } from '#domain/policy/planning/quarantine-reason.ts';
import { formatFailure } from '#domain/policy/reasons.ts';
import messageTexts from '#locales/en/admin/messages.json' with { type: 'json' };
import type { Output } from '#node/admin/client/api.ts';
import { failureCause, toMessageRow } from '#node/history/traces/model/trace-model.ts';
import { formatTime, indent, type Lines, printable, shortId } from '../core/output.ts';
import {
  describeCauses,
  describeNotice,
  describeProtection,
  formatGateways,
  formatOutcome,
  formatStatus,
} from './trace-labels.ts';

type Trace = NonNullable<Output<'mails.get'>['mail']>;
type Decision = NonNullable<Trace['decision']>;

export function formatTrace(trace: Trace): Lines {
  const { decision } = trace;
  if (!decision) return [formatHeader(trace), trace.status !== 'processing' && formatTimeline(trace)];
  return [formatHeader(trace), formatDecision(trace, decision), formatTimeline(trace)];
}

function formatHeader(trace: Trace): Lines {
  const { session, notice } = trace;
  const content = notice ? describeNotice(notice) : `${trace.sizeBytes} bytes`;
  return [
    `${trace.spoolId}  ${formatTime(trace.atMs)}  ${trace.sender ?? '<>'}  ${content}  ${formatOutcome(trace)}`,
    notice && `for ${trace.recipients.join(', ')}${notice.message ? `, to open ${notice.message}` : ''}`,
    session && describeSession(session),
    trace.gateways.length > 0 && `on ${formatGateways(trace)}`,
    trace.looks.map(({ atMs, by }) => `${formatTime(atMs)} decision replayed by ${formatActor(by)}`),
  ];
}

function describeSession({
  listener,
  zone,
  peerAddress,
  device,
  cloud,
}: NonNullable<Trace['session']>): string {
  const origin = `received on ${listener} (${zone}) from ${peerAddress}`;
  if (device) return `${origin}, authenticated by ${device.provenBy}: ${device.name}`;
  return cloud ? `${origin}, authenticated as ${cloud}` : origin;
}

function formatDecision(trace: Trace, decision: Decision): Lines {
  const { firstUse } = decision;
  const onArrival = describeProtection({ verdict: toMessageRow(trace).verdict, protections: [] });
  const stages = decision.stages.map(
    ({ stage, us: microseconds }) => `${stage} ${(microseconds / 1000).toFixed(1)} ms`,
  );
  return [
    onArrival !== '' && `protection on arrival: ${onArrival}`,
    describeCauses(decision.verdict),
    firstUse &&
      `trust on first use, ${shortId(firstUse.key)}: ${FIRST_USE[firstUse.outcome] ?? firstUse.outcome}`,
    `decided at log position ${decision.position}, with the rules from position ${decision.ruleBookPosition}`,
    stages.length > 0 && `stages ${stages.join(', ')}`,
    decision.recipients.map((recipient, i) => formatRecipient(recipient, trace.answers[i])),
  ];
}

function formatRecipient(
  recipient: Decision['recipients'][number],
  summary: Trace['answers'][number] | undefined,
): Lines {
  const cause = recipient.why ? ` (${formatFailure(failureCause(recipient))})` : '';
  return [
    `${recipient.recipient}: ${formatOutcome(recipient)}${cause}`,
    indent('  ', [
      recipient.hasUnverifiedBounce === true &&
        'Possibly not delivered: a bounce has arrived, but its origin could not be verified.',
      summary && formatSummary(summary),
      recipient.reasons,
      recipient.copies.map(
        ({ deliverTo, protection, status }) =>
          `→ ${deliverTo}: ${protection}${status === recipient.status ? '' : ` (${formatStatus(status)})`}`,
      ),
      recipient.notices?.map(
        (notice) => `→ ${notice.to}: ${describeNotice(notice)} (${formatStatus(notice.status)})`,
      ),
    ]),
  ];
}

const formatTimeline = ({ hops, timeline }: Trace): Lines => [
  hops.length > 0 && ['', hops.map(formatHop)],
  '',
  timeline.map(formatStep),
];

const formatActor = (actor: string): string =>
  actor === 'cli' ? 'the command line' : actor.replace(/^operator\//, '');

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

const METHODS: Readonly<Record<string, string>> = {
  smime: 'S/MIME',
  openpgp: 'OpenPGP',
  pdf: 'a PDF password',
  webmail: 'webmail',
  tls: 'verified TLS',
};

const formatMethods = (methods: readonly string[]): string =>
  methods.map((method) => METHODS[method] ?? method).join(', ');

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
    case 'precaution':
      return `Encrypted as a precaution with ${formatMethods([summary.method])}: ${rule} found weak evidence of confidential content.`;
    case 'precaution-not-possible':
      return `Not encrypted: ${rule} found only weak evidence of confidential content, and none of its methods (${formatMethods(summary.missing)}) was possible.`;
    case 'encrypted-before':
      return 'Not encrypted again: the sender had already encrypted it.';
    case 'not-possible':
      return `Not encrypted: encryption with ${formatMethods(summary.missing)} was not possible, and ${rule} allows sending it unencrypted.`;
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
    case 'recall-request':
      return 'Processed as a recall request, and not delivered. The trace of the original message shows the result.';
    case 'recalled':
      return 'Recalled by the sender before delivery.';
    case 'discarded-by-sender':
      return 'Not sent: the sender was asked, and chose not to send it.';
    case 'held':
      if (parseQuarantineReason(summary.why) === 'awaits-sender') return "Waiting for the sender's answer.";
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
  const step = notice ? `${notice} ${STEPS[what]}` : STEPS[what];
  const transport = transportSecurity ? `, over ${printable(transportSecurity)}` : '';
  return `${formatTime(atMs)} ${elapsed}  ${step}${actor}${reply && `: ${reply}`}${to}${transport}`;
}
