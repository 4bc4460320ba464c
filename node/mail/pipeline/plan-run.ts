/** Runs the stage `plan`, with what it needs first: earlier decisions about the message, and the searches of its content. */

import type { DecryptedMail, ParsedMail, PlannedMail } from '#domain/mail/stages.ts';
import type { PolicyContext, PolicySnapshot } from './contracts/facts.ts';
import { reconstructDecisions } from './handover/at-acceptance.ts';
import type { Run } from './handover/outcome.ts';
import type { JobContext } from './job-context.ts';
import { serialiseRecord } from './plan/decide.ts';
import { searchForDrafts } from './plan/draft-content.ts';
import { type FirstDecisions, readStoredFirstDecisions, withFirstDecisions } from './plan/first-decisions.ts';
import { planDelivery } from './plan/plan.ts';
import { withContentFindings } from './plan/search-content.ts';

export interface RunPlan {
  readonly mail: PlannedMail;
  readonly notices: Run['mail']['notices'];
  /** The decision record, if they are kept. */
  readonly record: string | null;
}

export async function planRun(
  parsed: ParsedMail,
  decrypted: DecryptedMail,
  policyContext: PolicyContext<PolicySnapshot>,
  context: JobContext,
): Promise<RunPlan> {
  const { job, ports } = context;
  const searched = await withContentFindings(
    withFirstDecisions(decrypted, await findFirstDecisions(parsed, decrypted, context)),
    (recipient) => policyContext.getPolicy(recipient).ruleSet,
    ports.callMain,
  );
  const { mail, notices, record } = await planDelivery(searched, policyContext, ports);
  // Before anything is queued, so that a crash cannot deliver the message twice. A retry skips this search.
  const draftFindings =
    record && !job.isRetry ? await searchForDrafts(mail, policyContext.facts, ports.callMain) : undefined;
  return { mail, notices, record: record && serialiseRecord(record, draftFindings) };
}

/** A message from the quarantine carries its first decisions. For any other that may have been decided, they are reconstructed. */
function findFirstDecisions(
  parsed: ParsedMail,
  message: DecryptedMail,
  { job, isAdopted, ports }: JobContext,
): FirstDecisions | Promise<FirstDecisions> {
  const { firstDecisions, isInterrupted, pdfWaited } = message.header;
  const isUnrecorded =
    firstDecisions === undefined && (isAdopted || job.isRetry || isInterrupted || pdfWaited);
  return isUnrecorded
    ? reconstructDecisions(parsed, message, isAdopted, ports)
    : readStoredFirstDecisions(message.header);
}
