/**
 * Handles a message to the decrypt address (docs/guides/decrypt-later.md).
 *
 * An internal sender can be forged, so the sender only selects a user: that user's keys are tried, and that user's mailbox gets
 * the results and the reply. A forger learns nothing, not even whether decryption succeeded.
 */

import { addressKey, parseMailbox } from '#domain/formats/address/address.ts';
import { firstValue, type Header } from '#domain/formats/mime/header.ts';
import { isRewrittenSender } from '#domain/mail/author.ts';
import { getHeaderAddresses } from '#domain/mail/author-claim.ts';
import { isAutomatic, NOTICE_HEADER } from '#domain/mail/notices/notice.ts';
import type { OutgoingNotice, ParsedMail, QuarantinedRecipient } from '#domain/mail/stages.ts';
import { NO_PROTECTION } from '#domain/mail/structure/verdict.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { formatReason, reason } from '#domain/policy/reasons.ts';
import { parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
import { classify } from '#node/mail/pipeline/classify/gather-facts.ts';
import type { PolicySnapshot, RequestFacts } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { MessageReport, RecipientReport } from '#node/mail/pipeline/contracts/report.ts';
import { enqueueMessage } from '#node/mail/pipeline/enqueue/enqueue.ts';
import { type DecryptedItem, decryptItems } from './decrypt-items.ts';
import {
  buildReply,
  type ClassifiedRequest,
  describeItems,
  listItemReasons,
  type ProcessedItem,
} from './decrypt-reply.ts';
import { hasPlaintext } from './decrypt-stored-message.ts';
import { buildOwnerCopy } from './owner-copy.ts';

/** What happens to the request. */
interface Disposition extends Pick<RecipientPlan, 'end' | 'reasons' | 'rule'> {
  readonly items: readonly ProcessedItem[];
  readonly notices: readonly OutgoingNotice[];
}

/**
 * Decrypts, and returns the function that queues the reply. Nothing has been sent if this throws because it has to wait.
 * The envelope of `parsed` has the decrypt address as its only recipient.
 */
export async function prepareDecryptReply(
  parsed: ParsedMail,
  requestFacts: RequestFacts<PolicySnapshot>,
  ports: PipelinePorts,
): Promise<(isRetry: boolean) => Promise<MessageReport>> {
  const { request, owner } = await identifyOwner(parsed, requestFacts, ports);
  const disposition = await decideRequest(parsed, request, owner, requestFacts, ports);
  return (isRetry) => enqueueReply(parsed, request, disposition, isRetry, ports);
}

async function enqueueReply(
  { header, entity, octets }: ParsedMail,
  request: ClassifiedRequest,
  { end, rule, reasons, items, notices }: Disposition,
  isRetry: boolean,
  ports: PipelinePorts,
): Promise<MessageReport> {
  const { facts, policy } = request;
  const copies = end.kind === 'delivered' ? await enqueueOwnerCopies(items, ports) : [];
  const { recipients } = header.envelope;
  const quarantined =
    end.kind === 'hold'
      ? recipients.map(
          (recipient): QuarantinedRecipient => ({
            recipient,
            reason: end.reason,
            waitsFor: [],
            rule: end.byRule && rule ? rule : undefined,
          }),
        )
      : [];
  const queued = await enqueueMessage(
    {
      ...request.mail,
      header,
      versions: new Map(),
      plans: recipients.map(({ address }) => ({ recipient: address, rule, copies: [], end, reasons })),
      floors: new Map(),
      outgoing: [],
      bounced: [],
      quarantined,
      notices,
      externalSender: null,
      domainOwners: facts.domainOwners,
      cloud: facts.cloud,
    },
    isRetry,
    ports,
  );
  return {
    spoolId: header.spoolId,
    messageId: firstValue(entity.header, 'message-id') ?? '',
    sender: header.envelope.sender,
    sizeBytes: octets.sizeBytes,
    position: facts.position,
    ruleBookPosition: policy.position,
    verdict: (items.find(({ copy }) => !copy) ?? items[0])?.message?.version.verdict ?? NO_PROTECTION,
    recipients: queued.recipients.map((recipient) => ({ ...recipient, copies })),
    reports: queued.reports.length > 0 ? queued.reports : undefined,
    stages: [],
  };
}

async function enqueueOwnerCopies(
  items: readonly ProcessedItem[],
  ports: PipelinePorts,
): Promise<RecipientReport['copies']> {
  const copies: RecipientReport['copies'][number][] = [];
  for (const { copy } of items) {
    if (copy?.kind !== 'ready') continue;
    const { recipients } = await enqueueMessage(copy.mail, false, ports);
    copies.push(...recipients.flatMap((recipient) => recipient.copies));
  }
  return copies;
}

/** The owner is the envelope sender or, if a mail server kept the original one when redirecting, the user in Resent-From. */
async function identifyOwner(
  parsed: ParsedMail,
  requestFacts: RequestFacts<PolicySnapshot>,
  { callMain }: PipelinePorts,
): Promise<{ readonly request: ClassifiedRequest; readonly owner: string | null }> {
  const { envelope, session } = parsed.header;
  const classifyAs = (sender: string | null): Promise<ClassifiedRequest> =>
    classify(
      { ...parsed, header: { ...parsed.header, envelope: { ...envelope, sender } } },
      requestFacts,
      (addresses) => callMain('lookUpUsers', { addresses }),
    );
  const [resentFrom = null] = getHeaderAddresses(parsed.entity.header, ['resent-from']);
  const isInternal = session.zone === 'inside' && session.cloud?.by !== 'stranger';
  for (const owner of isInternal ? [envelope.sender, resentFrom] : []) {
    if (owner === null || isRewrittenSender(owner) || parseDomainKeysAddress(owner) !== null) continue;
    // An envelope sender may contain a route: a mail server relays `user+x%elsewhere@domain` to another domain.
    if (!parseMailbox(owner).ok) continue;
    if (envelope.recipients.some(({ address }) => addressKey(address) === addressKey(owner))) continue;
    const request = await classifyAs(owner);
    if (request.facts.sender?.isInternal) return { request, owner };
  }
  return { request: await classifyAs(envelope.sender), owner: null };
}

/** A resent message keeps the Auto-Submitted field of the original. */
const isAutomaticRequest = (sender: string | null, header: Header): boolean =>
  sender === null ||
  firstValue(header, NOTICE_HEADER.toLowerCase()) !== null ||
  (isAutomatic(header) && firstValue(header, 'resent-from') === null);

async function decideRequest(
  { header, entity }: ParsedMail,
  request: ClassifiedRequest,
  owner: string | null,
  requestFacts: RequestFacts<PolicySnapshot>,
  ports: PipelinePorts,
): Promise<Disposition> {
  const noReply = { rule: null, items: [], notices: [] };
  if (header.session.zone === 'inside' && isAutomaticRequest(header.envelope.sender, entity.header))
    return { ...noReply, end: { kind: 'deleted' }, reasons: [reason('decrypt.automatic')] };
  if (owner === null) {
    const quarantineReason = reason('decrypt.notFromUser');
    return {
      ...noReply,
      end: { kind: 'hold', reason: formatReason(quarantineReason) },
      reasons: [quarantineReason],
    };
  }
  const address = ports.settings.decryptAddress ?? '';
  const language = request.facts.senderLanguage ?? 'en';
  const { items, isTruncated } = await decryptItems(
    { mail: request.mail, owner, address, language },
    requestFacts,
    ports,
  );
  const processed = await buildOwnerCopies(items, owner, ports);
  const requested = reason('decrypt.requested', { owner });

  // The request is quarantined as a whole, so that releasing it delivers nothing twice.
  const quarantined = processed.map(({ copy }) => copy).find((copy) => copy?.kind === 'hold');
  if (quarantined) {
    const { rule } = quarantined;
    return {
      end: { kind: 'hold', reason: quarantined.reason, byRule: quarantined.byRule || undefined },
      rule,
      reasons: rule === null ? [requested] : [requested, reason('step.rule', { rule })],
      items: processed,
      notices: await buildReply(owner, 'held', [noticeTexts(language)('decrypt.held')], request, ports),
    };
  }

  const reasons = [requested, ...listItemReasons(processed, isTruncated)];
  const paragraphs = describeItems(processed, isTruncated, language);
  const isComplete =
    !isTruncated && processed.length > 0 && processed.every(({ outcome }) => outcome === 'decrypted');
  return {
    end: { kind: processed.some(({ copy }) => copy?.kind === 'ready') ? 'delivered' : 'deleted' },
    rule: null,
    reasons,
    items: processed,
    notices: isComplete ? [] : await buildReply(owner, 'results', paragraphs, request, ports),
  };
}

async function buildOwnerCopies(
  items: readonly DecryptedItem[],
  owner: string,
  ports: PipelinePorts,
): Promise<ProcessedItem[]> {
  const processed: ProcessedItem[] = [];
  for (const [index, item] of items.entries()) {
    const { message } = item;
    const copy =
      message && hasPlaintext(message.outcome) ? await buildOwnerCopy(message, owner, index, ports) : null;
    processed.push({ ...item, copy, outcome: copy?.kind === 'refused' ? 'refused' : item.outcome });
  }
  return processed;
}
