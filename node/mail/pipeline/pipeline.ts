/**
 * The mail pipeline of `protect`. This is the only file that knows the order of the stages; each stage has a folder.
 *
 *   parse → classify → decrypt → plan → rewrite → protect → enqueue
 *
 * `protect` ends with the last check (`check/`), and `enqueue` takes only copies that have passed it.
 * A message to the decrypt address is not delivered: `later/` takes each message in it through these stages instead.
 * For a message that another gateway has decided, `handover/` supplies the plans.
 *
 * The message trace records decrypt, rewrite and enqueue under their stored names: `open`, `stamp` and `relay`.
 *
 * Every outcome is a value: a message is queued, bounced or quarantined. An exception is a bug or, depending on its `code`, a
 * temporary failure; the message then stays in the spool.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { DecryptedMail, ParsedMail, ReceivedMessage } from '#domain/mail/stages.ts';
import { NO_PROTECTION, type Verdict } from '#domain/mail/structure/verdict.ts';
import { type PriorProgress, readPriorProgress } from '#node/cluster/shadow/protocol/prior-progress.ts';
import {
  createMailAuthentication,
  createSigningCache,
  createSigningQueue,
  type MailAuthentication,
} from '#node/mail/dkim/mail-authentication.ts';
import { createKeysClient, createPdfKeysClient } from '#node/pki/keys/client.ts';
import { createFetchClient } from '#node/platform/fetch/client.ts';
import { submitQueueCommand } from '#node/storage/queue/queue-command.ts';
import { isDelayNoticeId } from '#node/storage/queue/queue-header.ts';
import { createQueueWriter, type QueueWriter } from '#node/storage/queue/queue-writer.ts';
import type { SealedScratch } from '#node/storage/spool/sealed-scratch.ts';
import { classifyWithKeys, withAuthentication } from './classify/classify.ts';
import { classify } from './classify/gather-facts.ts';
import { createRuleSetCache } from './classify/rule-set-cache.ts';
import { ciphertextDigests } from './content/ciphertexts.ts';
import type { OfferedKey } from './contracts/discovered-keys.ts';
import { findRuleSetRef, type PolicySnapshot, type RequestFacts } from './contracts/facts.ts';
import {
  type OutgoingQueue,
  type PipelinePorts,
  type PipelineSettings,
  type RenderPdf,
  type SpooledJob,
  wasQuarantined,
} from './contracts/ports.ts';
import { emptyReport, type MessageReport, quarantineReport } from './contracts/report.ts';
import type { CallMain } from './contracts/requests.ts';
import { decryptStage } from './decrypt/decrypt.ts';
import { offerForFirstUse } from './decrypt/first-use.ts';
import { type EnqueueResult, enqueueMessage } from './enqueue/enqueue.ts';
import { bounceManually } from './enqueue/manual-bounce.ts';
import { passUnchanged } from './enqueue/pass-through.ts';
import { writeToQuarantine } from './enqueue/quarantine.ts';
import { reconstructDecisions } from './handover/at-acceptance.ts';
import { describeOutcome, filterUnfinishedOutcomes, type Outcome, type Run } from './handover/outcome.ts';
import { withRecordedHolds, withRestoredHolds } from './handover/queue-holds.ts';
import { queueUnsentNotices } from './handover/queue-notices.ts';
import { restoreProofRequests } from './handover/restore-proofs.ts';
import { createResumePorts, listReaderAddresses, resumeRun } from './handover/resume.ts';
import { openOutcomes, openSpoolFile, sealNotices, sealOutcome } from './handover/sealed-outcome.ts';
import { listUnsentSystemMail } from './handover/system-mail.ts';
import { prepareDecryptReply } from './later/decrypt-request.ts';
import { detectBouncedNotice } from './notify/bounced-notices.ts';
import { parseMail } from './parse/parse.ts';
import { splitRemainingRecipients } from './plan/adopted-message.ts';
import { serialiseRecord } from './plan/decide.ts';
import { searchForDrafts } from './plan/draft-content.ts';
import {
  collectDecisions,
  type FirstDecisions,
  headerWithDecisions,
  readStoredFirstDecisions,
  withFirstDecisions,
} from './plan/first-decisions.ts';
import { planDelivery } from './plan/plan.ts';
import { withContentFindings } from './plan/search-content.ts';
import { protectMessage } from './protect/protect.ts';
import { rewriteMessage, subjectCommands } from './rewrite/rewrite.ts';
import { createSpoolKeyCache } from './spool-key-cache.ts';

const NONE_SENT: ReadonlySet<string> = new Set();

export interface PipelineResult {
  readonly report: MessageReport;
  /** The decision records (plan/decide.ts), if they are kept. */
  readonly records: readonly string[];
  /** The outcomes and notices for the holder of the message's copy (handover/sealed-outcome.ts). */
  readonly markers: readonly string[];
  /** Parts were quarantined as on the previous gateway, without checking whether they still have to wait. */
  readonly hasRestoredQuarantineEntries?: boolean;
  /** The file had only notifications, which belong to the traces of other messages. */
  readonly isSystemMail?: true;
}

interface JobContext {
  readonly job: SpooledJob;
  /** Another gateway has had the message before. */
  readonly isAdopted: boolean;
  readonly ports: PipelinePorts;
  readonly requestFacts: RequestFacts<PolicySnapshot>;
  readonly authentication: MailAuthentication;
}

export type Pipeline = (job: SpooledJob) => Promise<PipelineResult>;

export function createPipeline(settings: PipelineSettings, callMain: CallMain, makePdf: RenderPdf): Pipeline {
  const keys = createKeysClient(settings.layout);
  const decryptFileKey = createSpoolKeyCache(keys);
  const pdfKeys = createPdfKeysClient(settings.layout);
  const authentication = createMailAuthentication({
    signing: createSigningCache((version) => callMain('mailSigning', { version })),
    keys,
    fetch: createFetchClient(settings.layout),
    hostname: settings.hostname,
    scratch: settings.layout.scratch,
    hidesInternalHosts: settings.hidesInternalHosts,
  });
  let writer: QueueWriter | null = null; // Created lazily: `send` may still be generating the queue key.
  let queue: OutgoingQueue | null = null;
  const requestFacts = createRuleSetCache(callMain);

  return async (job) => {
    writer ??= createQueueWriter(settings.layout);
    queue ??= createSigningQueue(writer, authentication);
    const priorProgress = readPriorProgress(settings.layout, job.spoolId);
    const progressEntries = priorProgress?.sentIds ?? NONE_SENT;
    const withHolds = (target: OutgoingQueue): OutgoingQueue =>
      priorProgress ? withRecordedHolds(target, job.spoolId, callMain) : target;
    const scratches: SealedScratch[] = [];
    const ports: PipelinePorts = {
      settings,
      callMain,
      keys,
      pdfKeys,
      makePdf,
      queue: withRestoredHolds(withHolds(queue), progressEntries),
      progressEntries,
      scratches,
    };
    const file = await openSpoolFile(job.path, decryptFileKey);
    try {
      const context = { job, isAdopted: priorProgress !== null, ports, requestFacts, authentication };
      const header = withDelayNotified(withRequeueTime(file.header), job, priorProgress);
      const message = { header, octets: file.octets };
      if (message.header.isSystemMail)
        return await queueSystemMail(message, priorProgress, withHolds(writer), settings);
      const result = priorProgress
        ? await processAdopted(message, priorProgress, context)
        : await processMessage(message, context);
      return { ...result, report: { ...result.report, zone: message.header.session.zone } };
    } finally {
      file.close({ freeChunks: true });
      for (const scratch of scratches) scratch.close();
    }
  };
}

/** After weeks in the quarantine, a message or its bounce would otherwise get only one delivery attempt. */
function withRequeueTime(header: SpoolHeader): SpoolHeader {
  return wasQuarantined(header) ? { ...header, requeuedAtMs: Date.now() } : header;
}

/** Keeps `send` from repeating the delay notification of this gateway or the previous one. */
function withDelayNotified(
  header: SpoolHeader,
  job: SpooledJob,
  progress: PriorProgress | null,
): SpoolHeader {
  const isNotified = job.delayNotified || (progress !== null && [...progress.sentIds].some(isDelayNoticeId));
  return isNotified ? { ...header, delayNotified: true } : header;
}

const withoutDecision = (report: MessageReport): PipelineResult => ({ report, records: [], markers: [] });

/** The entries were signed when they were generated. */
async function queueSystemMail(
  message: ReceivedMessage,
  progress: PriorProgress | null,
  queue: OutgoingQueue,
  { layout }: PipelineSettings,
): Promise<PipelineResult> {
  const { entries, toBounce } = listUnsentSystemMail(message, progress, Date.now());
  await queue.write(entries);
  for (const queueId of toBounce)
    submitQueueCommand(layout, { command: 'return', queueId, by: 'cluster' }, Date.now());
  const report = emptyReport(message.header.spoolId, null, message.octets.sizeBytes);
  const reports = entries.map(({ header }) => header.queueId);
  return { ...withoutDecision({ ...report, reports }), isSystemMail: true };
}

/** The first result describes the message as a whole. */
function combineResults(results: readonly PipelineResult[]): PipelineResult {
  const recipients = results.flatMap(({ report }) => report.recipients);
  const reports = results.flatMap(({ report }) => report.reports ?? []);
  return {
    report: { ...results[0]!.report, recipients, reports: reports.length > 0 ? reports : undefined },
    records: results.flatMap(({ records }) => records),
    markers: results.flatMap(({ markers }) => markers),
  };
}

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
async function processAdopted(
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
    results.push(await processMessage({ header: undecided, octets }, context));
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

/** Separates the decrypt address from the other recipients, who get the message as usual. */
async function processMessage(received: ReceivedMessage, context: JobContext): Promise<PipelineResult> {
  const { header } = received;
  const { job, ports, requestFacts } = context;
  if (header.sendBack) return withoutDecision(await bounceManually(received, header.sendBack, ports));
  const { decryptAddress } = ports.settings;
  const { requested = [], others = [] } = Object.groupBy(header.envelope.recipients, ({ address }) =>
    decryptAddress && addressKey(address) === addressKey(decryptAddress) ? 'requested' : 'others',
  );
  const parsed = requested.length > 0 ? parseMail(received) : null;
  if (parsed?.kind !== 'continue') return runStages(received, context);
  const withEnvelopeRecipients = (recipients: typeof others): SpoolHeader => ({
    ...header,
    envelope: { ...header.envelope, recipients },
  });
  // Either part may have to wait, so neither is queued until both are ready.
  const enqueueReply = await prepareDecryptReply(
    { ...parsed.value, header: withEnvelopeRecipients(requested) },
    requestFacts,
    ports,
  );
  const rest =
    others.length > 0
      ? [await runStages({ ...received, header: withEnvelopeRecipients(others) }, context)]
      : [];
  return combineResults([...rest, withoutDecision(await enqueueReply(job.isRetry ?? false))]);
}

async function runStages(received: ReceivedMessage, context: JobContext): Promise<PipelineResult> {
  const { job, ports, requestFacts, authentication } = context;
  const isRetry = job.isRetry ?? false;
  const timer = new StageTimer();

  const parsed = parseMail(received);
  timer.mark('parse');
  if (parsed.kind === 'failed')
    return quarantineUnparsed(received, `${parsed.name}: ${parsed.detail}`, ports, timer);

  const policyContext = await classifyWithKeys(parsed.value, requestFacts, ports);
  const { facts, policy } = policyContext;
  const passedThrough =
    received.header.session.cloud && (await passUnchanged(policyContext.mail, policyContext, ports));
  if (passedThrough) return withoutDecision(passedThrough);
  const classified = await withAuthentication(policyContext.mail, authentication, ports);
  timer.mark('classify');

  const offeredKeys: OfferedKey[] = [];
  const decrypted = await decryptStage(classified, policyContext, ports, offeredKeys);
  const firstUse = await offerForFirstUse(decrypted, offeredKeys, ports.callMain, authentication);
  timer.mark('open');

  const getRuleSet = (recipient: string) => policyContext.getPolicy(recipient).ruleSet;
  const firstDecisions = await findFirstDecisions(parsed.value, decrypted, context);
  const searched = await withContentFindings(
    withFirstDecisions(decrypted, firstDecisions),
    getRuleSet,
    ports.callMain,
  );
  const { mail: planned, notices, record } = await planDelivery(searched, policyContext, ports);
  // Before anything is queued, so that a crash cannot deliver the message twice. A retry skips this search.
  const draftFindings =
    record && !isRetry ? await searchForDrafts(planned, facts, ports.callMain) : undefined;
  timer.mark('plan');

  const rewritten = await rewriteMessage(planned, policyContext, ports);
  timer.mark('stamp');

  const outgoing = await protectMessage(rewritten, facts, subjectCommands(policy, facts), ports);
  timer.mark('protect');

  const run: Run = {
    rewritten,
    mail: { ...outgoing, notices: [...outgoing.notices, ...notices] },
    decisions:
      job.isReplicated || outgoing.quarantined.length > 0
        ? collectDecisions(outgoing, getRuleSet)
        : new Map(),
    ruleSetRef: (recipient) => findRuleSetRef(facts, recipient),
    record: record && serialiseRecord(record, draftFindings),
    positions: { position: facts.position, ruleBookPosition: policy.position },
  };
  const result = await enqueueRun(run, timer, context);
  return firstUse ? { ...result, report: { ...result.report, firstUse } } : result;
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

  const decrypted = await decryptStage(classified, policyContext, ports, []);
  timer.mark('open');

  const run = await resumeRun(decrypted, outcome, policyContext, ports);
  timer.mark('protect');
  return () => enqueueRun(run, timer, { ...context, ports });
}

async function enqueueRun(run: Run, timer: StageTimer, { job, ports }: JobContext): Promise<PipelineResult> {
  const header = headerWithDecisions(run.mail, run.decisions);
  // Resumed runs can share a recipient, and must not remove each other's quarantine entries.
  const mayHaveStaleEntries = job.isRetry === true && !ports.resumed;
  const queued = await enqueueMessage({ ...run.mail, header }, mayHaveStaleEntries, ports);
  const markers = job.isReplicated
    ? [...sealNotices(header, queued.notices), ...sealOutcome(header, describeOutcome(run, queued))]
    : [];
  timer.mark('relay');
  const report = buildReport(run, queued, timer);
  return { report, records: run.record === null ? [] : [run.record], markers };
}

function buildReport(
  { mail, ruleSetRef, positions }: Run,
  queued: EnqueueResult,
  { stages }: StageTimer,
): MessageReport {
  const versions = mail.facts.zone === 'outside' ? [...new Set(mail.versions.values())] : [];
  const ciphertexts = ciphertextDigests(
    versions.filter(({ verdict }) => verdict.encryption === 'not-opened'),
  );
  return {
    spoolId: mail.header.spoolId,
    messageId: firstValue(mail.entity.header, 'message-id') ?? '',
    sender: mail.header.envelope.sender,
    sizeBytes: mail.octets.sizeBytes,
    ...positions,
    verdict: worstVerdict(mail),
    ciphertexts: ciphertexts.length > 0 ? ciphertexts : undefined,
    checks: mail.authResults?.words,
    bouncedNotice: detectBouncedNotice(mail),
    recipients: queued.recipients.map((recipient) => ({
      ...recipient,
      ruleBook: ruleSetRef(recipient.recipient),
    })),
    reports: queued.reports.length > 0 ? queued.reports : undefined,
    stages,
  };
}

/** A message whose structure cannot be parsed is never relayed unexamined: an administrator decides. */
async function quarantineUnparsed(
  { header, octets }: ReceivedMessage,
  reason: string,
  ports: PipelinePorts,
  timer: StageTimer,
): Promise<PipelineResult> {
  await writeToQuarantine(ports.settings.layout, header, octets, header.envelope.recipients, {
    reason,
    waitsFor: [],
  });
  timer.mark('relay');
  const report = quarantineReport(header.spoolId, header.envelope, octets.sizeBytes, reason);
  return withoutDecision({ ...report, stages: timer.stages });
}

/** The trace has one verdict per message: the worst of its versions. */
function worstVerdict(message: DecryptedMail): Verdict {
  const verdicts = [...message.versions.values()].map((version) => version.verdict);
  const rank = (verdict: Verdict): number =>
    (verdict.encryption === 'not-opened' ? 2 : 0) + (verdict.signature === 'not-verified' ? 1 : 0);
  return verdicts.reduce(
    (worst, verdict) => (rank(verdict) > rank(worst) ? verdict : worst),
    verdicts[0] ?? NO_PROTECTION,
  );
}

class StageTimer {
  readonly stages: { stage: string; us: number }[] = [];
  #lastMs = performance.now();

  mark(stage: string): void {
    const nowMs = performance.now();
    this.stages.push({ stage, us: Math.round((nowMs - this.#lastMs) * 1000) });
    this.#lastMs = nowMs;
  }
}
