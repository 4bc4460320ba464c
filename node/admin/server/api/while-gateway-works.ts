/** Waits for this gateway's event log, which is reopened whenever the cluster's members or their roles change. */
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { isLocked, readLockHolder } from '#node/host/supervisor/process-lock.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { type Activity, describeHang, readActivity } from '#node/platform/runtime/progress.ts';
import { type RetryOptions, retryWhileWorking } from '#node/platform/runtime/retry-while-working.ts';
import { AdminRefusal } from './admin-request.ts';
import { quotedText } from './refusal-text.ts';

const STOPPED: Activity = { isRunnable: false, cpuMs: 0 };

/** `keys` signs the cluster's certificates. etcd counts as a child of `ledger`. */
function readLedgerActivity({ root }: Layout): Activity | null {
  const running = ['ledger', 'keys'].filter((name) => isLocked(root, name));
  if (running.length === 0) return STOPPED;
  return readActivity(...running.map((name) => readLockHolder(root, name)?.pid));
}

/** Rejects with the last error once the gateway has stopped making progress. */
export function whileGatewayWorks<T>(
  layout: Layout,
  attempt: () => Promise<T>,
  options: Pick<RetryOptions, 'isTransient' | 'onWait'> & Partial<Pick<RetryOptions, 'toHangError'>>,
): Promise<T> {
  return retryWhileWorking(attempt, {
    getActivity: () => readLedgerActivity(layout),
    cpuMsMax: MINUTE_MS,
    toHangError: (hang, last) =>
      last ?? new AdminRefusal('unavailable', quotedText(`The ledger process ${describeHang(hang)}.`)),
    ...options,
  });
}
