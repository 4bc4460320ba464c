/**
 * Looks up whether a message belongs to a protected conversation.
 * Marks are bit flags, stored by Message-ID, that record how an earlier message was protected.
 */

import { join } from 'node:path';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { parseConversationReference } from '#domain/mail/conversation-reference.ts';
import { listCandidates } from '#domain/mail/subject-phrases.ts';
import {
  BARE_FORWARD_KEY,
  isSubjectKey,
  TAG_KEY,
  toFallbackKey,
  toNoticeKey,
  UNREADABLE_MESSAGE_KEY,
} from '#domain/mail/thread-keys.ts';
import { CONVERSATION_MARK, type ConversationFlags } from '#domain/policy/planning/conversation-marks.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { FactsRequest, FactsResponse } from '#node/mail/pipeline/contracts/facts.ts';
import type { MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import { createRetentionClock } from '#node/platform/clock/retention-clock.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Request } from '#node/platform/ipc/port.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import type { MarkStore } from '#node/storage/conversations/mark-store.ts';
import { parseNoticeMessageId } from '#node/storage/trace/notice-trace.ts';
import { findHiddenSubject, listSupersededKeys, recordHiddenSubject } from './hidden-subjects.ts';
import { isPresumedProtected, parentDomain } from './presumed-conversations.ts';
import type { ReplyOrder, ReplyWait } from './reply-order.ts';

const VISITOR_ID = /^<\w{26}\.secure-contact@/i;
const PORTAL_ID = /^<[0-9A-HJKMNP-TV-Z]{26}@(.+)>$/;

export interface ConversationPorts extends Pick<MailContext, 'models' | 'nowMs'> {
  readonly settings: Pick<Settings, 'hostname' | 'portal'>;
  readonly conversations: Pick<MarkStore, 'find' | 'add' | 'state'>;
  readonly replyOrder?: ReplyOrder;
  readonly hasOtherGateways?: () => boolean;
}

interface Lookup {
  /** The phrases in the message's subjects; null if there are too many. */
  readonly candidates: readonly string[] | null;
  /** Why the message has to be deferred if it has no marks. */
  readonly threadWait: ReplyWait | null;
  /** Why it has to be deferred unless it is known to repeat a hidden subject. */
  readonly subjectWait: ReplyWait | null;
}

type ConversationFacts = Pick<
  FactsResponse,
  'conversationMarks' | 'hasFallbackMarks' | 'isMatchedBySubject' | 'repeatsHiddenSubject'
>;

/** Call this before looking up marks: the original message adds them before it leaves the spool. Mail from outside never waits. */
export async function awaitOriginals(
  { replyOrder, models }: ConversationPorts,
  { spoolId, zone, thread, sender, recipients }: FactsRequest,
): Promise<Lookup> {
  const candidates = listCandidates(thread?.subjects ?? []);
  const withoutWait = { candidates, threadWait: null, subjectWait: null };
  if (!replyOrder || spoolId === undefined || !thread) return withoutWait;
  if (zone !== 'inside') {
    replyOrder.identify(spoolId);
    return withoutWait;
  }
  const external = recipients.filter((address) => models.users.findDomain(address) === null);
  const organisation = sender === null ? undefined : models.users.findDomain(sender)?.organisation;
  const text = thread.subjects[0] ?? '';
  const subject = external.length > 0 ? { text, sender, organisation, recipients: external } : undefined;
  replyOrder.identify(spoolId, { messageId: thread.own[0], keys: thread.markable, subject });
  return {
    candidates,
    threadWait: await replyOrder.reasonToWait(spoolId, thread.referenced),
    subjectWait: await replyOrder.reasonToWaitForSubject(spoolId, candidates ?? []),
  };
}

/** Throws to defer the message if marks are expected shortly. */
export async function findConversationFacts(
  ports: ConversationPorts,
  request: FactsRequest,
  {
    author,
    ruleSetRef: { organisation },
    recipients,
  }: Pick<FactsResponse, 'author' | 'ruleSetRef' | 'recipients'>,
  { candidates, threadWait, subjectWait }: Lookup,
): Promise<ConversationFacts> {
  const { thread } = request;
  if (!thread) return {};
  const isRedirected = request.zone === 'inside' && (request.claim.isForwarded || author.address === null);
  const keys = isRedirected ? [...thread.referenced, ...thread.own] : thread.referenced;
  const threadMarks = await findConversation(ports, keys, organisation);
  const subjectMarks = await findHiddenSubject(ports.conversations, {
    organisation,
    origin: thread.origin,
    subjects: thread.subjects,
    candidates,
    sender: author.address ?? request.sender,
    recipients: recipients.flatMap(({ address, isInternal }) => (isInternal ? [] : address)),
    timesMs: [request.receivedAtMs, ports.nowMs()],
    async isInHiddenThread() {
      const ids = keys.filter((key) => !isSubjectKey(key));
      return hidesSubject(threadMarks) && hidesSubject(await findConversation(ports, ids, organisation));
    },
  });
  const repeatsHiddenSubject = hidesSubject(subjectMarks) || undefined;
  const wait = (threadMarks === 0 ? threadWait : null) ?? subjectWait;
  if (wait !== null && !repeatsHiddenSubject)
    throw Object.assign(new Error(wait.reason), { code: 'unavailable', subcode: wait.subcode });
  // With any other mark, the visitor could no longer open replies with an emailed code.
  if (threadMarks === CONVERSATION_MARK.visitor)
    return { conversationMarks: threadMarks, repeatsHiddenSubject };
  const linkedMarks = threadMarks || getFallbackMarksIfPartitioned(ports, request);
  const conversationMarks = linkedMarks | subjectMarks;
  if (conversationMarks !== 0)
    return { conversationMarks, repeatsHiddenSubject, isMatchedBySubject: linkedMarks === 0 || undefined };
  if (!isPresumedProtected(ports, request)) return {};
  return {
    conversationMarks: CONVERSATION_MARK.encrypted | CONVERSATION_MARK.subjectHidden,
    hasFallbackMarks: true,
  };
}

const hidesSubject = (marks: ConversationFlags): boolean => (marks & CONVERSATION_MARK.subjectHidden) !== 0;

/** Resolves when the marks are on stable storage. */
export async function recordConversation(
  { conversations, nowMs }: ConversationPorts,
  { keys, marks, hiddenSubject }: Request<MainPort['markConversation']>,
): Promise<void> {
  const superseded = await listSupersededKeys(conversations, keys, marks);
  await Promise.all([
    hiddenSubject && recordHiddenSubject(conversations, hiddenSubject, nowMs()),
    conversations.add([...superseded, ...keys], marks),
  ]);
}

/**
 * During a partition, a forward without references counts as protected: another gateway may have decrypted
 * its original.
 */
function getFallbackMarksIfPartitioned(
  { replyOrder }: ConversationPorts,
  { zone, thread }: FactsRequest,
): ConversationFlags {
  const isUncertain =
    zone === 'inside' && replyOrder?.isPartitioned && thread?.referenced.includes(BARE_FORWARD_KEY);
  return isUncertain ? CONVERSATION_MARK.encrypted : 0;
}

export async function findConversation(
  ports: ConversationPorts,
  referenced: readonly string[],
  organisation: string,
): Promise<ConversationFlags> {
  if (referenced.length === 0) return 0;
  const ids = referenced.filter((key) => key.startsWith('<'));
  const noticeKeys = ids.flatMap((id) => parseNoticeMessageId(id)?.message ?? []).map(toNoticeKey);
  const keys = [...referenced, ...noticeKeys, ...(ids.length === 1 ? ids.map(toFallbackKey) : [])];
  const stored = await ports.conversations.find(keys);
  const marks = keys.reduce(
    (combined, key, index) => combined | (stored[index] || inferMarksFromId(ports, key)),
    0,
  );
  return marks || inferMarksFromTag(ports, referenced, organisation);
}

/** Messages from excluded partners are tagged too, so with exceptions the tag counts only if the original is not named. */
function inferMarksFromTag(
  { models }: ConversationPorts,
  referenced: readonly string[],
  organisation: string,
): ConversationFlags {
  if (!referenced.includes(TAG_KEY)) return 0;
  const { conversationExceptions = [] } = models.policy.getEffective(organisation)?.book ?? {};
  const referencesOriginal = referenced.some((key) => /^(?:<|index:)/.test(key));
  return conversationExceptions.length > 0 && referencesOriginal ? 0 : CONVERSATION_MARK.encrypted;
}

/** Recognises our own Message-IDs without a record, which may have expired, predate the upgrade or be on another gateway. */
function inferMarksFromId({ models, settings }: ConversationPorts, key: string): ConversationFlags {
  if (key === UNREADABLE_MESSAGE_KEY) return CONVERSATION_MARK.encrypted;
  if (models.contact.wasEverEnabled && VISITOR_ID.test(key)) return CONVERSATION_MARK.visitor;
  const reference = parseConversationReference(key);
  if (reference && models.users.findDomain(`postmaster@${reference.domain}`) !== null) return reference.marks;
  const domain = PORTAL_ID.exec(key)?.[1];
  if (domain === undefined) return 0;
  const isWebmail = models.webmail.hasServers() && models.users.findDomain(`postmaster@${domain}`) !== null;
  // The portal uses the host name of whichever gateway took the reply.
  const isPortal = settings.portal !== undefined && parentDomain(domain) === parentDomain(settings.hostname);
  return isWebmail || isPortal ? CONVERSATION_MARK.portal : 0;
}

export function pruneConversationsJob({
  layout,
  conversations,
  nowMs,
  clock,
}: Pick<MailContext, 'layout' | 'nowMs' | 'clock'> & { readonly conversations: MarkStore }): Job {
  const retention = createRetentionClock(join(layout.conversations, 'retention-clock.json'));
  return {
    name: 'prune protected conversations',
    intervalMs: HOUR_MS,
    runAtStart: true,
    run: () =>
      conversations.prune(
        retention.allowsDeletion(nowMs()) ? nowMs() - (clock?.uncertainty()?.earlierMs ?? 0) : 0,
      ),
  };
}
