/**
 * A Message-ID that the gateway adds to a message that it has decrypted. Mail clients copy it into replies
 * (RFC 5322 §3.6.4), so the conversation is recognised without any stored mark. Pure.
 */

import { hash } from 'node:crypto';
import type { Header } from '#domain/formats/mime/header.ts';
import { utf8Bytes } from '#domain/formats/mime/text.ts';
import { CONVERSATION_MARK, type ConversationFlags } from '#domain/policy/planning/conversation-marks.ts';
import { type HeaderEdit, replaceField } from './headers/rewrite.ts';
import { messageIdKeys, readMessageIds } from './thread-keys.ts';

const DIGEST_CHARS = 24;
const REFERENCE = /^<[0-9a-f]{24}\.protected(-subject)?@([^<>@]+)>$/i;

export interface MarkedConversation {
  readonly marks: ConversationFlags;
  /** Another gateway may lack the stored marks when the reply reaches it. */
  readonly hasOtherGateways: boolean;
}

/** Null for any other Message-ID. */
export function parseConversationReference(id: string): { domain: string; marks: ConversationFlags } | null {
  const [, hidesSubject, domain] = REFERENCE.exec(id) ?? [];
  if (domain === undefined) return null;
  return {
    domain,
    marks: CONVERSATION_MARK.encrypted | (hidesSubject ? CONVERSATION_MARK.subjectHidden : 0),
  };
}

/**
 * If the message has no Message-ID, the reference becomes that, or the mail server would add one that the gateway never sees.
 *
 * In a cluster it otherwise goes first in References, because clients take the last entry for the parent, and keep the first
 * when they trim the field. It is derived from the root of the thread, so unrelated messages never share it.
 */
export function addConversationReference(
  header: Header,
  { marks, hasOtherGateways }: MarkedConversation,
  domain: string,
  spoolId: string,
): HeaderEdit[] {
  const suffix = `.protected${marks & CONVERSATION_MARK.subjectHidden ? '-subject' : ''}@${domain}>`;
  const referenceTo = (root: string): string => `<${hash('sha256', root).slice(0, DIGEST_CHARS)}${suffix}`;
  const [messageId] = messageIdKeys(header);
  if (messageId === undefined)
    return replaceField(header, 'message-id', utf8Bytes(`Message-ID: ${referenceTo(spoolId)}\r\n`));
  if (!hasOtherGateways) return [];
  const ids = ancestorIds(header).filter(fitsOnLine);
  if (ids.some((id) => id.endsWith(suffix) && REFERENCE.test(id))) return [];
  const value = [referenceTo(ids[0] ?? messageId), ...ids].join('\r\n ');
  return replaceField(header, 'references', utf8Bytes(`References: ${value}\r\n`));
}

/** The IDs that a reply would copy: References, or else In-Reply-To if that has a single ID. */
function ancestorIds(header: Header): string[] {
  const references = readMessageIds(header, 'references');
  if (references.length > 0) return references;
  const parents = readMessageIds(header, 'in-reply-to');
  return parents.length === 1 ? parents : [];
}

/** RFC 5322 §2.1.1, after the folding space. */
const fitsOnLine = (id: string): boolean => utf8Bytes(id).length < 998;
