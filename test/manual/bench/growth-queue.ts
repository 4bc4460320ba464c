/**
 * A scaling benchmark: a message that is relayed while 10,000 or 100,000 others are queued for a server that is down.
 * Messages arrive at a steady rate, so that the gateway's periodic work on the queue is included. Both gateways run at
 * the same time.
 */
import { PARTNER, SENDER } from './bench-gateway.ts';
import type { BenchRow } from './bench-row.ts';
import { mailCost, sendTraffic, slopeRow, type Testbed } from './growth-cost.ts';
import { fillQueue } from './queue.ts';
import { textMessage } from './sample-messages.ts';
import { scaled } from './scale.ts';
import { startScalingGateway } from './scaling-gateway.ts';

const SIZES = [10_000, 100_000].map(scaled);
const MAILS = 1000; // Twenty seconds, the longest interval between queue scans.
const WARM_UP_MAILS = 400;
const TRAFFIC = { from: SENDER, to: [PARTNER], mail: textMessage(SENDER, [PARTNER]) };

export async function bench(): Promise<BenchRow[]> {
  await using cleanup = new AsyncDisposableStack();
  const testbeds = new Map<number, Testbed>();
  for (const size of SIZES) {
    const testbed = cleanup.use(await startScalingGateway());
    await testbed.gateway.stop();
    fillQueue(testbed.gateway, size);
    await testbed.gateway.start();
    await testbed.gateway.admin.query('queue.queuedEverywhere', {}); // The admin side reads the journal once.
    await sendTraffic(testbed, { ...TRAFFIC, mails: WARM_UP_MAILS });
    testbeds.set(size, testbed);
  }
  const steady = { ...TRAFFIC, mails: MAILS, perSecond: 50 };
  const costs = [...testbeds].map(
    async ([size, testbed]) => [size, await mailCost(`${size} queued`, testbed, steady)] as const,
  );
  return [slopeRow('queued messages, a message', new Map(await Promise.all(costs)))];
}
