/**
 * Looks up whether a message belongs to a protected conversation.
 * Marks are bit flags, stored by Message-ID, that record how an earlier message was protected.
 */

import { join } from 'node:path';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { parseConversationReference } from '#domain/mail/conversation-reference.ts';
import {
  BARE_FORWARD_KEY,
  TAG_KEY,
  toFallbackKey,
  toNoticeKey,
  UNREADABLE_MESSAGE_KEY,
} from '#domain/mail/thread-keys.ts';
import { flattenConditions } from '#domain/policy/conditions/condition.ts';
import { CONVERSATION_MARK, type ConversationFlags } from '#domain/policy/planning/conversation-marks.ts';
import { createRetentionClock } from '#node/platform/clock/retention-clock.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import type { MarkStore } from '#node/storage/conversations/mark-store.ts';
import { parseNoticeMessageId } from '#node/storage/trace/notice-trace.ts';
import type { ProtectContext } from '../context/context.ts';
import type { FactsRequest } from '../pipeline/contracts/requests.ts';
import type { ReplyOrder } from './reply-order.ts';

const VISITOR_ID = /^<\w{26}\.secure-contact@/i;
const CLOUD_ID_DOMAIN = /(?:^mail\.gmail|\.outlook)\.com$/;
const PORTAL_ID = /^<[0-9A-HJKMNP-TV-Z]{26}@(.+)>$/;

export interface ConversationPorts extends Pick<ProtectContext, 'models'> {
  readonly settings: Pick<Settings, 'hostname' | 'portal'>;
  readonly conversations: Pick<MarkStore, 'find' | 'add' | 'state'>;
  readonly replyOrder?: ReplyOrder;
  readonly hasOtherGateways?: () => boolean;
}

/** Returns why a message without marks has to be deferred, or null. Mail from outside neither waits nor defers a reply. */
export async function awaitOriginals(
  { replyOrder }: ConversationPorts,
  { spoolId, zone, thread }: FactsRequest,
): Promise<string | null> {
  if (!replyOrder || spoolId === undefined || !thread) return null;
  const isInside = zone === 'inside';
  replyOrder.identify(spoolId, isInside ? { messageId: thread.own[0], keys: thread.markable } : undefined);
  return isInside ? replyOrder.reasonToWait(spoolId, thread.referenced) : null;
}

/**
 * During a partition, a forward without references counts as protected: another gateway may have decrypted
 * its original.
 */
export function getFallbackMarksIfPartitioned(
  { replyOrder }: ConversationPorts,
  { zone, thread }: FactsRequest,
): ConversationFlags {
  const isUncertain =
    zone === 'inside' && replyOrder?.isPartitioned && thread?.referenced.includes(BARE_FORWARD_KEY);
  return isUncertain ? CONVERSATION_MARK.encrypted : 0;
}

/**
 * Whether an unmarked message counts as protected because its marks may be missing.
 * Throws to defer the message if the marks are expected shortly.
 */
export function isPresumedProtected(ports: ConversationPorts, request: FactsRequest): boolean {
  if (request.zone !== 'inside' || !request.thread?.referenced.length) return false;
  const state = ports.hasOtherGateways?.() ? ports.conversations.state() : 'complete';
  if (state === 'complete' || !mayReferenceInternalMessage(ports, request) || !hasConversationRule(ports))
    return false;
  if (state === 'incomplete') return true;
  throw Object.assign(new Error('an earlier message of the conversation may be waiting for a takeover'), {
    code: 'unavailable',
  });
}

const hasConversationRule = ({ models }: ConversationPorts): boolean =>
  [...models.policy.allPublished()]
    .flatMap(({ book }) => book.rules.flatMap(({ when }) => flattenConditions(when)))
    .some((condition) => 'protectedConversation' in condition);

/** No gateway can add a reference to the copy in Sent Items, so the domains of the IDs are the only sign. */
function mayReferenceInternalMessage(
  { models }: ConversationPorts,
  { thread, claim, cloud }: FactsRequest,
): boolean {
  const { referenced = [], own = [] } = thread ?? {};
  const isMailDomain = (domain: string): boolean => models.users.findDomain(`postmaster@${domain}`) !== null;
  // A redirected message has the ID that its external author gave it.
  const internalMailDomains = extractIdDomains(claim.isForwarded ? [] : own)
    .filter((domain) => !isMailDomain(domain))
    .map(parentDomain);
  const isInternalDomain = (domain: string): boolean =>
    isMailDomain(domain) ||
    internalMailDomains.includes(domain) ||
    (cloud !== undefined && CLOUD_ID_DOMAIN.test(domain));
  const domains = extractIdDomains(referenced);
  return (
    domains.length === 0 ||
    referenced.includes(BARE_FORWARD_KEY) ||
    domains.some((domain) => isInternalDomain(domain) || isInternalDomain(parentDomain(domain)))
  );
}

const extractIdDomains = (keys: readonly string[]): string[] =>
  keys.flatMap((key) => /^<[^@]*@(.+)>$/.exec(key)?.[1]?.toLowerCase() ?? []);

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

const parentDomain = (hostname: string): string => hostname.replace(/^[^.]+\.(?=.+\.)/, '');

export function pruneConversationsJob({
  layout,
  conversations,
  nowMs,
  clock,
}: Pick<ProtectContext, 'layout' | 'nowMs' | 'clock'> & { readonly conversations: MarkStore }): Job {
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
