/** What is kept about a message that goes to webmail or waits for its sender, so that it can be recalled. */

import { type OutgoingMail, type ProtectedMail, responsibleSender } from '#domain/mail/stages.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { getOnlinePart } from '#node/mail/pipeline/notify/offer-recall.ts';
import type { Delivery } from '#node/partners/webmail/protocol/delivery.ts';
import { topicDigest } from '#node/partners/webmail-accounts/recall-offer.ts';
import type { WebmailCopyTrace } from '#node/storage/trace/sent-messages.ts';

type Tracer = (outgoing: OutgoingMail, plan: RecipientPlan | undefined) => WebmailCopyTrace | undefined;

/** Undefined unless a recipient waits for the sender's answer. */
export async function findWaitingTopic(
  message: ProtectedMail,
  { keys }: Pick<PipelinePorts, 'keys'>,
): Promise<string | undefined> {
  const author = responsibleSender(message);
  if (author === null || !message.quarantined.some(({ questionWait }) => questionWait)) return undefined;
  return topicDigest(keys, author, message.plainSubject ?? message.facts.subject);
}

/** Returns a function that gives the trace's details of a copy. */
export async function createWebmailTracer(
  message: ProtectedMail,
  { keys }: Pick<PipelinePorts, 'keys'>,
): Promise<Tracer> {
  const author = responsibleSender(message);
  if (author === null || !message.outgoing.some(({ mailbox }) => mailbox)) return () => undefined;
  const topic = await topicDigest(keys, author, message.plainSubject ?? message.facts.subject);
  return ({ mailbox, copy }, plan) => {
    if (!mailbox) return undefined;
    const { record, item } = mailbox.delivery as Delivery;
    const part = getOnlinePart(copy, plan);
    const expiresAtMs = item?.expiresAtMs ?? null;
    return { item: item?.name, mailbox: record.mailbox, part, expiresAtMs, author, topic };
  };
}
