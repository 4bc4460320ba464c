/** Finds the webmail copies of a message in its trace, so that its sender or an operator can recall them. */

import { setTimeout as sleep } from 'node:timers/promises';
import { addressKey } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { isRecallFailure, RECALL_REQUEST_REASON } from '#domain/partners/webmail/recall-command.ts';
import { findWaitCause, toDeliveryStatus } from '#node/history/traces/model/author-status.ts';
import type {
  CopyTrace,
  MessageRow,
  MessageTrace,
  RecipientTrace,
} from '#node/history/traces/model/trace-model.ts';
import type { ClusterTraces } from '#node/history/traces/queries/cluster-traces.ts';
import { classifyProtection } from '#node/storage/trace/protection-label.ts';
import type {
  LatestQuery,
  OnlineCopy,
  SentMessage,
  SentMessages,
  SentRecipient,
} from '#node/storage/trace/sent-messages.ts';

const TOPIC_DAYS = 30;
const CANDIDATES_MAX = 20;
/** Captures the spool ID and copy number, without the digests that follow them. */
const QUEUE_ID_PATTERN = /^(.+\.\d+)(?:-[0-9a-f]{12})?\.[0-9a-f]{12}$/;
/** Outlook can send a replacement with the same subject together with the recall. */
const REPLACEMENT_WINDOW_MS = 10_000;
/** How often, and at what interval, a recall looks for a message that is not indexed or processed yet. */
const ATTEMPTS_MAX = 10;
const RETRY_MS = 500;

type Traces = Pick<ClusterTraces, 'get' | 'search'>;

export function createSentMessageFinder(traces: Traces): SentMessages {
  async function byId(spoolId: string): Promise<SentMessage | null> {
    const { mail: trace } = await traces.get(spoolId);
    return trace && toSentMessage(trace);
  }
  return {
    byId,
    async latest(query) {
      for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
        const message = await findLatest(traces, query);
        if (message !== 'pending') return message;
        await sleep(RETRY_MS);
      }
      throw Object.assign(new Error('the latest message is not known yet'), { code: 'unavailable' });
    },
    async noticeProgress(traceId) {
      const { status = 'queued' } = (await traces.get(traceId)).mail ?? {};
      if (status === 'queued') return 'untried';
      return status === 'delivered' ? 'delivered' : 'undelivered';
    },
    async byTopic({ topic, recipient, atMs }) {
      const { rows } = await traces.search({
        search: topic,
        to: recipient,
        state: null,
        before: null,
        limit: CANDIDATES_MAX,
        sinceMs: atMs - TOPIC_DAYS * DAY_MS,
      });
      const earlier = rows.filter((row) => row.atMs <= atMs);
      const recentAfterMs = atMs - REPLACEMENT_WINDOW_MS;
      const older = earlier.filter((row) => row.atMs <= recentAfterMs).sort((a, b) => b.atMs - a.atMs);
      // Among the recent messages, the oldest is the original and any later one its replacement.
      const recent = earlier.filter((row) => row.atMs > recentAfterMs).sort((a, b) => a.atMs - b.atMs);
      for (const { spoolId } of [...older, ...recent]) {
        const message = await byId(spoolId);
        // The search also matches a Message-ID, which the sender chooses, and the beginning of an address.
        const match = message?.recipients.find(
          (sent) => addressKey(sent.address) === addressKey(recipient) && hasTopic(sent, topic),
        );
        if (message && match) return { ...message, recipients: [match] };
      }
      return null;
    },
  };
}

const hasTopic = ({ copies, waitingTopic }: SentRecipient, topic: string): boolean =>
  waitingTopic === topic || copies.some((copy) => copy.topic === topic);

const isSameAddress = (a: string | null | undefined, b: string): boolean =>
  addressKey(a ?? '') === addressKey(b);

/** Passes over no message that the sender could mean, since an older one would then be recalled in its place. */
async function findLatest(traces: Traces, query: LatestQuery): Promise<SentMessage | null | 'pending'> {
  // The request's own trace shows that the index has caught up.
  if ((await traces.get(query.requestId)).mail === null) return 'pending';
  const candidates = await listCandidates(traces, query);
  if (candidates === null) return 'pending';
  for (const { spoolId, atMs, sender, status } of candidates) {
    const hasSameSender = isSameAddress(sender, query.sender);
    const { mail } = await traces.get(spoolId);
    const trace = mail?.decision?.recipients.find((entry) => isSameAddress(entry.recipient, query.recipient));
    if (!trace && hasSameSender) return status === 'processing' ? 'pending' : null;
    if (!trace || isRecallRequest(trace)) continue;
    const sent = toSentRecipient(trace);
    const isMeant = isMeantBy(query, sent, hasSameSender);
    if (isMeant === 'unknown') return null;
    if (isMeant === 'yes') return { spoolId, atMs, recipients: [sent] };
  }
  return null;
}

/** A trace has the author only once the message is in webmail, and the topic also while it waits for its sender. */
function isMeantBy(
  { author, sender, topic }: LatestQuery,
  sent: SentRecipient,
  hasSameSender: boolean,
): 'yes' | 'no' | 'unknown' {
  const { copies, status, waitingTopic } = sent;
  if (topic !== null) {
    if (hasTopic(sent, topic)) return 'yes';
    return hasSameSender && status === 'waiting' && !waitingTopic ? 'unknown' : 'no';
  }
  if (copies.some((copy) => isSameAddress(copy.author, author))) return 'yes';
  if (!hasSameSender) return 'no';
  // An application or an assistant uses one envelope sender for several authors.
  return isSameAddress(sender, author) ? 'yes' : 'unknown';
}

const isRecallRequest = ({ reasons, why }: RecipientTrace): boolean =>
  reasons.includes(RECALL_REQUEST_REASON) || isRecallFailure(why);

/**
 * The earlier messages to the recipient, newest first: those of the envelope sender, and those in webmail, whose traces name the
 * author. Null if a gateway's traces are out of reach.
 */
async function listCandidates(
  traces: Traces,
  { requestId, sender, recipient, topic, atMs }: LatestQuery,
): Promise<MessageRow[] | null> {
  const search = {
    search: '',
    to: recipient,
    state: null,
    before: null,
    limit: CANDIDATES_MAX,
    sinceMs: atMs - TOPIC_DAYS * DAY_MS,
    untilMs: atMs,
  };
  const pages = await Promise.all([
    traces.search({ ...search, from: sender }),
    traces.search(topic === null ? { ...search, left: 'webmail' } : { ...search, search: topic }),
  ]);
  if (pages.some(({ silent }) => silent.some(({ hasCopy }) => !hasCopy))) return null;
  const rows = new Map(pages.flatMap((page) => page.rows).map((row) => [row.spoolId, row]));
  // The search also matches the beginning of an address.
  const isToRecipient = ({ recipients }: MessageRow): boolean =>
    recipients.some((address) => isSameAddress(address, recipient));
  return [...rows.values()]
    .filter((row) => row.spoolId !== requestId && row.zone !== 'outside' && !row.notice && isToRecipient(row))
    .sort((a, b) => b.atMs - a.atMs);
}

/** Null until the pipeline has processed the message. */
const toSentMessage = ({ spoolId, atMs, decision }: MessageTrace): SentMessage | null =>
  decision && { spoolId, atMs, recipients: decision.recipients.map(toSentRecipient) };

const hasFailed = (status: RecipientTrace['status']): boolean => status === 'bounced' || status === 'deleted';

function toSentRecipient(trace: RecipientTrace): SentRecipient {
  const { recipient, end, status, missing, copies, mailbox = [] } = trace;
  const hasExpired = mailbox.some(({ act }) => act === 'ended');
  // A message whose notification has bounced is in the mailbox nevertheless. So is the online part of an email that bounced later.
  const isBouncedLater = copies.some(({ attempts }) => attempts.some(({ isLate }) => isLate));
  const isLost = !missing && !hasExpired && !isBouncedLater && hasFailed(status);
  // The sender cannot recall an extra copy that a rule made for another address.
  const ownCopies = copies.filter(({ deliverTo }) => deliverTo === recipient);
  const sendStatus = end === 'hold' ? 'waiting' : 'sent';
  return {
    address: recipient,
    status: isLost ? 'not-sent' : sendStatus,
    delivery: toDeliveryStatus(trace),
    waitCause: findWaitCause(trace),
    waitingTopic: trace.waitingTopic,
    hasUnverifiedBounce: trace.hasUnverifiedBounce,
    copies: toOnlineCopies(ownCopies.length > 0 ? ownCopies : copies),
    readAtMs: mailbox.find(({ act }) => act === 'read' || act === 'answered')?.atMs ?? null,
    isDeleted: hasExpired,
    ...(missing?.purpose === 'notification' && hasFailed(missing.status) && { isUnannounced: true }),
    ...(status === 'recalled' && { isRecalled: true }),
  };
}

/** A recipient's copies that are in webmail. */
export function toOnlineCopies(copies: readonly CopyTrace[]): OnlineCopy[] {
  return copies.flatMap(({ queueId, deliverTo: address, protection, webmail }): OnlineCopy[] => {
    const [, copyId] = QUEUE_ID_PATTERN.exec(queueId) ?? [];
    if (protection !== 'webmail' || copyId === undefined) return [];
    const copy = { item: webmail?.item ?? `m.${copyId}`, address };
    if (webmail) return [{ ...webmail, ...copy }];
    // A trace of an earlier version does not name the mailbox, without which a PDF's online copy cannot be found.
    const email = copies.find((other) => other.deliverTo === address && other.protection !== 'webmail');
    if (email && classifyProtection(email.protection) === 'pdf') return [];
    return [{ ...copy, ...(email && { part: 'files' }) }];
  });
}
