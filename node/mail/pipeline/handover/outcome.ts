/**
 * The outcome of one run of the pipeline: all that another gateway needs, besides the original, to finish the run
 * (ADR 0008). A format between versions, so fields may only be added.
 */

import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { QuarantinedRecipient } from '#domain/mail/stages.ts';
import type { FirstDecision } from '#domain/policy/first-decision.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import type { CheckedMail } from '#node/mail/pipeline/contracts/checked-mail.ts';
import type { RuleSetRef } from '#node/mail/pipeline/contracts/facts.ts';
import { indexRecipientResults } from '#node/mail/pipeline/contracts/report.ts';
import type { RewrittenMail } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import type { EnqueueResult } from '#node/mail/pipeline/enqueue/enqueue.ts';
import { withNotified } from '#node/mail/pipeline/enqueue/quarantine-parts.ts';
import type { FirstDecisions } from '#node/mail/pipeline/plan/first-decisions.ts';

/** The positions in the event log of the facts and the rules behind a decision. */
interface Positions {
  readonly position: string;
  readonly ruleBookPosition: string;
}

export interface Outcome {
  readonly positions: Positions;
  /** What earlier runs and operators have added to the spool header. */
  readonly header: Omit<SpoolHeader, 'envelope' | 'session'>;
  readonly groupCount: number;
  readonly recipients: readonly RecipientOutcome[];
  /** The decision record; null if none is kept. */
  readonly record: string | null;
}

export interface RecipientOutcome {
  readonly plan: RecipientPlan;
  readonly ruleSet: RuleSetRef;
  readonly decision: FirstDecision | undefined;
  readonly queued: readonly QueuedCopy[];
  /** Set if the message is quarantined for this recipient. */
  readonly held: Omit<QuarantinedRecipient, 'recipient'> | undefined;
  readonly isDecrypted: boolean;
  readonly access: Access;
}

export interface QueuedCopy {
  /** Its position among the plan's copies. */
  readonly pass: number;
  /** Links to webmail contain this number, so it must not change. */
  readonly group: number;
  /** Its queue entry, and those of its online copies, linked files and notification. */
  readonly queueIds: readonly string[];
  /** The entries that store the same on further webmail servers. */
  readonly replicaIds?: readonly string[];
}

/** Identifies the passwords that open the recipient's copies. `opened`: the event version that created the account. */
export interface Access {
  readonly pdf?: { readonly stream: string; readonly version: number };
  readonly mailbox?: { readonly stream: string; readonly opened: number; readonly version: number };
}

/** A run whose results are ready to be queued. */
export interface Run {
  readonly positions: Positions;
  readonly rewritten: RewrittenMail;
  readonly mail: CheckedMail;
  readonly decisions: FirstDecisions;
  readonly ruleSetRef: (recipient: string) => RuleSetRef;
  readonly record: string | null;
}

export function describeOutcome(
  { rewritten, mail, decisions, ruleSetRef, record, positions }: Run,
  { entries }: EnqueueResult,
): Outcome {
  const { groupCount } = rewritten;
  const getResult = indexRecipientResults(mail);
  const queued = new Map<string, QueuedCopy[]>();
  for (const { pass, index: group, originalRecipients } of rewritten.groups) {
    for (const address of new Set(originalRecipients)) {
      const copies = getResult(address).copies.filter(({ index }) => index % groupCount === group);
      const queueIds = copies.flatMap((copy) => entries.get(copy)?.queueIds ?? []);
      if (queueIds.length === 0) continue;
      const replicaIds = copies.flatMap((copy) => entries.get(copy)?.replicaIds ?? []);
      const queuedCopy = {
        pass,
        group,
        queueIds,
        replicaIds: replicaIds.length > 0 ? replicaIds : undefined,
      };
      queued.set(address, [...(queued.get(address) ?? []), queuedCopy]);
    }
  }
  const quarantineByAddress = new Map(
    mail.quarantined.map(({ recipient, ...quarantine }) => [recipient.address, quarantine]),
  );
  const { envelope: _envelope, session: _session, ...header } = withNotified(mail);
  const recipients = mail.plans.map((plan) => ({
    plan,
    ruleSet: ruleSetRef(plan.recipient),
    decision: decisions.get(plan.recipient),
    queued: queued.get(plan.recipient) ?? [],
    held: quarantineByAddress.get(plan.recipient),
    isDecrypted: mail.versions.get(plan.recipient)?.isUnwrapped ?? false,
    access: describeAccess(rewritten, plan.recipient),
  }));
  return { header, groupCount, recipients, record, positions };
}

function describeAccess({ passwords, mailboxes }: RewrittenMail, recipient: string): Access {
  const pdf = passwords.get(recipient)?.response;
  const mailbox = mailboxes.get(recipient)?.response;
  return {
    pdf: pdf?.kind === 'ready' ? { stream: pdf.stream, version: pdf.version } : undefined,
    mailbox:
      mailbox?.kind === 'ready'
        ? { stream: mailbox.stream, opened: mailbox.opened, version: mailbox.password }
        : undefined,
  };
}
