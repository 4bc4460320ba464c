/**
 * Queues what the gateway generates outside the pipeline, such as invitations, receipts and changes to mailboxes.
 *
 * In a cluster the entries are also sealed into a spool file, which is copied and handed over like the original of any
 * other message (ADR 0008). If that fails, they are queued without a copy.
 */

import { createProgressClient } from '#node/cluster/shadow/clients/progress-client.ts';
import { createSpoolReplicator } from '#node/cluster/shadow/clients/spool-replicator.ts';
import {
  isNamedAfterMessage,
  packSystemMail,
  renameEntries,
  systemMailId,
} from '#node/mail/pipeline/handover/system-mail.ts';
import { openPartnerSpool, partnerSpoolId } from '#node/mail/protect/partners/portal/spool-partner-mail.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { ClusterMember } from '#node/storage/ledger/cluster-port.ts';
import { createQueueWriter, type QueueCopy, type QueueWriter } from '#node/storage/queue/queue-writer.ts';

/** A user may be waiting for a sign-in code. A copy that takes longer is completed in the background. */
const COPY_WAIT_MS = 1000;
const HEADER_BYTES_MAX = 4096;
/** A gateway that reads only earlier log formats would take the spool file for a finished message. */
const LOG_FORMAT_MIN = 5;

export async function openSystemQueue(
  context: ProcessContext,
  otherGateways: () => readonly Pick<ClusterMember, 'maxLogFormat'>[],
): Promise<QueueWriter> {
  const { layout, settings, log } = context;
  const replicator = createSpoolReplicator(layout, settings.node, log);
  const progress = createProgressClient(layout, () => true);
  const spool = await openPartnerSpool(context, {
    incoming: layout.systemMailIncoming,
    ready: layout.spoolRetained,
    contentLabel: 'copies of notifications',
  });
  let queue: QueueWriter | null = null;

  function enqueue(entries: readonly QueueCopy[]): Promise<void> {
    queue ??= createQueueWriter(layout); // Created lazily: `send` may still be generating the queue key.
    return queue.write(entries);
  }

  async function write(originalEntries: readonly QueueCopy[]): Promise<void> {
    const spoolId = partnerSpoolId(replicator, systemMailId(originalEntries));
    const replicate = replicator.spoolingHook(spoolId);
    if (replicate === null) return enqueue(originalEntries);
    const gateways = otherGateways();
    if (gateways.length === 0 || gateways.some(({ maxLogFormat }) => maxLogFormat < LOG_FORMAT_MIN)) {
      // The handover of a message deletes all entries that are named after it.
      return enqueue(
        originalEntries.some(isNamedAfterMessage) ? renameEntries(spoolId, originalEntries) : originalEntries,
      );
    }

    const { header, content, entries } = packSystemMail(spoolId, originalEntries, Date.now());
    const file = spool.createFile(spoolId, HEADER_BYTES_MAX);
    await file.push(content);
    let queueing: Promise<void> | undefined;
    // The entries are queued while the file is still arriving. A kept original without them would count as finished.
    const copyAndEnqueue = async (sizeBytes: number, bytes: Uint8Array | null): Promise<void> => {
      // If no gateway can store the replica now, `peer` replicates the retained original later.
      const copying = replicate(sizeBytes, bytes).catch(() => {});
      await withTimeout(copying, COPY_WAIT_MS);
      queueing = enqueue(entries);
      await queueing;
    };
    const failure = await spool.commit(file, header, copyAndEnqueue).catch((error: Error) => error);
    await (queueing ?? enqueue(entries));
    if (failure) log.warn({ spoolId, error: failure.message }, 'cannot keep a notification for a takeover');
    const queued = entries.map((entry) => entry.header.queueId);
    progress.notify({
      type: 'decided',
      spoolId,
      recipients: [],
      queued,
      hasQuarantinedPart: false,
      markers: [],
    });
  }

  return {
    write,
    async close() {
      await Promise.all([progress.close(), spool.close(), queue?.close()]);
      replicator.close();
    },
  };
}
