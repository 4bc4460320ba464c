/**
 * In a cluster, tells `receive` until when it may permanently reject recipients based on `receive-policy.json`.
 *
 * A mail domain can be added elsewhere while this gateway is down, lagging or partitioned. It would then bounce mail
 * that the other gateways accept, so unknown recipients are deferred once the lease expires. The expiry time is served
 * on a socket, and a marker file, absent on a single gateway, says that it applies.
 *
 * On any gateway, a request first brings `receive-policy.json` up to date, so that a domain or user that was just added
 * is not rejected.
 */

import { existsSync, rmSync, writeFileSync } from 'node:fs';
import type { LogStatus } from '#consensus/event-log.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { serveValue } from '#node/platform/ipc/value-socket.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { RECEIVE_FILE_MODE } from './receive-file-mode.ts';

const POLL_MS = 1000;
const LEASE_MS = 5000; // Several polls, and about as long as a restart.

/** Returns a function that stops renewing the lease, after which no recipient is permanently rejected. */
export async function servePolicyLease(
  { policyLeaseFile: path, policyLeaseSocket }: Pick<Layout, 'policyLeaseFile' | 'policyLeaseSocket'>,
  models: Pick<ReadModels, 'position'>,
  getLogStatus: () => Promise<LogStatus>,
  refreshPolicy: () => Promise<void>,
  log: Log,
): Promise<() => Promise<void>> {
  let untilMs = 0;
  const onError = (error: Error): void =>
    log.error({ error: error.message }, 'cannot serve the recipient policy lease');
  const run = async (signal: AbortSignal): Promise<void> => {
    const atMs = Date.now();
    const status = await getLogStatus().catch(() => null);
    if (signal.aborted || status === null) return;
    if (status.mode === 'single') return rmSync(path, { force: true });
    // Earlier versions read the expiry time from this file.
    if (!existsSync(path)) writeFileSync(path, '0', { mode: RECEIVE_FILE_MODE });
    if (isUpToDate(status, models.position)) untilMs = atMs + LEASE_MS;
  };
  const jobs = startJobs(log, [
    { name: 'renew recipient policy lease', intervalMs: POLL_MS, run, runAtStart: true, detached: true },
  ]);
  const respond = (): Promise<string> => refreshPolicy().then(() => String(untilMs));
  const socket = await serveValue(policyLeaseSocket, respond, onError);
  return async () => {
    await Promise.all([jobs.stop(), socket.close()]);
  };
}

function isUpToDate({ writeBlocker, quorumHead }: LogStatus, position: bigint): boolean {
  const isPartitioned = writeBlocker === 'no-quorum' || writeBlocker === 'fenced';
  return !isPartitioned && quorumHead !== null && position >= quorumHead;
}
