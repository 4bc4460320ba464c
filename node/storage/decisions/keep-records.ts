/** The records of this gateway's decisions, for as long as `protect.decisionsKeptDays` says; null: none are kept, nor old ones. */
import { rmSync } from 'node:fs';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { type RecordWriter, recordWriter } from './record-writer.ts';

export function keepRecords(
  { protect }: Pick<Settings, 'protect'>,
  layout: Pick<Layout, 'decisions' | 'decisionsPublicKey'>,
  log: Log,
): RecordWriter | null {
  if (protect.decisionsKeptDays === 0) {
    rmSync(layout.decisions, { recursive: true, force: true });
    return null;
  }
  return recordWriter({
    folder: layout.decisions,
    publicKey: layout.decisionsPublicKey,
    keptMs: protect.decisionsKeptDays * DAY_MS,
    nowMs: Date.now,
    onError: (error) => log.error({ error: error.message }, 'records of decisions not written'),
  });
}
