/** A scaling benchmark: a message of 5 and 50 MB for one recipient. */
import type { BenchRow } from './bench-row.ts';
import { type Costs, slopeRow } from './growth-cost.ts';
import { measureCost } from './processor-time.ts';
import { MB } from './sample-messages.ts';
import { scaled } from './scale.ts';
import { sendLoad } from './timed-load.ts';
import { startTrafficTestbed } from './traffic-kinds.ts';

const KINDS = ['pass-out', 'smime-out', 'smime-in', 'openpgp-out'];
/** The size in megabytes, and the number of messages. */
const STEPS = [
  [5, 6],
  [50, 1],
] as const;
const WARM_UP = new Array(scaled(20)).fill(MB);

export async function bench(): Promise<BenchRow[]> {
  await using testbed = await startTrafficTestbed(KINDS);
  const rows: BenchRow[] = [];
  for (const kind of testbed.kinds) {
    await sendLoad(testbed.sink, testbed.loadOf(kind, WARM_UP));
    const costs: Costs = new Map();
    for (const [mb, count] of STEPS) {
      const load = { ...testbed.loadOf(kind, new Array(count).fill(scaled(mb * MB))), connections: 1 };
      costs.set(
        mb,
        await measureCost(`${mb} MB, ${kind.title}`, testbed.gateway, count, () =>
          sendLoad(testbed.sink, load),
        ),
      );
    }
    rows.push(slopeRow(`megabytes, ${kind.title}`, costs));
  }
  return rows;
}
