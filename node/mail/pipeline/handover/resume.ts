/**
 * Carries out the rest of another gateway's run, without applying the rules: makes the unsent copies again, and restores the
 * quarantined parts. A copy whose key or password is no longer usable returns to the spool to be decided again.
 */

import { findByAddress } from '#domain/formats/address/address.ts';
import { type CopyGroup, keyOwner } from '#domain/mail/copy-groups.ts';
import type { DecryptedMail, QuarantinedRecipient } from '#domain/mail/stages.ts';
import { isSignMethod } from '#domain/policy/facts.ts';
import type { FirstDecision } from '#domain/policy/first-decision.ts';
import { decidedFloor } from '#domain/policy/planning/floor.ts';
import type { Copy, RecipientPlan } from '#domain/policy/planning/plan.ts';
import { LOOKUP_PENDING, STOPPED } from '#domain/policy/planning/quarantine-reason.ts';
import { reason } from '#domain/policy/reasons.ts';
import { extractOnHoldParts, releasedMarker } from '#node/cluster/shadow/protocol/progress.ts';
import type { PolicyContext, PolicySnapshot } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { RewrittenMail } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { withFirstDecisions } from '#node/mail/pipeline/plan/first-decisions.ts';
import { protectMessage } from '#node/mail/pipeline/protect/protect.ts';
import { rewriteMessage, subjectCommands } from '#node/mail/pipeline/rewrite/rewrite.ts';
import type { Outcome, QueuedCopy, RecipientOutcome, Run } from './outcome.ts';

const RESUMED = 'step.firstDecision.resumed';
const DELIVERED = { kind: 'delivered' } as const;

/** The unsent copies of one recipient that can still be made. */
interface ResumedRecipient {
  readonly original: RecipientOutcome;
  readonly copies: readonly QueuedCopy[];
}

/** The addresses whose keys the copies need. */
export const listReaderAddresses = ({ recipients }: Outcome): string[] =>
  recipients.flatMap(({ plan }) => plan.copies.map((copy) => keyOwner(copy, plan.recipient)));

export function createResumePorts(ports: PipelinePorts, { recipients }: Outcome): PipelinePorts {
  const versions = new Map(recipients.map(({ plan, access }) => [plan.recipient, access.pdf?.version]));
  return { ...ports, resumed: { pdfPassword: (recipient) => versions.get(recipient) } };
}

export async function resumeRun(
  message: DecryptedMail,
  outcome: Outcome,
  context: PolicyContext<PolicySnapshot>,
  ports: PipelinePorts,
): Promise<Run> {
  const byRecipient = new Map(outcome.recipients.map((original) => [original.plan.recipient, original]));
  const firstDecisions = new Map<string, FirstDecision>();
  for (const [address, { decision }] of byRecipient) if (decision) firstDecisions.set(address, decision);
  // The previous gateway's decision stands, so its plans are the floor.
  const floors = new Map(outcome.recipients.map(({ plan }) => [plan.recipient, decidedFloor(plan)]));
  const rewrite = (recipients: readonly ResumedRecipient[]): Promise<RewrittenMail> => {
    const plans = recipients.map((recipient) => ({ ...toResumedPlan(recipient), end: DELIVERED }));
    return rewriteMessage({ ...withFirstDecisions(message, firstDecisions), plans, floors }, context, ports);
  };

  let recipients = outcome.recipients.map((original) =>
    withoutCopies(
      { original, copies: original.queued },
      (copy) => !canRebuild(copy, original, message),
      ports.progressEntries,
    ),
  );
  let rewritten = await rewrite(recipients);
  const lockedOut = new Set(recipients.filter(({ original }) => !hasSameAccess(original, rewritten)));
  if (lockedOut.size > 0) {
    recipients = recipients.map((recipient) =>
      lockedOut.has(recipient) ? withoutCopies(recipient, needsPassword, ports.progressEntries) : recipient,
    );
    rewritten = await rewrite(recipients);
  }
  rewritten = withOriginalIndexes(rewritten, recipients, outcome.groupCount);

  const result = await protectMessage(
    rewritten,
    context.facts,
    subjectCommands(context.policy, context.facts),
    ports,
  );
  const { quarantined, decisions } = collectUnfinished(recipients, result.quarantined, message, ports);
  return {
    rewritten,
    mail: { ...result, plans: recipients.map(toResumedPlan), quarantined },
    decisions,
    ruleSetRef: (address) => byRecipient.get(address)!.ruleSet,
    record: outcome.record,
    positions: outcome.positions,
  };
}

/** The parts to quarantine, including those whose protection has just failed, and the decisions that bind a later run. */
function collectUnfinished(
  recipients: readonly ResumedRecipient[],
  failedParts: readonly QuarantinedRecipient[],
  message: DecryptedMail,
  ports: PipelinePorts,
): { quarantined: QuarantinedRecipient[]; decisions: Map<string, FirstDecision> } {
  const quarantined = [...failedParts];
  const failed = new Set(quarantined.map(({ recipient }) => recipient.address));
  const decisions = new Map<string, FirstDecision>();
  const onHold = extractOnHoldParts(ports.progressEntries);
  for (const recipient of recipients) {
    const address = recipient.original.plan.recipient;
    const quarantine = resolveQuarantine(recipient, onHold, ports.progressEntries);
    if (quarantine && !failed.has(address))
      quarantined.push({
        ...quarantine,
        recipient: findByAddress(message.header.envelope.recipients, address)!,
      });
    const decision = getRemainingDecision(failed.has(address) ? { ...recipient, copies: [] } : recipient);
    if (decision) decisions.set(address, decision);
  }
  return { quarantined, decisions };
}

const getPlannedCopy = ({ plan }: RecipientOutcome, { pass }: QueuedCopy): Copy => plan.copies[pass]!;

/**
 * Also removes other copies for the same address, because a new decision makes all of them. A copy that only some
 * webmail servers still lack needs no new decision: its recipient has it, and the servers replicate their mailboxes.
 */
function withoutCopies(
  { original, copies }: ResumedRecipient,
  isUnusable: (copy: Copy) => boolean,
  progressEntries: ReadonlySet<string>,
): ResumedRecipient {
  const unusable = copies.filter((copy) => isUnusable(getPlannedCopy(original, copy)));
  const { delivered = [], lost = [] } = Object.groupBy(unusable, (copy) =>
    isStoredOnAnyServer(copy, progressEntries) ? 'delivered' : 'lost',
  );
  const addresses = new Set(lost.map((copy) => getPlannedCopy(original, copy).deliverTo));
  const queued = original.queued.filter((copy) => !delivered.includes(copy));
  return {
    original: { ...original, queued },
    copies: copies.filter(
      (copy) => queued.includes(copy) && !addresses.has(getPlannedCopy(original, copy).deliverTo),
    ),
  };
}

function isStoredOnAnyServer(
  { queueIds, replicaIds }: QueuedCopy,
  progressEntries: ReadonlySet<string>,
): boolean {
  const sentReplicas = replicaIds?.filter((replicaId) => progressEntries.has(replicaId));
  if (!sentReplicas) return false;
  return queueIds.every(
    (id) => progressEntries.has(id) || sentReplicas.some((replicaId) => replicaId.startsWith(`${id}.`)),
  );
}

function toResumedPlan({ original, copies }: ResumedRecipient): RecipientPlan {
  const { keysApart: _, ...plan } = original.plan;
  const steps = plan.reasons.filter((step) => typeof step === 'string' || step.code !== RESUMED);
  const lost = copies.length < original.queued.length ? [reason('step.firstDecision.unusable')] : [];
  return {
    ...plan,
    copies: copies.map((copy) => getPlannedCopy(original, copy)),
    reasons: [...steps, reason(RESUMED), ...lost],
  };
}

function canRebuild(copy: Copy, { plan, isDecrypted }: RecipientOutcome, message: DecryptedMail): boolean {
  // Content that could not be decrypted at first has been neither searched nor scanned.
  if (copy.decrypt && !isDecrypted && message.versions.get(plan.recipient)?.isUnwrapped) return false;
  const { encrypt, toClient } = copy.protection;
  const reader = message.recipientFacts.get(keyOwner(copy, plan.recipient));
  if (copy.linksFiles && !reader?.possible.webmail) return false;
  if (encrypt === null || encrypt === 'tls' || message.header.portalCopy) return true;
  if (toClient && isSignMethod(encrypt)) return reader?.client?.possible[encrypt] === true;
  return reader?.possible[encrypt] === true;
}

const needsPassword = ({ protection: { encrypt }, linksFiles }: Copy): boolean =>
  encrypt === 'pdf' || encrypt === 'webmail' || linksFiles === true;

/** False if the copy would need a password that the first run's notice does not account for. */
function hasSameAccess({ plan, access }: RecipientOutcome, { passwords, mailboxes }: RewrittenMail): boolean {
  const pdf = passwords.get(plan.recipient)?.response;
  const mailbox = mailboxes.get(plan.recipient)?.response;
  if (pdf?.kind === 'deferred' || mailbox?.kind === 'deferred') return false;
  if (pdf && (pdf.stream !== access.pdf?.stream || pdf.version !== access.pdf.version)) return false;
  if (!mailbox || !access.mailbox) return !mailbox;
  const isSameAccount = mailbox.stream === access.mailbox.stream && mailbox.opened === access.mailbox.opened;
  return isSameAccount && (!mailbox.isNew || mailbox.password === access.mailbox.version);
}

/**
 * Gives each group its number from the first run, on which links and queue ids depend. Recipients who can no longer share
 * a copy keep the same number, and their queue ids still differ.
 */
function withOriginalIndexes(
  message: RewrittenMail,
  recipients: readonly ResumedRecipient[],
  groupCount: number,
): RewrittenMail {
  const copies = new Map(
    recipients.map((recipient) => [recipient.original.plan.recipient, recipient.copies]),
  );
  const renumber = (group: CopyGroup): CopyGroup => ({
    ...group,
    index: copies.get(group.originalRecipients[0]!)![group.pass]!.group,
  });
  return { ...message, groups: message.groups.map(renumber), groupCount };
}

function resolveQuarantine(
  { original, copies }: ResumedRecipient,
  onHold: ReadonlySet<string>,
  progressEntries: ReadonlySet<string>,
): Omit<QuarantinedRecipient, 'recipient'> | undefined {
  const { held: quarantine, plan } = original;
  if (quarantine?.rule !== undefined && progressEntries.has(releasedMarker(plan.recipient, quarantine.rule)))
    return { reason: LOOKUP_PENDING, waitsFor: [], decideAgain: { pastRule: quarantine.rule } };
  if (quarantine || copies.length === original.queued.length) return quarantine;
  const lostIds = original.queued
    .filter((copy) => !copies.includes(copy))
    .flatMap(({ queueIds, replicaIds = [] }) => [...queueIds, ...replicaIds]);
  const isOnHold = [plan.recipient, ...lostIds].some((part) => onHold.has(part));
  return { reason: isOnHold ? STOPPED : LOOKUP_PENDING, waitsFor: [], decideAgain: {} };
}

/** A new decision makes only the copies that could not be made here. */
function getRemainingDecision({ original, copies }: ResumedRecipient): FirstDecision | undefined {
  const { decision, plan, queued, held: quarantine } = original;
  if (!decision || quarantine) return decision;
  const lost = new Set(
    queued.filter((copy) => !copies.includes(copy)).map((copy) => getPlannedCopy(original, copy).deliverTo),
  );
  const addresses = new Set([...(decision.served ?? []), ...plan.copies.map(({ deliverTo }) => deliverTo)]);
  return {
    ...decision,
    served: [...addresses.difference(lost)],
  };
}
