/**
 * Removes the local originals, quarantined parts and queue entries of messages that other gateways took over.
 *
 * Queue entries are removed by a command to `send`, because only it knows which are being delivered.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import { dropQueueCommand } from '#node/storage/queue/queue-command.ts';
import { queueIdOfFile } from '#node/storage/queue/queue-header.ts';
import { spoolIdIn } from '#node/storage/spool/spool-id.ts';
import { namesIn } from './local-messages.ts';

export function dropMessages(layout: Layout, ids: ReadonlySet<string>, by: string, nowMs: number): void {
  for (const folder of [layout.spoolReady, layout.spoolKept, layout.spoolHold]) {
    for (const name of namesIn(folder)) {
      if (ids.has(spoolIdIn(name) ?? '')) rmSync(join(folder, name), { force: true });
    }
  }
  for (const name of namesIn(layout.queueReady)) {
    const queueId = queueIdOfFile(name);
    if (queueId === null || !ids.has(spoolIdIn(name) ?? '')) continue;
    dropQueueCommand(layout, { command: 'delete', queueId, by }, nowMs);
  }
}
