/**
 * The mixed latency benchmark: whether small messages wait for large ones. The mix is sent at half of the rate that the
 * gateway can sustain.
 */
import { type BenchRow, figureRow, inRounds, median, quantile } from './bench-row.ts';
import { mixSizes, SMALLEST_OF_MIX } from './sample-messages.ts';
import { ROUNDS, scaled } from './scale.ts';
import { sendLoad } from './timed-load.ts';
import { startTrafficTestbed } from './traffic-kinds.ts';

const KINDS = ['pass-out', 'smime-out'];
const WARM_UP = mixSizes(scaled(100));
const SIZES = mixSizes(scaled(300));

export async function bench(): Promise<BenchRow[]> {
  await using testbed = await startTrafficTestbed(KINDS);
  const { sink, kinds, loadOf } = testbed;
  const rows: BenchRow[] = [];
  for (const kind of kinds) {
    await sendLoad(sink, loadOf(kind, WARM_UP));
    const load = loadOf(kind, SIZES);
    const perSecond = (await sendLoad(sink, load)).perSecond / 2;
    const small = async (): Promise<number[]> =>
      (await sendLoad(sink, { ...load, perSecond }))
        .deliveryMs()
        .filter((_, n) => SIZES[n] === SMALLEST_OF_MIX);
    const rounds = await inRounds(ROUNDS, small);
    console.error(`${kind.title}: p50 ${median(rounds.flat()).toFixed(1)} ms`);
    const measure = `p99 of delivery of 20 KB in the mix at half load (${perSecond.toFixed(0)} messages/s): ${kind.title}`;
    rows.push(
      figureRow(
        'P37',
        measure,
        'ms',
        rounds.map((times) => quantile(times, 0.99)),
      ),
    );
  }
  return rows;
}
