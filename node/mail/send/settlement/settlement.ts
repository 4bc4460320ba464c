/**
 * Acts on delivery results: journals them, queues reports, schedules the next attempt and removes finished messages.
 *
 * The order matters. A report is durably queued before its recipient is marked as failed, and that is durable before
 * the file is removed. A crash can therefore repeat a step or a delivery, but never loses anything.
 */

import type { RetryPolicyLookup } from '#node/mail/routing/mailer-table.ts';
import {
  type Attempt,
  recipientAt,
  recordResult,
  toFinalState,
  toInterimState,
  waitingIndices,
} from '#node/mail/send/attempts/attempt.ts';
import { createAttemptCheckpointer } from '#node/mail/send/attempts/attempt-checkpoints.ts';
import { type FollowUpPorts, queueFollowUps } from '#node/mail/send/attempts/follow-up.ts';
import { type ProofPorts, requestProofs } from '#node/mail/send/attempts/request-proofs.ts';
import { planNextStep } from '#node/mail/send/attempts/retry-schedule.ts';
import { type FallbackPorts, fallBack } from '#node/mail/send/attempts/tls-fallback.ts';
import type { Connection } from '#node/mail/send/connections/connection.ts';
import { parseDomainPattern } from '#node/mail/send/queue/domain-pattern.ts';
import type { SendTrace, SendTraceRecord } from '#node/mail/send/queue/send-trace.ts';
import type { StateJournal } from '#node/mail/send/queue/state-journal.ts';
import {
  type DeliveryResult,
  localResult,
  parseReplyResult,
} from '#node/mail/smtp-client/delivery-result.ts';
import type { ClockMonitor } from '#node/platform/clock/clock-watch.ts';
import { formatQuarantinePrefix, isUntried, NOT_TRIED } from '#node/storage/queue/queue-answer.ts';
import { DELAY_NOTICE_SERIAL } from '#node/storage/queue/queue-header.ts';
import type { Cancellation, QueuedState } from '#node/storage/queue/queue-state.ts';
import { QueueWriteError } from '#node/storage/queue/queue-writer.ts';
import type { FileRecycler } from '#node/storage/spool/spare-files.ts';
import { extractSpoolId, toSpoolId } from '#node/storage/spool/spool-id.ts';
import { CANCELLED_TEXTS, type EnqueueReport, isReportRequested, type ReportKind } from './reports.ts';

/** RFC 7372: DKIM, SPF and reverse DNS. 5.7.27 is a sender domain with a null MX (RFC 7505). */
const FAILED_CHECK_STATUS = /^5\.7\.2[0-7]$/;
/** Exim has no enhanced status codes. */
const POLICY_STATUS = /^5\.(?:7\.\d+|0\.0)$/;
const VERDICT = /\b(?:SPF|DMARC|spam(?:assassin)?|phish\w*|virus\w*|malware|infected)\b/i;
/** Default replies of filters that name no such verdict: rspamd, Gmail, Proxmox, Postfix's header checks and milters, Exim. */
const CONTENT_VERDICT =
  /\b(?:GTUBE|unsolicited|junk|spoof\w*|forged|DKIM|policy reasons|(?:content|command) rejected|administrative prohibition)\b/i;
const ADDRESS_OR_HOST = /\S*@\S*|[\w-]+(?:\.[\w-]+)+/g;

export interface SettlementPorts extends FollowUpPorts, FallbackPorts, ProofPorts {
  readonly journal: StateJournal;
  readonly enqueueReport: EnqueueReport;
  readonly trace: SendTrace;
  readonly delayNoticeAfterMs: number;
  readonly getRetryPolicy: RetryPolicyLookup;
  /** How long undeliverable reports to external senders stay on hold. */
  readonly lifetimeMs: number;
  readonly queueFilePath: (queueId: string) => string;
  readonly spares: FileRecycler;
  readonly clock: ClockMonitor;
}

export interface Settlement {
  /** Records one destination's results for the recipients at `indices`. `connection` is null if none was established. */
  applyResults(
    attempt: Attempt,
    indices: readonly number[],
    results: readonly DeliveryResult[],
    connection: Connection | null,
    /** More results from this destination will follow, so journal these now. */
    hasMore?: boolean,
  ): Promise<void>;
  /** Called when all destinations have finished. The message is then removed or deferred. */
  finishAttempt(attempt: Attempt): Promise<void>;
  /** Removes an undelivered message from the queue. */
  removeFromQueue(queueId: string): Promise<void>;
  /** Removes an expired held report and traces that. */
  removeExpired(state: QueuedState): Promise<void>;
  /** Removes the file of a message that has already left, and reports that to the cluster. */
  dropFile(queueId: string): void;
}

export function createSettlement(ports: SettlementPorts): Settlement {
  const { journal, progress, now } = ports;
  const checkpoint = createAttemptCheckpointer(journal, now);

  function trace(
    attempt: Attempt,
    event: SendTraceRecord['event'],
    recipients: readonly string[],
    reply: string,
    via: Partial<Pick<Connection, 'nextHop' | 'tls' | 'proof' | 'evidence'>> | null,
    operator: Pick<SendTraceRecord, 'by' | 'reason'> = {},
  ): void {
    if (recipients.length === 0) return;
    ports.trace({
      atMs: now(),
      event,
      spoolId: attempt.header.spoolId,
      queueId: attempt.queueId,
      traceId: attempt.header.traceId,
      recipients,
      nextHop: via?.nextHop ?? '',
      reply,
      tls: via?.tls ?? null,
      ...(via?.proof && { proof: via.proof }),
      ...(via?.evidence && { evidence: via.evidence }),
      attempts: attempt.attempts,
      ...operator,
    });
  }

  /** Writes one record per server and reply, so that each recipient is shown with its own. */
  function traceResults(
    attempt: Attempt,
    event: SendTraceRecord['event'],
    indices: readonly number[],
    results: readonly DeliveryResult[],
    { connection = null, prefix = '', operator = {} }: TraceDetails = {},
  ): void {
    const groups = Map.groupBy(indices, (_, i) => `${results[i]?.nextHop ?? ''}\n${results[i]?.text}`);
    for (const [key, group] of groups) {
      const [nextHop = '', text] = key.split('\n');
      trace(attempt, event, addressesAt(attempt, group), prefix + text, connection ?? { nextHop }, operator);
    }
  }

  /**
   * Returns false if the report could not be queued, in which case its recipients must not be marked yet.
   * `serial` starts with r (relayed), f (failed), d (delayed), x (expired) or b (bounced by an operator).
   */
  async function queueReport(
    attempt: Attempt,
    kind: ReportKind,
    indices: readonly number[],
    results: readonly DeliveryResult[],
    serial: string,
    operatorBounce: { readonly bounced?: readonly string[] } = {},
  ): Promise<boolean> {
    const recipients = indices.map((index, i) => ({
      recipient: recipientAt(attempt, index),
      result: results[i] as DeliveryResult,
    }));
    const retryUntilMs = kind === 'delayed' ? attempt.expiresAtMs : null;
    try {
      const report = { kind, header: attempt.header, recipients, nowMs: now(), retryUntilMs };
      const queueId = await ports.enqueueReport(report, serial);
      if (queueId !== null)
        progress.notify({ type: 'reported', spoolId: toSpoolId(queueId), queueId, ...operatorBounce });
      return true;
    } catch (error) {
      if (!(error instanceof QueueWriteError)) throw error;
      ports.log.error({ queueId: attempt.queueId, error: error.message }, 'report cannot be queued');
      return false;
    }
  }

  /** The indices and results with this outcome. */
  function withOutcome(
    indices: readonly number[],
    results: readonly DeliveryResult[],
    outcome: DeliveryResult['outcome'],
  ): [number[], DeliveryResult[]] {
    const picked = results.flatMap((result, i) => (result.outcome === outcome ? [i] : []));
    return [picked.map((i) => indices[i] as number), picked.map((i) => results[i] as DeliveryResult)];
  }

  function addressesAt(attempt: Attempt, indices: readonly number[]): string[] {
    return indices.map((index) => recipientAt(attempt, index).address);
  }

  async function applyResults(
    attempt: Attempt,
    indices: readonly number[],
    rawResults: readonly DeliveryResult[],
    connection: Connection | null,
    hasMore = false,
  ): Promise<void> {
    attempt.hasResult = true;
    const [failure] = connection ? [] : rawResults;
    if (failure && attempt.header.tls && (await fallBack(ports, attempt, indices, failure))) {
      traceResults(attempt, 'fallback', indices, rawResults);
      const text = `${FALLBACK_TEXT}: ${failure.text}`;
      for (const index of indices) recordResult(attempt, index, { ...failure, outcome: 'refused', text });
      if (attempt.openJobs > 1) await checkpoint(attempt);
      return;
    }
    const results = connection
      ? rawResults.map((result) => ({ ...result, nextHop: connection.nextHop }))
      : rawResults;
    if (!(await queueFollowUps(ports, attempt, results))) {
      const deferrals = indices.map(() => FOLLOW_UP_FAILED);
      return applyResults(attempt, indices, deferrals, connection, hasMore);
    }
    const [accepted, acceptedResults] = withOutcome(indices, results, 'accepted');
    const [failed, failedResults] = withOutcome(indices, results, 'refused');
    const [deferred, deferredResults] = withOutcome(indices, results, 'deferred');
    const reportSerial = ([first]: readonly number[]): string => `${attempt.attempts}.${first ?? 0}`; // Unique, because a recipient has one final result per attempt.
    trace(attempt, 'delivered', addressesAt(attempt, accepted), acceptedResults[0]?.text ?? '', connection);
    if (connection && !connection.capabilities.dsn)
      await queueReport(attempt, 'relayed', accepted, acceptedResults, `r${reportSerial(accepted)}`);
    if (connection && attempt.header.proof)
      await requestProofs(ports, attempt, accepted, acceptedResults, connection);
    recordResults(attempt, accepted, acceptedResults);
    const { queueId, then: followUps } = attempt.header;
    const spoolId = toSpoolId(queueId);
    // It does not count as delivered until its follow-up has left, so a gateway that takes over sends that.
    if (accepted.length > 0 && !followUps)
      progress.notify({ type: 'delivered', spoolId, queueId, to: addressesAt(attempt, accepted) });
    recordResults(attempt, deferred, deferredResults);
    if (attempt.header.unverifiedSender && failedResults.some(isFilterRejection)) attempt.isFiltered = true;
    if (!mayBounce(attempt)) {
      for (const [i, index] of failed.entries())
        retainRejected(attempt, index, failedResults[i] as DeliveryResult);
    } else if (
      failed.length > 0 &&
      (await queueReport(attempt, 'failed', failed, failedResults, `f${reportSerial(failed)}`))
    ) {
      traceResults(attempt, 'bounced', failed, failedResults, { connection });
      recordResults(attempt, failed, failedResults);
    }
    // While other recipients are still in progress, these results must be journaled now.
    if ((attempt.openJobs > 1 || hasMore) && accepted.length + failed.length > 0) await checkpoint(attempt);
  }

  async function finishAttempt(attempt: Attempt): Promise<void> {
    const postponed: Cancellation[] = [];
    for (const cancellation of attempt.cancellations)
      if (!(await cancel(attempt, cancellation))) postponed.push(cancellation);
    attempt.cancellations = postponed;
    const waiting = waitingIndices(attempt);
    if (waiting.length === 0) return removeFromQueue(attempt.queueId);
    // The last deferral may have been for a recipient whom the next server has accepted since.
    const reasons = waiting.flatMap((index) => attempt.recipients[index]?.answer || []);
    if (attempt.hasResult && !attempt.unreadable && !reasons.includes(attempt.lastReply))
      attempt.lastReply = reasons.at(-1) ?? NOT_TRIED;
    if (attempt.held || attempt.unreadable)
      return journal.put({ ...toInterimState(attempt, now()), held: true });
    const step = planNextStep(
      attempt,
      waiting,
      now(),
      ports,
      ports.clock.slackMs(attempt.header.createdAtMs),
    );
    const undeliverable = new Set([...attempt.unbounceable, ...step.expired]);
    if (undeliverable.size > 0 && isReport(attempt) && backscatterRisk(attempt) === null)
      return holdReport(attempt, waiting);
    // Recipients that are only deferred are retried first.
    if (!mayBounce(attempt) && waiting.every((index) => undeliverable.has(index)))
      return quarantine(attempt, waiting);
    if (step.expired.length > 0 && mayBounce(attempt)) {
      const haveAllExpired = step.expired.length === waiting.length;
      if (
        (await giveUp(attempt, step.expired, haveAllExpired ? 'x' : `x${step.expired[0]}`)) &&
        haveAllExpired
      )
        return removeFromQueue(attempt.queueId);
    }
    const remaining = waitingIndices(attempt);
    const results = getLastResults(attempt, remaining);
    const delayNotified =
      attempt.delayNotified ||
      (step.notifyDelay &&
        !attempt.isFiltered &&
        (await queueReport(attempt, 'delayed', remaining, results, DELAY_NOTICE_SERIAL)));
    if (attempt.hasResult) traceResults(attempt, 'deferred', remaining, results);
    else attempt.attempts -= 1; // It was only waiting for capacity.
    if (delayNotified && !attempt.delayNotified) {
      const reported = remaining.filter((index) =>
        isReportRequested('delayed', attempt.header, recipientAt(attempt, index)),
      );
      trace(attempt, 'delayed', addressesAt(attempt, reported), '', null);
    }
    await journal.put(toFinalState(attempt, { nextAtMs: step.nextAtMs, held: false, delayNotified }));
  }

  /** Returns false when the bounce cannot be queued at the moment. */
  async function cancel(attempt: Attempt, { act, domain, text, by, reason }: Cancellation): Promise<boolean> {
    const matches = domain === undefined ? () => true : parseDomainPattern(domain).matches;
    const indices = waitingIndices(attempt).filter((index) => matches(recipientAt(attempt, index).address));
    if (indices.length === 0 || (act === 'return' && isReport(attempt))) return true;
    const results = indices.map((index): DeliveryResult => {
      const last = text ? localResult('refused', '5.7.1', text) : getLastResult(attempt, index);
      const responseText = act === 'return' && isUntried(last.text) ? CANCELLED_TEXTS.en : last.text;
      return { ...last, text: responseText, outcome: 'refused', status: text ? '5.7.1' : '4.4.7' };
    });
    const operator = { ...(by ? { by } : {}), ...(reason ? { reason } : {}) };
    const affected = addressesAt(attempt, indices);
    if (act === 'delete') trace(attempt, 'removed', affected, '', null, operator);
    else if (await queueReport(attempt, 'failed', indices, results, `b${indices[0]}`, { bounced: affected }))
      traceResults(attempt, 'bounced', indices, markUnreported(attempt, indices, results), { operator });
    else return false;
    recordResults(attempt, indices, results);
    return true;
  }

  /**
   * An undeliverable report cannot be bounced (RFC 3461 §6), so it is put on hold, which raises an alert. Reports to or
   * from external senders expire, because spammers never accept theirs. An extra copy made by a rule is held likewise,
   * but does not expire.
   */
  async function holdReport(attempt: Attempt, waiting: readonly number[]): Promise<void> {
    const { queueId, delayNotified } = attempt;
    const { zone, kind, expiresAtMs = Number.POSITIVE_INFINITY } = attempt.header;
    const isExternal = kind === 'mail' || (zone === 'outside' && kind !== 'copy');
    // A one-time code is of no use after its own expiry.
    const expiry = isExternal ? { heldUntilMs: Math.min(now() + ports.lifetimeMs, expiresAtMs) } : {};
    ports.log.error({ queueId, answer: attempt.lastReply }, 'undeliverable report put on hold');
    traceResults(attempt, 'held', waiting, getLastResults(attempt, waiting));
    await journal.put(toFinalState(attempt, { nextAtMs: now(), held: true, delayNotified, ...expiry }));
  }

  /** A bounce would reach somebody who never sent the message (RFC 5321 §6.2). An administrator decides. */
  async function quarantine(attempt: Attempt, waiting: readonly number[]): Promise<void> {
    const { queueId, delayNotified } = attempt;
    const reason = backscatterRisk(attempt)!;
    const prefix = formatQuarantinePrefix(reason);
    const results = getLastResults(attempt, waiting);
    ports.log.warn({ queueId, why: reason }, 'undeliverable message quarantined');
    traceResults(attempt, 'held', waiting, results, { prefix });
    attempt.lastReply = `${prefix}${results[0]?.text}`;
    await journal.put(toFinalState(attempt, { nextAtMs: now(), held: true, delayNotified }));
  }

  async function removeExpired(state: QueuedState): Promise<void> {
    const { queueId, spoolId, traceId, attempts } = state;
    const recipients = state.recipients.map(({ address }) => address);
    const reply = `expired: ${state.lastAnswer}`;
    const fields = { queueId, spoolId, traceId, recipients, attempts, by: 'lifetime' };
    ports.trace({ atMs: now(), event: 'removed', nextHop: '', reply, tls: null, ...fields });
    await removeFromQueue(queueId);
  }

  async function giveUp(
    attempt: Attempt,
    expiredIndices: readonly number[],
    serial: string,
  ): Promise<boolean> {
    // X.4.7, delivery time expired (RFC 3463 §3.5).
    const expiredResults = expiredIndices.map(
      (index): DeliveryResult => ({ ...getLastResult(attempt, index), outcome: 'refused', status: '4.4.7' }),
    );
    if (!(await queueReport(attempt, 'failed', expiredIndices, expiredResults, serial))) return false;
    traceResults(attempt, 'bounced', expiredIndices, expiredResults, { prefix: 'lifetime over: ' });
    recordResults(attempt, expiredIndices, expiredResults);
    return true;
  }

  async function removeFromQueue(queueId: string): Promise<void> {
    await journal.markFinished(queueId);
    dropFile(queueId);
  }

  function dropFile(queueId: string): void {
    ports.spares.recycle(ports.queueFilePath(queueId)).catch((error: Error) => {
      ports.log.warn({ queueId, error: error.message }, 'cannot remove the queue file of a finished message');
    });
    const spoolId = extractSpoolId(queueId);
    if (spoolId !== null) progress.notify({ type: 'dequeued', spoolId, queueId });
  }

  return { applyResults, finishAttempt, removeFromQueue, removeExpired, dropFile };
}

interface TraceDetails {
  readonly connection?: Connection | null;
  readonly prefix?: string;
  readonly operator?: Pick<SendTraceRecord, 'by' | 'reason'>;
}

const FOLLOW_UP_FAILED = localResult('deferred', '4.3.1', 'cannot queue the follow-up message at the moment');

/** Includes reports from other servers, which have no sender to bounce to. */
function isReport({ header }: Attempt): boolean {
  return header.kind !== 'mail' || header.envelope.sender === null;
}

const FALLBACK_TEXT = 'passed on to the next encryption method';

/** Why a bounce would probably reach a bystander; null when nothing suggests it. */
function backscatterRisk({ header, isFiltered }: Attempt): string | null {
  if (header.kind !== 'mail') return null;
  if (header.forgedSender !== undefined) return `the sender is forged (${header.forgedSender})`;
  return isFiltered ? 'a filter rejected it and the sender may be forged' : null;
}

const mayBounce = (attempt: Attempt): boolean => !isReport(attempt) && backscatterRisk(attempt) === null;

function recordResults(
  attempt: Attempt,
  indices: readonly number[],
  results: readonly DeliveryResult[],
): void {
  for (const [i, index] of indices.entries()) recordResult(attempt, index, results[i] as DeliveryResult);
}

/** For the trace: notes which failures are not reported to the sender (RFC 3461 §4.1). */
const markUnreported = (
  attempt: Attempt,
  indices: readonly number[],
  results: readonly DeliveryResult[],
): DeliveryResult[] =>
  results.map((result, i) =>
    isReportRequested('failed', attempt.header, recipientAt(attempt, indices[i] as number))
      ? result
      : { ...result, text: `no report sent, at the sender's request: ${result.text}` },
  );

/** Keeps a rejected recipient queued, in case an operator releases the message. */
function retainRejected(attempt: Attempt, index: number, result: DeliveryResult): void {
  recordResult(attempt, index, { ...result, outcome: 'deferred' });
  attempt.unbounceable.add(index);
}

/** Reconstructs a recipient's last result from the text and server stored in the journal. */
function getLastResult(attempt: Attempt, index: number): DeliveryResult {
  const { answer: recipientReply, nextHop } = attempt.recipients[index] ?? {};
  const usesMessageReply = !recipientReply && attempt.recipients.every((other) => other.answer === '');
  const text = (usesMessageReply ? attempt.lastReply : recipientReply) || NOT_TRIED;
  const last = /^[45]\d\d[ -]/.test(text)
    ? parseReplyResult(text, false)
    : localResult('deferred', '4.4.1', text);
  // A 5xx that was treated as temporary, such as a 554 greeting, must not read as a failure in a delay notice.
  return { ...last, status: last.status.replace(/^5/, '4'), ...(nextHop && { nextHop }) };
}

const getLastResults = (attempt: Attempt, indices: readonly number[]): DeliveryResult[] =>
  indices.map((index) => getLastResult(attempt, index));

/** Recognises a spam or virus filter's reply. Such messages usually have a forged sender. Pure. */
function isFilterRejection({ remote, status, stage, text }: DeliveryResult): boolean {
  if (!remote) return false;
  if (FAILED_CHECK_STATUS.test(status)) return true;
  if (!POLICY_STATUS.test(status) && !text.startsWith('554')) return false;
  const replyText = text.replace(ADDRESS_OR_HOST, ' ');
  return VERDICT.test(replyText) || (stage === 'data' && CONTENT_VERDICT.test(replyText));
}
