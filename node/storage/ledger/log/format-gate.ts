/**
 * Appends only events that every gateway in the cluster can read (domain/kernel/log-format.ts). An event of a newer
 * format fails as if there were no quorum until the last gateway is upgraded. The first such event is preceded by one
 * that raises the log's format.
 */
import { randomUUID } from 'node:crypto';
import { LogError, type NewEvent, type StoredEvent } from '#consensus/event-log.ts';
import type { LocalLog } from '#consensus/local-log.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { findLogFormat, LOG_FORMAT, LOG_FORMAT_STREAM, logFormatDecider } from '#domain/kernel/log-format.ts';
import { VERSION } from '#node/platform/runtime/version.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { logAsLedger } from './log-as-ledger.ts';

/** `view` returns the current cluster view, for `self` and the format that each member reads. */
export function createGatedAppend(
  log: LocalLog,
  view: () => Promise<Pick<ClusterView, 'self' | 'members'>>,
): LedgerPort['append'] {
  let currentFormat = 1;
  return async (batch, expect) => {
    const needed = requiredFormat(batch);
    if (needed > currentFormat) currentFormat = await currentLogFormat(log);
    if (needed > currentFormat) {
      await raiseFormat(needed);
      currentFormat = needed;
    }
    return log.append(batch, { expect });
  };

  async function raiseFormat(format: number): Promise<void> {
    const { members, self } = await view();
    const older = members.filter(({ role, maxLogFormat }) => role !== 'witness' && maxLogFormat < format);
    if (older.length > 0) {
      const names = older.map(({ name, version }) => (version === '' ? name : `${name} (${version})`));
      throw new LogError(
        'no-quorum',
        `${names.join(', ')} cannot read this change (event log format ${format}): upgrade all gateways first`,
      );
    }
    const atMs = Date.now();
    const meta = { requestId: randomUUID(), actor: `node/${self}`, reason: '', atMs };
    const command = { type: 'RaiseLogFormat', format, at: atMs } as const;
    await execute(logAsLedger(log), logFormatDecider, LOG_FORMAT_STREAM, command, meta);
  }
}

/** An event that no format lists counts as format 1. */
export function requiredFormat(batch: readonly Pick<NewEvent, 'kind' | 'schema'>[]): number {
  return Math.max(1, ...batch.map((event) => findLogFormat(event) ?? 1));
}

/**
 * The newest log format that this gateway reads.
 *
 * SEALGATE_TEST_READS_FORMAT lowers it, so that tests can simulate an older version among newer ones. Such a gateway
 * announces, writes and refuses as that version would.
 */
export function maxReadableFormat(): number {
  const simulated = Number(process.env.SEALGATE_TEST_READS_FORMAT ?? LOG_FORMAT);
  return Math.min(LOG_FORMAT, Math.max(1, Math.trunc(simulated) || 1));
}

/** A log's current format, from the events in LOG_FORMAT_STREAM. */
export async function currentLogFormat(log: {
  readStream(stream: string): AsyncIterable<StoredEvent>;
}): Promise<number> {
  const stored: StoredEvent[] = [];
  for await (const event of log.readStream(LOG_FORMAT_STREAM)) stored.push(event);
  return foldStream(logFormatDecider, stored);
}

/** Throws if the log's format is too new for this version. */
export async function assertLogReadable(log: Parameters<typeof currentLogFormat>[0]): Promise<void> {
  const currentFormat = await currentLogFormat(log);
  const maxFormat = maxReadableFormat();
  if (currentFormat <= maxFormat) return;
  throw new Error(
    `the log holds events of format ${currentFormat}, this version (${VERSION}) reads format ${maxFormat} at most: install the ` +
      'version that ran here before, or a newer one. Nothing was changed',
  );
}
