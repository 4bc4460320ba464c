/**
 * Handles a sender's requests about an earlier webmail message: a reply to a notice or the prepared email in it
 * (node/partners/webmail-accounts/recall-offer.ts), the subject command `{recall}`, and Outlook's recall. Only mail from
 * inside is accepted.
 *
 * Other internal mail to the gateway's own address is bounced with an explanation, so that nobody assumes it had an
 * effect.
 */

import { firstValue } from '#domain/formats/mime/header.ts';
import { removeCommands } from '#domain/formats/mime/subject.ts';
import type { FailureName } from '#domain/kernel/outcome.ts';
import { canAutoReply } from '#domain/mail/notices/notice.ts';
import type { DecryptedMail } from '#domain/mail/stages.ts';
import { readRequestText } from '#domain/mail/structure/request-text.ts';
import { findRecalledTopic } from '#domain/partners/webmail/outlook-recall.ts';
import {
  parseRecallCommand,
  RECALL_REQUEST_REASON,
  RECALLED_EARLY_REASON,
  type RecallCommand,
} from '#domain/partners/webmail/recall-command.ts';
import { parseRequestedChange } from '#domain/partners/webmail/recall-request.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { asIfConfirmed } from '#domain/policy/planning/plan-questions.ts';
import { type Reason, reason } from '#domain/policy/reasons.ts';
import type { PolicyContext, PolicySnapshot } from '#node/mail/pipeline/contracts/facts.ts';
import { type PipelinePorts, wasQuarantined } from '#node/mail/pipeline/contracts/ports.ts';
import type { RecallResponse } from '#node/mail/pipeline/contracts/requests.ts';
import { hasReference, topicDigest, verifyReference } from '#node/partners/webmail-accounts/recall-offer.ts';

type Ports = Pick<PipelinePorts, 'keys' | 'callMain' | 'settings'>;
type Plans = readonly RecipientPlan[];

const DELETED = { kind: 'deleted' } as const;
const bounceDisposition = (failure: FailureName) => ({ kind: 'back-to-sender', failure, text: '' }) as const;

const withDisposition = (plan: RecipientPlan, end: RecipientPlan['end'], cause: Reason): RecipientPlan => ({
  ...plan,
  copies: [],
  end,
  questions: undefined,
  // The sender must not be told that a content rule has stopped the message.
  content: plan.content && { ...plan.content, notifiesSender: false },
  reasons: [...plan.reasons, cause],
});

/** Recipients that no request concerns keep their plans. */
export async function handleRecall(
  message: DecryptedMail,
  plans: Plans,
  { facts: { webmailReset }, policy }: PolicyContext<PolicySnapshot>,
  ports: Ports,
): Promise<Plans> {
  if (message.facts.zone !== 'inside') return plans;
  const handled = await handleMessageToGateway(message, plans, ports);
  const keywords = policy.commands;
  const command = parseRecallCommand(message.facts.subject, keywords, policy.ruleSet.source.commands);
  if (command !== null) {
    const results: RecipientPlan[] = [];
    // The plan for the gateway's own address has been replaced, and is final.
    for (const plan of handled)
      results.push(
        plans.includes(plan) ? await handleRecallCommand(message, plan, command, keywords, ports) : plan,
      );
    return results;
  }
  const remaining = await withoutRecalled(message, handled, ports);
  const hasWebmail = webmailReset !== undefined;
  return hasWebmail ? handleOutlookRecall(message, remaining, keywords, ports) : remaining;
}

async function handleMessageToGateway(message: DecryptedMail, plans: Plans, ports: Ports): Promise<Plans> {
  const { author, subject } = message.facts;
  const { header } = message.entity;
  const reference = [firstValue(header, 'in-reply-to') ?? '', subject].find(hasReference);
  const ownDomain = `@${ports.settings.hostname.toLowerCase()}`;
  const isGateway = ({ recipient, copies }: RecipientPlan): boolean => {
    const isDaemon = /^mailer-daemon@/i.test(recipient);
    if (isDaemon && reference) return true;
    if (!recipient.toLowerCase().endsWith(ownDomain) || message.recipientFacts.get(recipient)?.isOurs)
      return false;
    // Other addresses at this host may be routed somewhere, but they never get an account or a password.
    return (
      isDaemon ||
      copies.some(
        ({ protection: { encrypt }, linksFiles }) => linksFiles || encrypt === 'webmail' || encrypt === 'pdf',
      )
    );
  };
  const gatewayPlans = new Set(plans.filter(isGateway));
  if (gatewayPlans.size === 0) return plans;
  const withOutcome = (end: RecipientPlan['end'], cause: Reason): Plans =>
    plans.map((plan) => (gatewayPlans.has(plan) ? withDisposition(plan, end, cause) : plan));
  if (author === null || !canAutoReply(message.header.envelope.sender, header))
    return withOutcome(DELETED, 'an automatic message to the address of the gateway');
  if (reference && (await isRequestAccepted(message, author, reference, ports)))
    return withOutcome(DELETED, RECALL_REQUEST_REASON);
  const end = bounceDisposition(reference ? 'not-recalled' : 'gateway-address');
  return withOutcome(end, 'addressed to the gateway, but not a valid recall request');
}

async function isRequestAccepted(
  message: DecryptedMail,
  author: string,
  reference: string,
  { keys, callMain }: Ports,
): Promise<boolean> {
  // A reply's subject repeats the notice's, which can begin with any word.
  const change = parseRequestedChange(
    reference === message.facts.subject ? reference : readRequestText(message.octets, message.entity),
  );
  if (change === null) return false;
  const renamed = await callMain('renamedAddresses', { address: author });
  // An assistant may reply to their own notice on the author's behalf.
  for (const sender of new Set([author, message.header.envelope.sender ?? author, ...renamed])) {
    const recallTarget = await verifyReference(keys, reference, sender);
    if (!recallTarget) continue;
    const { spoolId } = message.header;
    return (await callMain('recall', { spoolId, sender, change, message: recallTarget })) !== 'none';
  }
  return false;
}

/** The request is never delivered to an external recipient, who may be the wrong one. It bounces if it recalls nothing. */
async function handleRecallCommand(
  message: DecryptedMail,
  plan: RecipientPlan,
  command: RecallCommand,
  keywords: ReadonlySet<string>,
  { keys, callMain }: Ports,
): Promise<RecipientPlan> {
  const { author, receivedAtMs: atMs } = message.facts;
  const { spoolId, envelope } = message.header;
  const { sender } = envelope;
  const { recipient } = plan;
  // An automatic reply or a redirected message only repeats someone else's subject.
  if (author === null || sender === null || message.facts.isAutomaticResponse) return plan;
  if (message.recipientFacts.get(recipient)?.isOurs) return plan;
  const bounce = (failure: FailureName): RecipientPlan =>
    withDisposition(plan, bounceDisposition(failure), reason(`failure.${failure}`));
  if (command.kind === 'malformed') return bounce('recall-malformed');
  const recall = (topic: string | null): Promise<RecallResponse> =>
    callMain('recall', {
      spoolId,
      sender: author,
      change: { action: 'recall' },
      message: { requestId: spoolId, author, sender, recipient, topic, atMs },
    });
  const isNamed = command.topic !== '';
  const result = await (isNamed
    ? recallByTopic(keys, author, command.topic, keywords, recall)
    : recall(null));
  if (result === 'none') return bounce(isNamed ? 'recall-no-match' : 'not-recalled');
  return withDisposition(plan, DELETED, RECALL_REQUEST_REASON);
}

/** Ignores keywords, except that the traces of earlier releases have a digest of the topic with them. */
async function recallByTopic(
  keys: Ports['keys'],
  author: string,
  topic: string,
  keywords: ReadonlySet<string>,
  recall: (digest: string) => Promise<RecallResponse>,
): Promise<RecallResponse> {
  for (const text of new Set([removeCommands(topic, keywords), topic])) {
    const result = await recall(await topicDigest(keys, author, text));
    if (result !== 'none') return result;
  }
  return 'none';
}

/** The recall itself is delivered only to recipients who got the original by email. */
async function handleOutlookRecall(
  message: DecryptedMail,
  plans: Plans,
  keywords: ReadonlySet<string>,
  { keys, callMain }: Ports,
): Promise<Plans> {
  const { author, subject, receivedAtMs } = message.facts;
  if (author === null) return plans;
  const readText = () => readRequestText(message.octets, message.entity);
  const recalled = findRecalledTopic(message.entity.header, subject, readText);
  if (recalled === null) return plans;
  const request = { spoolId: message.header.spoolId, sender: author, change: { action: 'recall' } } as const;
  const applyRecall = async (plan: RecipientPlan): Promise<RecipientPlan> => {
    const { recipient, copies } = asIfConfirmed(plan);
    if (message.recipientFacts.get(recipient)?.isOurs) return plan;
    const result = await recallByTopic(keys, author, recalled, keywords, (topic) =>
      callMain('recall', { ...request, message: { topic, recipient, atMs: receivedAtMs } }),
    );
    if (result === 'message') return withDisposition(plan, DELETED, RECALL_REQUEST_REASON);
    return result === 'none' && copies.some(({ protection }) => protection.encrypt === 'webmail')
      ? withDisposition(
          plan,
          bounceDisposition('not-recalled'),
          'a request to recall a message that is not in webmail',
        )
      : plan;
  };
  const handled: RecipientPlan[] = [];
  for (const plan of plans) handled.push(await applyRecall(plan));
  return handled;
}

/** Drops the recipients for whom the sender recalled the message while it waited in the quarantine. */
async function withoutRecalled({ header }: DecryptedMail, plans: Plans, { callMain }: Ports): Promise<Plans> {
  if (header.releasedAtMs === undefined && !wasQuarantined(header)) return plans;
  const recipients = plans.map(({ recipient }) => recipient);
  const recalled = await callMain('findRecalledRecipients', { spoolId: header.spoolId, recipients });
  return plans.map((plan) =>
    recalled.includes(plan.recipient) ? withDisposition(plan, DELETED, RECALLED_EARLY_REASON) : plan,
  );
}
