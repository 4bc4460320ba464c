/**
 * Opens a spooled message and routes it: to the queue if the gateway generated it, to `resume-job.ts` if it was taken over from another
 * gateway, and otherwise to `route-message.ts`.
 */

import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { ReceivedMessage } from '#domain/mail/stages.ts';
import { type PriorProgress, readPriorProgress } from '#node/cluster/shadow/protocol/prior-progress.ts';
import { createMailAuthentication } from '#node/mail/dkim/mail-authentication.ts';
import { createSigningCache } from '#node/mail/dkim/signing-cache.ts';
import { createSigningQueue } from '#node/mail/dkim/signing-queue.ts';
import { createRuleSetCache } from '#node/mail/pipeline/classify/rule-set-cache.ts';
import {
  type OutgoingQueue,
  type PipelinePorts,
  type PipelineSettings,
  type RenderPdf,
  type SpooledJob,
  wasQuarantined,
} from '#node/mail/pipeline/contracts/ports.ts';
import { emptyReport } from '#node/mail/pipeline/contracts/report.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { type PipelineResult, withoutDecision } from '#node/mail/pipeline/contracts/result.ts';
import { withRecordedHolds, withRestoredHolds } from '#node/mail/pipeline/handover/queue-holds.ts';
import { openSpoolFile } from '#node/mail/pipeline/handover/sealed-outcome.ts';
import { listUnsentSystemMail } from '#node/mail/pipeline/handover/system-mail.ts';
import { createKeysClient, createPdfKeysClient } from '#node/pki/keys/client.ts';
import { createFetchClient } from '#node/platform/fetch/client.ts';
import { submitQueueCommand } from '#node/storage/queue/queue-command.ts';
import { isDelayNoticeId } from '#node/storage/queue/queue-header.ts';
import { createQueueWriter, type QueueWriter } from '#node/storage/queue/queue-writer.ts';
import type { SealedScratch } from '#node/storage/spool/sealed-scratch.ts';
import { resumeJob } from './resume-job.ts';
import { routeMessage } from './route-message.ts';
import { createSpoolKeyCache } from './spool-key-cache.ts';

const NONE_SENT: ReadonlySet<string> = new Set();

export type JobRouter = (job: SpooledJob) => Promise<PipelineResult>;

export function createJobRouter(
  settings: PipelineSettings,
  callMain: CallMain,
  makePdf: RenderPdf,
): JobRouter {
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
        ? await resumeJob(message, priorProgress, context)
        : await routeMessage(message, context);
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

/** Pass a `queue` that does not sign: the entries were signed when they were generated. */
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
