/**
 * What follows from the answers of next hops: marks, reports, the next attempt, the end of a mail.
 *
 * The order is the promise: a report is durable in the queue before its recipient is marked as failed; a mark is durable
 * before the file is removed. So a crash repeats a step or a delivery whose mark was not yet written, and loses nothing.
 */

import type { PatienceOf } from '#node/mail/routing/mailer-table.ts';
import { type Answer, answerOfReply, ownAnswer } from '#node/mail/smtp-client/delivery-result.ts';
import { type Cancellation, QUARANTINED, type QueuedState } from '#node/storage/queue/queue-state.ts';
import { QueueWriteError } from '#node/storage/queue/queue-writer.ts';
import type { SpareKeeper } from '#node/storage/spool/spare-files.ts';
import { spoolIdIn } from '#node/storage/spool/spool-id.ts';
import {
  noteAnswer,
  type Round,
  recipientAt,
  stateAfter,
  stateDuring,
  waitingOf,
} from './attempts/attempt.ts';
import { roundMarks } from './attempts/attempt-checkpoints.ts';
import { type FollowPorts, isFollowed } from './attempts/follow-up.ts';
import { nextStep } from './attempts/retry-schedule.ts';
import type { Link } from './connections/connection.ts';
import { domainPattern } from './domain-pattern.ts';
import type { SendTrace, SendTraceRecord } from './queue/send-trace.ts';
import type { StateJournal } from './queue/state-journal.ts';
import { CANCELLED_TEXTS, isWanted, type ReportKind, type Reports } from './reports.ts';

/** RFC 7372: DKIM, SPF and reverse DNS. 5.7.27 is a sender domain with a null MX (RFC 7505). */
const FAILED_CHECK = /^5\.7\.2[0-7]$/;
/** Exim has no enhanced status codes. */
const POLICY = /^5\.(?:7\.\d+|0\.0)$/;
const VERDICT = /\b(?:SPF|DMARC|spam(?:assassin)?|phish\w*|virus\w*|malware|infected)\b/i;
/** Default replies of filters that name no such verdict: rspamd, Gmail, Proxmox, Postfix's header checks and milters, Exim. */
const CONTENT_VERDICT =
  /\b(?:GTUBE|unsolicited|junk|spoof\w*|forged|DKIM|policy reasons|(?:content|command) rejected|administrative prohibition)\b/i;
const ADDRESS_OR_HOST = /\S*@\S*|[\w-]+(?:\.[\w-]+)+/g;

export interface SettlementPorts extends FollowPorts {
  readonly journal: StateJournal;
  readonly reports: Reports;
  readonly trace: SendTrace;
  readonly delayNoticeAfterMs: number;
  readonly patienceOf: PatienceOf;
  /** Of held reports to strangers. */
  readonly lifetimeMs: number;
  readonly now: () => number;
  readonly pathOf: (queueId: string) => string;
  readonly spares: SpareKeeper;
}

export interface Settlement {
  /** The answers of one destination for the recipients at `indices`. `link` is null when none was reached. */
  answered(
    round: Round,
    indices: readonly number[],
    answers: readonly Answer[],
    link: Link | null,
    /** Others of this destination are still to come: what is known is marked now. */
    more?: boolean,
  ): Promise<void>;
  /** All destinations have answered: the mail is done, or waits. */
  ended(round: Round): Promise<void>;
  /** The mail leaves the queue without having been delivered. */
  removed(queueId: string): Promise<void>;
  /** A held report whose time is over leaves the queue, with a line in the trace. */
  expired(state: QueuedState): Promise<void>;
  /** Removes the file of a mail that has left already. */
  dropFile(queueId: string): void;
}

export function settlement(ports: SettlementPorts): Settlement {
  const { journal, reports, now } = ports;
  const mark = roundMarks(journal, now);

  function trace(
    round: Round,
    event: SendTraceRecord['event'],
    recipients: readonly string[],
    reply: string,
    via: Partial<Pick<Link, 'nextHop' | 'tls' | 'proof'>> | null,
    asked: Pick<SendTraceRecord, 'by' | 'reason'> = {},
  ): void {
    if (recipients.length === 0) return;
    ports.trace({
      atMs: now(),
      event,
      spoolId: round.header.spoolId,
      queueId: round.queueId,
      traceId: round.header.traceId,
      recipients,
      nextHop: via?.nextHop ?? '',
      reply,
      tls: via?.tls ?? null,
      ...(via?.proof && { proof: via.proof }),
      attempts: round.attempts,
      ...asked,
    });
  }

  /** One record for each server and answer, so that every recipient is shown with its own. */
  function traceAnswers(
    round: Round,
    event: SendTraceRecord['event'],
    indices: readonly number[],
    answers: readonly Answer[],
    { link = null, prefix = '', asked = {} }: TraceDetails = {},
  ): void {
    const groups = Map.groupBy(indices, (_, n) => `${answers[n]?.nextHop ?? ''}\n${answers[n]?.text}`);
    for (const [key, group] of groups) {
      const [nextHop = '', text] = key.split('\n');
      trace(round, event, addresses(round, group), `${prefix}${text}`, link ?? { nextHop }, asked);
    }
  }

  /** False: the queue could not take the report now, so its recipients must not be marked yet. */
  async function told(
    round: Round,
    kind: ReportKind,
    indices: readonly number[],
    answers: readonly Answer[],
    serial: string,
    ordered: { readonly bounced?: readonly string[] } = {},
  ): Promise<boolean> {
    const recipients = indices.map((index, n) => ({
      recipient: recipientAt(round, index),
      answer: answers[n] as Answer,
    }));
    const retryUntilMs = kind === 'delayed' ? round.expiresAtMs : null;
    try {
      const report = { kind, about: round.header, recipients, nowMs: now(), retryUntilMs };
      const queueId = await reports.report(report, serial);
      if (queueId !== null)
        ports.news.tell({ type: 'reported', spoolId: round.header.spoolId, queueId, ...ordered });
      return true;
    } catch (error) {
      if (!(error instanceof QueueWriteError)) throw error;
      ports.log.error({ queueId: round.queueId, error: error.message }, 'report cannot be queued');
      return false;
    }
  }

  /** Those of `indices` whose answer has this outcome, with their answers. */
  function only(
    indices: readonly number[],
    answers: readonly Answer[],
    outcome: Answer['outcome'],
  ): [number[], Answer[]] {
    const picked = answers.flatMap((answer, n) => (answer.outcome === outcome ? [n] : []));
    return [picked.map((n) => indices[n] as number), picked.map((n) => answers[n] as Answer)];
  }

  function addresses(round: Round, indices: readonly number[]): string[] {
    return indices.map((index) => recipientAt(round, index).address);
  }

  async function answered(
    round: Round,
    indices: readonly number[],
    given: readonly Answer[],
    link: Link | null,
    more = false,
  ): Promise<void> {
    round.isTried = true;
    const answers = link ? given.map((answer) => ({ ...answer, nextHop: link.nextHop })) : given;
    if (!(await isFollowed(ports, round, answers)))
      return answered(
        round,
        indices,
        indices.map(() => NOT_FOLLOWED),
        link,
        more,
      );
    const [done, doneAnswers] = only(indices, answers, 'accepted');
    const [failed, failedAnswers] = only(indices, answers, 'refused');
    const [later, laterAnswers] = only(indices, answers, 'later');
    const serialOf = ([first]: readonly number[]): string => `${round.attempts}.${first ?? 0}`; // Answered once a round.
    trace(round, 'delivered', addresses(round, done), doneAnswers[0]?.text ?? '', link);
    if (link && !link.offer.dsn) await told(round, 'relayed', done, doneAnswers, `r${serialOf(done)}`);
    for (const [n, index] of done.entries()) noteAnswer(round, index, doneAnswers[n] as Answer);
    const { queueId } = round;
    // Who is still to be told that it is there has not got it yet: another gateway that takes over goes on with that.
    if (done.length > 0 && !round.header.then) {
      ports.news.tell({
        type: 'delivered',
        spoolId: round.header.spoolId,
        queueId,
        to: addresses(round, done),
      });
    }
    for (const [n, index] of later.entries()) noteAnswer(round, index, laterAnswers[n] as Answer);
    if (round.header.unverifiedSender && failedAnswers.some(isFilterRejection)) round.isFiltered = true;
    if (!mayBounce(round)) {
      for (const [n, index] of failed.entries()) keep(round, index, failedAnswers[n] as Answer);
    } else if (
      failed.length > 0 &&
      (await told(round, 'failed', failed, failedAnswers, `f${serialOf(failed)}`))
    ) {
      traceAnswers(round, 'bounced', failed, failedAnswers, { link });
      for (const [n, index] of failed.entries()) noteAnswer(round, index, failedAnswers[n] as Answer);
    }
    // With other recipients still under way the marks cannot wait for them.
    if ((round.openJobs > 1 || more) && done.length + failed.length > 0) await mark(round);
  }

  async function ended(round: Round): Promise<void> {
    const postponed: Cancellation[] = [];
    for (const one of round.cancellations) if (!(await cancel(round, one))) postponed.push(one);
    round.cancellations = postponed;
    const waiting = waitingOf(round);
    if (waiting.length === 0) return leave(round.queueId);
    // The last deferral may have been for a recipient whom the next server has accepted since.
    const reasons = waiting.flatMap((index) => round.recipients[index]?.answer || []);
    if (round.isTried && !round.unreadable && !reasons.includes(round.lastAnswer))
      round.lastAnswer = reasons.at(-1) ?? NOT_TRIED;
    if (round.held || round.unreadable) return journal.put({ ...stateDuring(round, now()), held: true });
    const step = nextStep(round, waiting, now(), ports);
    const undeliverable = new Set([...round.kept, ...step.over]);
    if (undeliverable.size > 0 && isReport(round) && suspicionOf(round) === null)
      return holdReport(round, waiting);
    // Recipients that are only deferred are retried first.
    if (!mayBounce(round) && waiting.every((index) => undeliverable.has(index)))
      return quarantine(round, waiting);
    if (step.over.length > 0 && mayBounce(round)) {
      const isAll = step.over.length === waiting.length;
      if ((await giveUp(round, step.over, isAll ? 'x' : `x${step.over[0]}`)) && isAll)
        return leave(round.queueId);
    }
    const left = waitingOf(round);
    const answers = lastAnswersOf(round, left);
    const delayTold =
      round.delayTold ||
      (step.tellDelay && !round.isFiltered && (await told(round, 'delayed', left, answers, 'd')));
    if (round.isTried) traceAnswers(round, 'deferred', left, answers);
    else round.attempts -= 1; // It only waits for its turn.
    if (delayTold && !round.delayTold) {
      const reported = left.filter((index) => isWanted('delayed', round.header, recipientAt(round, index)));
      trace(round, 'delayed', addresses(round, reported), '', null);
    }
    await journal.put(stateAfter(round, { nextAtMs: step.nextAtMs, held: false, delayTold }));
  }

  /** Returns false when the bounce cannot be queued at the moment. */
  async function cancel(round: Round, { act, domain, text, by, reason }: Cancellation): Promise<boolean> {
    const fits = domain === undefined ? () => true : domainPattern(domain).fits;
    const indices = waitingOf(round).filter((index) => fits(recipientAt(round, index).address));
    if (indices.length === 0 || (act === 'return' && isReport(round))) return true;
    const answers = indices.map((index): Answer => {
      const last = text ? ownAnswer('refused', '5.7.1', text) : lastAnswerOf(round, index);
      const said = act === 'return' && last.text === NOT_TRIED ? CANCELLED_TEXTS.en : last.text;
      return { ...last, text: said, outcome: 'refused', status: text ? '5.7.1' : '4.4.7' };
    });
    const asked = { ...(by ? { by } : {}), ...(reason ? { reason } : {}) };
    if (act === 'delete') trace(round, 'removed', addresses(round, indices), '', null, asked);
    else if (
      await told(round, 'failed', indices, answers, `b${indices[0]}`, { bounced: addresses(round, indices) })
    )
      traceAnswers(round, 'bounced', indices, answers, { asked });
    else return false;
    for (const [n, index] of indices.entries()) noteAnswer(round, index, answers[n] as Answer);
    return true;
  }

  /**
   * A report about a report would go round in circles (RFC 3461 §6), so an operator is told instead: it waits in the
   * queue, where an alarm counts it. One to a stranger, or by one, goes after a while: senders of spam never take theirs. A copy that a
   * rule sends beside the mail waits the same way, and stays.
   */
  async function holdReport(round: Round, waiting: readonly number[]): Promise<void> {
    const { queueId, delayTold } = round;
    const { zone, kind } = round.header;
    const isStrangers = kind === 'mail' || (zone === 'outside' && kind !== 'copy');
    const until = isStrangers ? { heldUntilMs: now() + ports.lifetimeMs } : {};
    ports.log.error({ queueId, answer: round.lastAnswer }, 'a report cannot be delivered, held');
    traceAnswers(round, 'held', waiting, lastAnswersOf(round, waiting));
    await journal.put(stateAfter(round, { nextAtMs: now(), held: true, delayTold, ...until }));
  }

  /** A bounce would reach somebody who never sent the message (RFC 5321 §6.2). An administrator decides. */
  async function quarantine(round: Round, waiting: readonly number[]): Promise<void> {
    const { queueId, delayTold } = round;
    const why = suspicionOf(round);
    const prefix = `${QUARANTINED}, not bounced, because ${why}: `;
    const answers = lastAnswersOf(round, waiting);
    ports.log.warn({ queueId, why }, 'undeliverable message quarantined');
    traceAnswers(round, 'held', waiting, answers, { prefix });
    round.lastAnswer = `${prefix}${answers[0]?.text}`;
    await journal.put(stateAfter(round, { nextAtMs: now(), held: true, delayTold }));
  }

  async function expired(state: QueuedState): Promise<void> {
    const { queueId, spoolId, traceId, attempts } = state;
    const recipients = state.recipients.map(({ address }) => address);
    const reply = `expired: ${state.lastAnswer}`;
    const whose = { queueId, spoolId, traceId, recipients, attempts, by: 'lifetime' };
    ports.trace({ atMs: now(), event: 'removed', nextHop: '', reply, tls: null, ...whose });
    await leave(queueId);
  }

  async function giveUp(round: Round, over: readonly number[], serial: string): Promise<boolean> {
    // RFC 3463 §3.5: X.4.7, delivery time expired.
    const expired = over.map(
      (index): Answer => ({ ...lastAnswerOf(round, index), outcome: 'refused', status: '4.4.7' }),
    );
    if (!(await told(round, 'failed', over, expired, serial))) return false;
    traceAnswers(round, 'bounced', over, expired, { prefix: 'lifetime over: ' });
    for (const [n, index] of over.entries()) noteAnswer(round, index, expired[n] as Answer);
    return true;
  }

  async function leave(queueId: string): Promise<void> {
    await journal.gone(queueId);
    dropFile(queueId);
    const spoolId = spoolIdIn(queueId);
    if (spoolId !== null) ports.news.tell({ type: 'gone', spoolId, queueId });
  }

  function dropFile(queueId: string): void {
    ports.spares.end(ports.pathOf(queueId)).catch((error: Error) => {
      ports.log.warn({ queueId, error: error.message }, 'a mail that has left cannot be removed');
    });
  }

  return { answered, ended, removed: leave, expired, dropFile };
}

interface TraceDetails {
  readonly link?: Link | null;
  readonly prefix?: string;
  readonly asked?: Pick<SendTraceRecord, 'by' | 'reason'>;
}

const NOT_FOLLOWED = ownAnswer('later', '4.3.1', 'what follows this mail cannot be queued now');

/** Also one that another server wrote: nobody can be told that it did not arrive. */
function isReport({ header }: Round): boolean {
  return header.kind !== 'mail' || header.envelope.sender === null;
}

const NOT_TRIED = 'not tried yet';

/** Why a bounce would probably reach a bystander; null when nothing suggests it. */
function suspicionOf({ header, isFiltered }: Round): string | null {
  if (header.kind !== 'mail') return null;
  if (header.forgedSender !== undefined) return `the sender is forged (${header.forgedSender})`;
  return isFiltered ? 'a filter rejected it and the sender may be forged' : null;
}

const mayBounce = (round: Round): boolean => !isReport(round) && suspicionOf(round) === null;

/** It stays to be sent, should an operator release it. */
function keep(round: Round, index: number, answer: Answer): void {
  noteAnswer(round, index, { ...answer, outcome: 'later' });
  round.kept.add(index);
}

/** The queue keeps the text of each recipient's last answer, and its server. */
function lastAnswerOf(round: Round, index: number): Answer {
  const { answer, nextHop } = round.recipients[index] ?? {};
  const isShared = !answer && round.recipients.every((other) => other.answer === '');
  const text = (isShared ? round.lastAnswer : answer) || NOT_TRIED;
  const last = /^[45]\d\d[ -]/.test(text) ? answerOfReply(text, false) : ownAnswer('later', '4.4.1', text);
  // A 5xx that was treated as temporary, such as a 554 greeting, must not read as a failure in a delay notice.
  return { ...last, status: last.status.replace(/^5/, '4'), ...(nextHop && { nextHop }) };
}

const lastAnswersOf = (round: Round, indices: readonly number[]): Answer[] =>
  indices.map((index) => lastAnswerOf(round, index));

/** Recognises the reply of a spam or virus filter. What it rejects mostly has a forged sender. Pure. */
function isFilterRejection({ remote, status, stage, text }: Answer): boolean {
  if (!remote) return false;
  if (FAILED_CHECK.test(status)) return true;
  if (!POLICY.test(status) && !text.startsWith('554')) return false;
  const words = text.replace(ADDRESS_OR_HOST, ' ');
  return VERDICT.test(words) || (stage === 'data' && CONTENT_VERDICT.test(words));
}
