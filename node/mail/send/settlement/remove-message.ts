/** Removes a message from the queue. The journal records that durably before the file is removed. */

import type { QueuedState } from '#node/storage/queue/queue-state.ts';
import type { FileRecycler } from '#node/storage/spool/spare-files.ts';
import { extractSpoolId } from '#node/storage/spool/spool-id.ts';
import type { FollowUpPorts } from '../attempts/follow-up.ts';
import type { StateJournal } from '../queue/state-journal.ts';
import type { TracePorts } from './trace-attempt.ts';

export interface RemovalPorts extends TracePorts, Pick<FollowUpPorts, 'progress' | 'log'> {
  readonly journal: StateJournal;
  readonly queueFilePath: (queueId: string) => string;
  readonly spares: FileRecycler;
}

export async function removeFromQueue(ports: RemovalPorts, queueId: string): Promise<void> {
  await ports.journal.markFinished(queueId);
  dropFile(ports, queueId);
}

export function dropFile(ports: RemovalPorts, queueId: string): void {
  ports.spares.recycle(ports.queueFilePath(queueId)).catch((error: Error) => {
    ports.log.warn({ queueId, error: error.message }, 'cannot remove the queue file of a finished message');
  });
  const spoolId = extractSpoolId(queueId);
  if (spoolId !== null) ports.progress.notify({ type: 'dequeued', spoolId, queueId });
}

export async function removeExpired(ports: RemovalPorts, state: QueuedState): Promise<void> {
  const { queueId, spoolId, traceId, attempts } = state;
  const recipients = state.recipients.map(({ address }) => address);
  const reply = `expired: ${state.lastAnswer}`;
  const fields = { queueId, spoolId, traceId, recipients, attempts, by: 'lifetime' };
  ports.trace({ atMs: ports.now(), event: 'removed', nextHop: '', reply, tls: null, ...fields });
  await removeFromQueue(ports, queueId);
}
