/**
 * Removes a processed message from the spool.
 *
 * A single gateway recycles the file for a later message. A cluster keeps the sealed original until all resulting copies have
 * been sent, so that it can be replicated again if its replica's holder is lost, and tells `peer` what to wait for.
 */

import { existsSync, mkdirSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { parseQuarantineReason } from '#domain/policy/planning/quarantine-reason.ts';
import { createProgressClient } from '#node/cluster/shadow/clients/progress-client.ts';
import { removePriorProgress } from '#node/cluster/shadow/protocol/prior-progress.ts';
import { watchSpoolPolicy } from '#node/cluster/shadow/protocol/spool-policy.ts';
import type { SpooledJob } from '#node/mail/pipeline/contracts/ports.ts';
import type { MessageReport } from '#node/mail/pipeline/contracts/report.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { FileRecycler } from '#node/storage/spool/spare-files.ts';
import { SPOOL_FILE_SUFFIX, toSpoolId } from '#node/storage/spool/spool-id.ts';

export interface MessageFinisher {
  /** `markers` are absent if the pipeline did not finish. Rejects if the message is still in the spool. */
  finish(
    job: SpooledJob,
    report: Pick<MessageReport, 'recipients' | 'reports'>,
    markers?: readonly string[],
  ): Promise<void>;
  /** Call when a report about a waiting message is queued. The message is not complete until the report is sent. */
  onReportQueued(spoolId: string, queueId: string): void;
  /** Call when the requested proofs of delivery are issued. The message is not complete until then. */
  onProofsIssued(requestId: string): void;
  isReplicated(): boolean;
  close(): Promise<void>;
}

export function createMessageFinisher(layout: Layout, recycler: FileRecycler, log: Log): MessageFinisher {
  const policy = watchSpoolPolicy(layout.spoolPolicy, (error) =>
    log.error({ error: error.message }, 'cannot read the cluster spool policy'),
  );
  const isReplicated = (): boolean => (policy.current()?.shadow ?? 'off') !== 'off';
  const progress = createProgressClient(layout, isReplicated);

  async function retainOriginal({ spoolId, path }: SpooledJob): Promise<void> {
    const retainedPath = join(layout.spoolRetained, `${spoolId}${SPOOL_FILE_SUFFIX}`);
    // It exists if a quarantined part was released. That file has all recipients, whereas this one has only some.
    if (existsSync(retainedPath)) return recycler.recycle(path);
    mkdirSync(layout.spoolRetained, { recursive: true, mode: FOLDER_MODE });
    await rename(path, retainedPath).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
    });
  }

  return {
    isReplicated,
    onReportQueued: (spoolId, queueId) => progress.notify({ type: 'reported', spoolId, queueId }),
    onProofsIssued: (queueId) => progress.notify({ type: 'dequeued', spoolId: toSpoolId(queueId), queueId }),
    async finish(job, { recipients, reports }, markers) {
      logBelowFloor(log, job.spoolId, recipients);
      const keepsOriginal = isReplicated();
      await (keepsOriginal ? retainOriginal(job) : recycler.recycle(job.path));
      // An adopted message that is quarantined without a run continues from its outcomes when it is released.
      if (markers !== undefined || recipients.length === 0) removePriorProgress(layout, job.spoolId);
      if (!keepsOriginal) return;
      const decidedRecipients = recipients.map(({ recipient, end, copies }) => ({
        recipient,
        copies: copies.flatMap(({ queueId, replicaIds = [], deliverTo }) =>
          [queueId, ...replicaIds].map((id) => ({ queueId: id, deliverTo })),
        ),
        // A bounced recipient stays open until the report, a separate queued copy, is sent.
        isIncomplete: end === 'hold' || end === 'back-to-sender',
      }));
      const queueIds = decidedRecipients.flatMap(({ copies }) => copies.map(({ queueId }) => queueId));
      progress.notify({
        type: 'decided',
        spoolId: job.spoolId,
        recipients: decidedRecipients,
        queued: [...new Set([...queueIds, ...(reports ?? [])])],
        hasQuarantinedPart: recipients.some(({ end }) => end === 'hold'),
        markers: markers ?? [],
      });
    },
    close: () => progress.close(),
  };
}

/** Logs each distinct reason for which a recipient would have had less protection than required. */
function logBelowFloor(log: Log, spoolId: string, recipients: MessageReport['recipients']): void {
  const reasons = recipients
    .map(({ why }) => why)
    .filter((why) => parseQuarantineReason(why) === 'below-floor');
  for (const reason of new Set(reasons))
    log.error({ spoolId, reason }, 'quarantined a message with less protection than required');
}
