/** This gateway's limits on emailed codes that anyone can request: for each mailbox, for each network and in total. */
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { rateWaitMs } from '#domain/partners/contact/sending-limits.ts';
import { createUsageLog, senderKey } from '#node/partners/limits/usage-log.ts';
import { toNetworkKey } from '#node/platform/auth/lockout.ts';

const MAILBOX_HOURLY_LIMIT = 5;
const MAILBOX_DAILY_LIMIT = 10;

interface HourlyLimits {
  readonly perNetwork: number;
  readonly total: number;
}

/** Counts a code and returns 0, or returns the milliseconds until one may be sent. `peer` is the client's IP address. */
type ConsumeQuota = (address: string, peer: string, limits: HourlyLimits) => number;

export function createCodeQuota(nowMs: () => number): ConsumeQuota {
  const usage = createUsageLog();
  return (address, peer, { perNetwork, total }) => {
    const atMs = nowMs();
    const mailboxKey = `to ${senderKey(address)}`;
    const networkKey = `network ${toNetworkKey(peer)}`;
    const waitMs = Math.max(
      rateWaitMs(usage.get(mailboxKey), MAILBOX_HOURLY_LIMIT, HOUR_MS, atMs),
      rateWaitMs(usage.get(mailboxKey), MAILBOX_DAILY_LIMIT, DAY_MS, atMs),
      rateWaitMs(usage.get(networkKey), perNetwork, HOUR_MS, atMs),
      rateWaitMs(usage.get('all'), total, HOUR_MS, atMs),
    );
    if (waitMs === 0)
      for (const key of [mailboxKey, networkKey, 'all']) usage.add(key, { atMs, sizeBytes: 0 });
    return waitMs;
  };
}
