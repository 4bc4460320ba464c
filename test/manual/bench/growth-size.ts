/** A scaling benchmark: a message of 8 and 64 MB for one recipient. */
import { type BenchRow, inRounds } from './bench-row.ts';
import { type Costs, slopeRow } from './growth-cost.ts';
import { measureCost } from './processor-time.ts';
import { MB } from './sample-messages.ts';
import { ROUNDS, scaled } from './scale.ts';
import { sendLoad } from './timed-load.ts';
import { startTrafficTestbed } from './traffic-kinds.ts';

const KINDS = ['pass-out', 'smime-out', 'smime-in', 'openpgp-out'];
/**
 * The size in megabytes, and the number of messages. Up to about 6 MB, a message stays in memory, which costs less per byte
 * than temporary files do. Both sizes are above that, so that the slope is not that of a single step.
 */
const STEPS = [
  [8, 4],
  [64, 1],
] as const;
const WARM_UP = new Array(scaled(20)).fill(MB);

export async function bench(): Promise<BenchRow[]> {
  await using testbed = await startTrafficTestbed(KINDS);
  const rows: BenchRow[] = [];
  for (const kind of testbed.kinds) {
    await sendLoad(testbed.sink, testbed.loadOf(kind, WARM_UP));
    const rounds = await inRounds(3 * ROUNDS, async () => {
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
      return costs;
    });
    rows.push(slopeRow(`megabytes, ${kind.title}`, ...rounds));
  }
  return rows;
}
