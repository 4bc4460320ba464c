/** Summarises the messages that wait in the spool, the queue and the quarantine, for the gateway's status. */

import { existsSync, readdirSync, type StatsFs } from 'node:fs';
import type { PdfWait } from '#domain/mail/stages.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { PipelineState } from '#node/mail/protect/port/pipeline-state.ts';
import type { QueueListing } from '#node/storage/queue/queue-listing.ts';
import { isQuarantined } from '#node/storage/queue/queue-state.ts';
import { isDamaged, type listQuarantineEntries } from '#node/storage/spool/quarantine-folder.ts';
import type { GatewayStatus } from './status-types.ts';

export function summarizeSpool(
  { settings, layout }: ServiceDeps,
  disk: StatsFs,
  queue: QueueListing,
  quarantineEntries: ReturnType<typeof listQuarantineEntries>,
): GatewayStatus['spool'] {
  const quarantinedInQueue = queue.deferred.filter(isQuarantined).length;
  return {
    waiting: countFiles(layout.spoolReady, '.sgf'),
    held: quarantineEntries.length + quarantinedInQueue,
    damaged: quarantineEntries.filter(({ holdId }) => isDamaged(holdId)).length,
    belowFloor: quarantineEntries.filter(({ cause }) => cause === 'below-floor').length,
    undecided:
      quarantineEntries.filter(
        (item) => !isDamaged(item.holdId) && !item.metadata?.pdfWait && item.cause !== 'awaits-sender',
      ).length + quarantinedInQueue,
    freeBytes: disk.bavail * disk.bsize,
    freeBytesMin: settings.receive.freeBytesMin,
  };
}

export function summarizeQueue({ fresh, deferred }: QueueListing): GatewayStatus['queue'] {
  return {
    waiting: fresh.length + deferred.length,
    deferred: deferred.length,
    oldestMs: deferred.find((state) => !isQuarantined(state))?.queuedAtMs ?? null,
  };
}

function countFiles(folder: string, suffix: string): number {
  return existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith(suffix)).length : 0;
}

/** Why a message waits for the password of a PDF or webmail mailbox. The messenger is a service such as an SMS gateway. */
const PDF_WAIT_REASONS: Readonly<Record<PdfWait['why'], (subject: string) => string>> = {
  registration: () => '', // Waiting for the recipient; there is nothing to fix.
  quorum: (subject) => `the password for ${subject} cannot be generated while the event log is read-only`,
  messenger: (subject) => `the delivery service (messenger) has not accepted the password for ${subject} yet`,
};

const formatWaitReason = ({ why, isMailbox }: PdfWait): string =>
  PDF_WAIT_REASONS[why](isMailbox ? 'a webmail mailbox' : 'a PDF');

/** Quarantined messages that wait for the gateway rather than an operator are reported with those in the pipeline. */
export function withPdfWaits(
  pipeline: PipelineState,
  quarantineEntries: ReturnType<typeof listQuarantineEntries>,
): PipelineState {
  const reasons = quarantineEntries.flatMap(({ metadata }) =>
    metadata?.pdfWait ? [formatWaitReason(metadata.pdfWait)] : [],
  );
  const counts = Object.entries(Object.groupBy(reasons, (reason) => reason));
  const waits = counts.flatMap(([reason, group = []]) =>
    reason === '' ? [] : [{ reason, mails: group.length }],
  );
  return { ...pipeline, waits: [...pipeline.waits, ...waits] };
}
