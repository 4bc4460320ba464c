/**
 * P27: a message that is relayed while 1 to 100,000 others are queued for a server that is down. Messages arrive at a
 * steady rate, so that the gateway's periodic work on the queue is included. One gateway per size, all running at the
 * same time.
 */
import { PARTNER, SENDER } from './bench-gateway.ts';
import type { BenchRow } from './bench-row.ts';
import { carry, mailCost, mailOf, type Stand, slopeRow } from './growth-cost.ts';
import { onStand } from './growth-stand.ts';
import { fillQueue } from './queue.ts';

const SIZES = [1, 10_000, 100_000];
const EVERY_MS = 20;
const MAILS = 1000; // Twenty seconds, the longest interval between queue scans.
const WARM_UP_MAILS = 400;
const TRAFFIC = { from: SENDER, to: [PARTNER], mail: mailOf(SENDER, [PARTNER]) };

async function measured(stands: ReadonlyMap<number, Stand>): Promise<BenchRow[]> {
  const size = SIZES[stands.size];
  if (size === undefined) {
    const steady = { ...TRAFFIC, mails: MAILS, everyMs: EVERY_MS };
    const costs = [...stands].map(
      async ([waiting, stand]) => [waiting, await mailCost(`${waiting} waiting`, stand, steady)] as const,
    );
    return [slopeRow('queued messages', new Map(await Promise.all(costs)))];
  }
  return onStand(async (stand) => {
    await stand.gateway.stop();
    fillQueue(stand.gateway, size);
    await stand.gateway.start();
    await stand.gateway.admin.query('queue.queuedEverywhere', {}); // The admin side reads the journal once.
    await carry(stand, { ...TRAFFIC, mails: WARM_UP_MAILS });
    return measured(new Map([...stands, [size, stand]]));
  });
}

export const bench = (): Promise<BenchRow[]> => measured(new Map());
