/**
 * Relays certain messages from a cloud mail server unchanged, bypassing the rules: those that have already passed the
 * rules, and journal reports. Reports and automatic replies, which have no sender to bounce to, bypass the rules too,
 * unless something could give them a floor (domain/policy/planning/floor.ts) or the rule set strips them.
 *
 * An incoming message counts as already processed only if it contains no forged status.
 */

import { firstValue } from '#domain/formats/mime/header.ts';
import type { EnvelopeRecipient, SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import {
  type CloudDestination,
  type CloudRouting,
  findCloudDestination,
} from '#domain/mail/cloud/cloud-routes.ts';
import { isValidLoopMark } from '#domain/mail/cloud/loop-mark.ts';
import { isAutomatic } from '#domain/mail/notices/notice.ts';
import type { ClassifiedMail } from '#domain/mail/stages.ts';
import { hasForgedTag, stripForgedFields } from '#domain/mail/status/forged-status.ts';
import { hasGatewayStatus } from '#domain/mail/status/status.ts';
import { NO_PROTECTION } from '#domain/mail/structure/verdict.ts';
import type { MailFacts } from '#domain/policy/facts.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { extractOnHoldParts } from '#node/cluster/shadow/protocol/progress.ts';
import type { PolicyContext, PolicySnapshot } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { ALREADY_PROCESSED, type MessageReport } from '#node/mail/pipeline/contracts/report.ts';
import { buildQueueId } from '#node/storage/queue/queue-header.ts';
import { addLoopMarks } from './cloud-marks.ts';

const NO_ROUTING: CloudRouting = { in: {}, out: null };

/** Returns null if the message must go through the rules. */
export async function passUnchanged(
  message: ClassifiedMail,
  { facts, policy }: PolicyContext<PolicySnapshot>,
  ports: Pick<PipelinePorts, 'keys' | 'queue' | 'progressEntries'>,
): Promise<MessageReport | null> {
  const { header, octets } = message;
  const reason = await passThroughReason(message, facts.cloud ?? NO_ROUTING, policy.ruleSet.source, ports);
  if (reason === null) return null;
  const { spoolId, session, envelope } = header;
  const { recipients, sender } = envelope;
  const addresses = recipients.map(({ address }) => address);
  const queueId = buildQueueId(spoolId, 0, addresses);
  const onHold = extractOnHoldParts(ports.progressEntries);
  const queued = {
    v: 1,
    queueId,
    spoolId,
    envelope,
    createdAtMs: session.receivedAtMs,
    zone: session.zone === 'inside' ? 'outside' : 'inside',
    kind: 'mail',
    traceId: spoolId,
    onHold: addresses.some((address) => onHold.has(address)) || undefined,
  } as const;
  const copies = await addLoopMarks([{ header: queued, chunks: octets.chunks() }], facts.cloud, ports.keys);
  if (!ports.progressEntries.has(queueId)) await ports.queue.write(copies);
  return {
    spoolId,
    messageId: firstValue(message.entity.header, 'message-id') ?? '',
    sender,
    sizeBytes: octets.sizeBytes,
    position: facts.position,
    ruleBookPosition: facts.ruleSetRef.position,
    verdict: NO_PROTECTION,
    recipients: addresses.map((address) => ({
      recipient: address,
      rule: null,
      reasons: [reason],
      end: 'delivered' as const,
      why: '',
      copies: [{ queueId, deliverTo: address, protection: 'untouched' }],
    })),
    stages: [],
  };
}

/** A message that comes back from the quarantine or a failed TLS connection keeps the protection of its first decision. */
const wasDecided = ({ firstDecisions = [], tlsFailure, tlsRetries }: SpoolHeader): boolean =>
  firstDecisions.length > 0 || tlsFailure !== undefined || tlsRetries !== undefined;

const mayHaveFloor = (facts: MailFacts): boolean =>
  Boolean(facts.conversation || facts.isVisitorReply || facts.repeatsHiddenSubject || facts.encryptionDemand);

async function passThroughReason(
  message: ClassifiedMail,
  routing: CloudRouting,
  { stripAutomaticMessages }: RuleSet,
  ports: Pick<PipelinePorts, 'keys'>,
): Promise<string | null> {
  const { header, entity, facts } = message;
  const { session, envelope } = header;
  if (!session.cloud) return null;
  const fields = entity.header;
  if (envelope.sender === null && session.zone === 'inside' && !wasDecided(header)) {
    // The templates name the archive in a rule instead of trusting this field.
    if (!stripAutomaticMessages && firstValue(fields, 'x-ms-journal-report') !== null)
      return 'a journal report';
    // A report that quotes a whole message may reveal content that was decrypted here, so the rules decide.
    const quotesOriginal = entity.children.some(({ contentType }) => contentType.value === 'message/rfc822');
    const isExempt = !stripAutomaticMessages && !mayHaveFloor(facts);
    if (isExempt && facts.isBounce) return quotesOriginal ? null : 'a delivery report';
    if (isExempt && isAutomatic(fields)) return 'an automatic reply';
  }
  return (await isAlreadyProcessed(message, routing, ports)) ? ALREADY_PROCESSED : null;
}

/** Whether the message has a valid loop mark for every recipient and, if it is incoming, no forged status. */
async function isAlreadyProcessed(
  { header: { session, envelope }, entity }: ClassifiedMail,
  routing: CloudRouting,
  { keys }: Pick<PipelinePorts, 'keys'>,
): Promise<boolean> {
  const { cloud } = session;
  if (!cloud) return false;
  const fields = entity.header;
  const mac = (data: Uint8Array): Promise<Uint8Array> => keys.mac({ purpose: 'status-header', data });
  const getLoopMark = (destination: CloudDestination): string | undefined =>
    destination.startsWith('in/') ? cloud.inMark : cloud.outMark;
  const hasValidLoopMark = async ({ address }: EnvelopeRecipient): Promise<boolean> => {
    const destination = findCloudDestination(address, routing);
    // Mail from one cloud server to another is a separate pass.
    if (destination === null || destination.slice(destination.indexOf('/') + 1) !== cloud.server)
      return false;
    return isValidLoopMark(getLoopMark(destination), destination, fields, Date.now(), mac);
  };
  for (const recipient of envelope.recipients) if (!(await hasValidLoopMark(recipient))) return false;
  if (session.zone !== 'outside') return true;
  const hasStatus = await hasGatewayStatus(fields, mac);
  return stripForgedFields(entity, hasStatus).length === 0 && (hasStatus || !hasForgedTag(fields));
}
