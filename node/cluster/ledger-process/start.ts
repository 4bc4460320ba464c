/**
 * The `ledger` process holds the event log and the vault, signs new events and serves the other processes.
 *
 * A damaged log is served as far as it is intact and accepts no appends. After a failed sync, it accepts none until the
 * process restarts. Both conditions appear in `status`, are logged once, and are never repaired silently. A second
 * process on the same data directory fails on LevelDB's lock.
 */

import { OFFLINE_LOG_FORMAT } from '#domain/cluster/offline-changes.ts';
import type { ClusterCalls, OpenedLedger } from '#node/cluster/administration/port.ts';
import { isWitness } from '#node/cluster/membership/cluster-file.ts';
import { wasJoinInterrupted } from '#node/cluster/membership/join/pending-join.ts';
import { startIpcServer } from '#node/platform/ipc/server.ts';
import type { ProcessContext, RunningProcess, StartProcess } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { currentLogFormat } from '#node/storage/ledger/log/format-gate.ts';
import { type LedgerIdentity, loadIdentity } from '#node/storage/ledger/log/identity.ts';
import { logAsLedger } from '#node/storage/ledger/log/log-as-ledger.ts';
import type { LedgerStreams } from '#node/storage/ledger/wire.ts';
import { publishHead } from '#node/storage/spool/published-head.ts';
import { scheduleScrubs, watchStatus } from './log-monitoring.ts';
import { openOfflineJournal } from './offline-journal.ts';
import { openLedger } from './open-ledger.ts';
import { createLedgerService } from './serve-ledger.ts';

const MAJORITY_POLL_MS = 500;
const REOPEN_DELAY_MS = 500; // Lets the triggering call return first, and coalesces several triggers.

export const start: StartProcess = async (context) => {
  const { log, layout, settings } = context;
  if (wasJoinInterrupted(layout)) {
    throw new Error(
      'joining a cluster was interrupted: run sealgate cluster join again, with the same token',
    );
  }
  if (isWitness(layout)) {
    throw new Error('this data folder belongs to a witness, which processes no mail: sealgate witness start');
  }
  const identity = loadIdentity(layout.ledger, settings.node);
  let running = openAndServe(context, identity, reopen);
  let isStopping = false;
  let reopenTimer: NodeJS.Timeout | null = null;

  /** Reopens everything, as after a restart, when the gateway's cluster state has changed. Callers wait and retry. */
  function reopen(): void {
    if (isStopping || reopenTimer) return;
    reopenTimer = setTimeout(reopenNow, REOPEN_DELAY_MS);
  }

  function reopenNow(): void {
    reopenTimer = null;
    running = running
      .then((previous) => previous.stop())
      .then(() => (isStopping ? { stop: async () => {} } : openAndServe(context, identity, reopen)));
    running.catch((error: Error) => {
      log.fatal({ error: error.message }, 'the event log cannot be opened again');
      process.exit(1); // The supervisor restarts the process.
    });
  }

  await running;
  return {
    async stop() {
      isStopping = true;
      if (reopenTimer) clearTimeout(reopenTimer);
      await (await running).stop();
    },
  };
};

/** Opens the event log and serves it, with its background jobs, until it is stopped. */
async function openAndServe(
  context: ProcessContext,
  identity: LedgerIdentity,
  reopen: () => void,
): Promise<RunningProcess> {
  const { log, layout, settings } = context;
  const opened = await openLedger(context, identity, reopen);
  const { log: events } = opened;
  for (const notice of events.notices) log.warn({ notice }, 'event log: repaired at startup');
  const onError = (error: unknown, method: string): void => {
    log.error({ method, error: (error as Error).stack }, 'fault in the ledger');
  };
  const journal = openOfflineJournal({
    layout,
    limitMs: settings.cluster.offlineLimitMs,
    log: { ...logAsLedger(events), status: () => events.status() },
    isSupported: () => canAllGatewaysRead(OFFLINE_LOG_FORMAT, opened),
    nowMs: () => Date.now(),
  });
  const { localHead, mode } = events.status();
  const majorityJob = {
    name: 'track the majority',
    intervalMs: MAJORITY_POLL_MS,
    run: journal.poll,
    runAtStart: true,
  };
  const canWorkOffline = mode !== 'single' && settings.cluster.offlineLimitMs !== 'off';
  const jobs = startJobs(log, canWorkOffline ? [majorityJob] : []);
  const headPublisher = await publishHead(layout.publishedHead, events, log);
  // A message that is accepted after a change was confirmed must record a head that includes the change.
  const append: typeof opened.append = async (batch, expect) => {
    const result = await opened.append(batch, expect);
    await headPublisher.refresh();
    return result;
  };
  const server = await startIpcServer<ClusterCalls, LedgerStreams>(
    layout.ledgerSocket,
    createLedgerService({ ...opened, append }, journal, identity, onError),
  );
  const statusWatcher = watchStatus(events, log);
  const scrubber = scheduleScrubs(events, log);
  log.info(
    { node: identity.node, clusterId: identity.clusterId, mode, head: String(localHead) },
    'event log open',
  );
  return {
    async stop() {
      void statusWatcher.stop();
      scrubber.stop();
      await server.close();
      headPublisher.stop();
      await jobs.stop();
      await journal.close();
      await opened.close();
    },
  };
}

/** Whether every gateway can read events of this format. */
async function canAllGatewaysRead(format: number, { log, cluster }: OpenedLedger): Promise<boolean> {
  if ((await currentLogFormat(log)) >= format) return true;
  return (await cluster.view()).members.every(
    ({ role, maxLogFormat }) => role === 'witness' || maxLogFormat >= format,
  );
}
