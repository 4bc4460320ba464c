/**
 * The client with which `web` queries `protect` about quarantined and spooled messages. Rejects with an IpcError:
 * `disconnected`, or a code from quarantine-server.ts.
 */

import { existsSync } from 'node:fs';
import type { SpoolCalls } from '#node/mail/protect/spool/spool-commands.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { portClient } from '#node/platform/ipc/port.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { type QueueWriter, writeSystemEntries } from '#node/storage/queue/queue-writer.ts';
import { QUARANTINE_METHODS, type QuarantinePort } from './quarantine-port.ts';

const QUEUE_WAIT_MS = 5000;

/** In a cluster, `protect` queues the entries so that they are replicated. They are queued directly if it does not respond. */
export function createSystemQueueClient(
  layout: Layout,
  protect: Pick<SpoolCalls, 'queueSystemMail'>,
): Pick<QueueWriter, 'write'> {
  return {
    async write(copies) {
      const entries = copies.map(({ header, chunks }) => ({ header, chunks: [Buffer.concat([...chunks])] }));
      if (existsSync(layout.spoolPolicy)) {
        const queueing = protect.queueSystemMail({ entries }).then(
          () => true,
          () => false,
        );
        if (await withTimeout(queueing, QUEUE_WAIT_MS)) return;
      }
      await writeSystemEntries({ layout }, entries);
    },
  };
}

export function createQuarantineClient(layout: Layout): QuarantinePort & { close(): void } {
  const { call, close } = createIpcClient<QuarantinePort>(layout.quarantineSocket);
  return { ...portClient<QuarantinePort>(QUARANTINE_METHODS, call), close };
}
