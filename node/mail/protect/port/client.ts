/**
 * The client with which `web` queries `protect` about quarantined and spooled messages. Rejects with an IpcError:
 * `disconnected`, or a code from quarantine-server.ts.
 */

import { existsSync } from 'node:fs';
import type { Layout } from '#node/platform/config/layout.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { portClient } from '#node/platform/ipc/port.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { type QueueWriter, writeSystemEntries } from '#node/storage/queue/queue-writer.ts';
import { PROTECT_METHODS, type ProtectPort } from './port.ts';
import type { SpoolCalls } from './spool-calls.ts';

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

export function createProtectClient(layout: Layout): ProtectPort & { close(): void } {
  const { call, close } = createIpcClient<ProtectPort>(layout.quarantineSocket);
  return { ...portClient<ProtectPort>(PROTECT_METHODS, call), close };
}
