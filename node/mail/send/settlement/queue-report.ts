/** Queues a delivery report about some recipients of an attempt, and reports that to the cluster. */

import type { DeliveryResult } from '#node/mail/smtp-client/delivery-result.ts';
import { QueueWriteError } from '#node/storage/queue/queue-writer.ts';
import { toSpoolId } from '#node/storage/spool/spool-id.ts';
import { type Attempt, type RecipientResults, recipientAt } from '../attempts/attempt.ts';
import type { FollowUpPorts } from '../attempts/follow-up.ts';
import type { EnqueueReport, ReportKind } from './reports.ts';

export interface ReportPorts extends Pick<FollowUpPorts, 'progress' | 'now' | 'log'> {
  readonly enqueueReport: EnqueueReport;
}

interface ReportRequest extends RecipientResults {
  readonly kind: ReportKind;
  /** Starts with r (relayed), f (failed), d (delayed), x (expired) or b (bounced by an operator). */
  readonly serial: string;
  /** The addresses, if an operator bounced them. */
  readonly bounced?: readonly string[];
}

/** Returns false if the report could not be queued, in which case its recipients must not be marked yet. */
export async function queueReport(
  ports: ReportPorts,
  attempt: Attempt,
  { kind, indices, results, serial, bounced }: ReportRequest,
): Promise<boolean> {
  const recipients = indices.map((index, i) => ({
    recipient: recipientAt(attempt, index),
    result: results[i] as DeliveryResult,
  }));
  const retryUntilMs = kind === 'delayed' ? attempt.expiresAtMs : null;
  try {
    const report = { kind, header: attempt.header, recipients, nowMs: ports.now(), retryUntilMs };
    const queueId = await ports.enqueueReport(report, serial);
    if (queueId !== null)
      ports.progress.notify({
        type: 'reported',
        spoolId: toSpoolId(queueId),
        queueId,
        ...(bounced && { bounced }),
      });
    return true;
  } catch (error) {
    if (!(error instanceof QueueWriteError)) throw error;
    ports.log.error({ queueId: attempt.queueId, error: error.message }, 'report cannot be queued');
    return false;
  }
}
