/** Finishes a message that was taken over from another gateway. That gateway's outcomes take the place of the stage `plan`. */

import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { ParsedMail, ReceivedMessage } from '#domain/mail/stages.ts';
import type { PriorProgress } from '#node/cluster/shadow/protocol/prior-progress.ts';
import { withAuthentication } from '#node/mail/pipeline/classify/classify.ts';
import { classify } from '#node/mail/pipeline/classify/gather-facts.ts';
import {
  combineResults,
  type PipelineResult,
  withoutDecision,
} from '#node/mail/pipeline/contracts/result.ts';
import { decryptStage } from '#node/mail/pipeline/decrypt/decrypt.ts';
import { bounceManually } from '#node/mail/pipeline/enqueue/manual-bounce.ts';
import { enqueueRun } from '#node/mail/pipeline/finish-run.ts';
import type { Outcome } from '#node/mail/pipeline/handover/outcome.ts';
import { queueUnsentNotices } from '#node/mail/pipeline/handover/queue-notices.ts';
import { restoreProofRequests } from '#node/mail/pipeline/handover/restore-proofs.ts';
import { createResumePorts, listReaderAddresses, resumeRun } from '#node/mail/pipeline/handover/resume.ts';
import { openOutcomes } from '#node/mail/pipeline/handover/sealed-outcome.ts';
import { filterUnfinishedOutcomes } from '#node/mail/pipeline/handover/unfinished-outcomes.ts';
import type { JobContext } from '#node/mail/pipeline/job-context.ts';
import { parseMail } from '#node/mail/pipeline/parse/parse.ts';
import { splitRemainingRecipients } from '#node/mail/pipeline/plan/adopted-message.ts';
import { StageTimer } from '#node/mail/pipeline/stage-timer.ts';
import { routeMessage } from './route-message.ts';

const withRecipients = (header: SpoolHeader, isKept: (address: string) => boolean): SpoolHeader => ({
  ...header,
  envelope: {
    ...header.envelope,
    recipients: header.envelope.recipients.filter(({ address }) => isKept(address)),
  },
});

const collectOutcomeRecipients = (outcomes: readonly Outcome[]): Set<string> =>
  new Set(outcomes.flatMap(({ recipients }) => recipients.map(({ plan }) => plan.recipient)));

/** Finishes the runs of the previous gateway. Only the recipients without a known outcome are decided here. */
export async function resumeJob(
  { header, octets }: ReceivedMessage,
  progress: PriorProgress,
  context: JobContext,
): Promise<PipelineResult> {
  const { ports } = context;
  const { remaining, bounced } = splitRemainingRecipients(header, progress);
  const parsed = parseMail({ header: remaining, octets });
  const outcomes =
    parsed.kind === 'continue' && !header.sendBack ? openOutcomes(header, ports.progressEntries) : [];
  const pending = new Set(remaining.envelope.recipients.map(({ address }) => address));
  // Any part may have to wait, so none is queued until all are ready.
  const prepared: (() => Promise<PipelineResult>)[] = [];
  for (const outcome of filterUnfinishedOutcomes(outcomes, pending, ports.progressEntries))
    if (parsed.kind === 'continue')
      prepared.push(await resumeStages({ ...parsed.value, header }, outcome, context));
  const decided = collectOutcomeRecipients(outcomes);
  const undecided = withRecipients(remaining, (address) => !decided.has(address));
  const results: PipelineResult[] = [];
  if (undecided.envelope.recipients.length > 0)
    results.push(await routeMessage({ header: undecided, octets }, context));
  for (const enqueue of prepared) results.push(await enqueue());
  const bounce = await bounceManually({ header: bounced, octets }, { text: '' }, ports);
  const reports = [
    ...(bounce.reports ?? []),
    ...(await queueUnsentNotices(header, ports)),
    ...(await restoreProofRequests(ports)),
  ];
  const result = combineResults([...results, withoutDecision({ ...bounce, reports })]);
  return {
    ...result,
    hasRestoredQuarantineEntries: result.report.recipients.some(({ end }) => end === 'hold'),
  };
}

/** Takes the plans from `outcome` instead of the stage `plan`. Returns the function that queues the result. */
async function resumeStages(
  original: ParsedMail,
  outcome: Outcome,
  context: JobContext,
): Promise<() => Promise<PipelineResult>> {
  const { requestFacts, authentication } = context;
  const ports = createResumePorts(context.ports, outcome);
  const timer = new StageTimer();
  const addresses = collectOutcomeRecipients([outcome]);
  const header = withRecipients({ ...original.header, ...outcome.header }, (address) =>
    addresses.has(address),
  );
  const parsed = { ...original, header };

  const policyContext = await classify(
    parsed,
    (request) =>
      requestFacts({
        ...request,
        recipients: [...new Set([...request.recipients, ...listReaderAddresses(outcome)])],
      }),
    (users) => ports.callMain('lookUpUsers', { addresses: users }),
  );
  const classified = await withAuthentication(policyContext.mail, authentication, ports);
  timer.mark('classify');

  const { decrypted } = await decryptStage(classified, policyContext, ports);
  timer.mark('decrypt');

  const run = await resumeRun(decrypted, outcome, policyContext, ports);
  timer.mark('protect');
  return () => enqueueRun(run, timer, { ...context, ports });
}
