/** Waits for a session, token or password that another gateway may have just recorded, as happens behind a load balancer. */

import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';

const WAIT_MS = 5_000; // A healthy cluster takes milliseconds; an unhealthy one must not lock operators out.

interface Deps {
  readonly ledger: {
    head(level: 'quorum'): Promise<{ readonly position: bigint }>;
    status(): Promise<{ readonly writable: boolean }>;
  };
  readonly feed: Pick<ModelsFeed, 'waitForPosition'>;
}

/**
 * Resolves once the read models have everything that any gateway has confirmed, or when that cannot be determined.
 * Never rejects.
 */
export async function waitForCluster({ ledger, feed }: Deps): Promise<void> {
  const catchUp = async (): Promise<void> => {
    if ((await ledger.status()).writable) await feed.waitForPosition((await ledger.head('quorum')).position);
  };
  await withTimeout(catchUp(), WAIT_MS).catch(() => {});
}
