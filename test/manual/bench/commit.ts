/**
 * The commit benchmark: committing an event to a three-member replicated log (on a majority and on the local disk),
 * against bare etcd. The baseline is a transaction that puts the same number of bytes and advances a head (one writer),
 * or one put per event (32 writers).
 */

import { alternate, type BenchRow, quantile, type Round, ratioRow } from './bench-row.ts';
import { BareWriter, barePut, replicatedSide } from './replicated-side.ts';
import { ROUNDS, scaled } from './scale.ts';
import { callsPerSecond, eachMs } from './stopwatch.ts';

const COMMITS = scaled(400);
const WRITERS = 32;
const ROUND_MS = scaled(2000);

export async function bench(): Promise<BenchRow[]> {
  const side = await replicatedSide();
  try {
    const bare = new BareWriter(side.bare);
    const product = () => side.append();
    const anchor = () => bare.append();
    for (const commit of [product, anchor]) await eachMs(COMMITS / 4, commit);
    const rounds = await alternate(ROUNDS, {
      product: () => eachMs(COMMITS, product),
      anchor: () => eachMs(COMMITS, anchor),
    });
    const rates = await alternate(ROUNDS, {
      product: () => callsPerSecond(product, ROUND_MS, WRITERS),
      anchor: () => callsPerSecond(() => barePut(side.bare), ROUND_MS, WRITERS),
    });
    const roundsAtQuantile = (share: number): Round[] =>
      rounds.map((round) => ({
        product: quantile(round.product, share),
        anchor: quantile(round.anchor, share),
      }));
    return [
      ratioRow('P16', 'commit, 3 members, one writer, p50, against bare etcd', 'ms', roundsAtQuantile(0.5)),
      ratioRow('P16', 'commit, 3 members, one writer, p99, against bare etcd', 'ms', roundsAtQuantile(0.99)),
      ratioRow('P17', `commits, 3 members, ${WRITERS} writers, against bare etcd`, 'events/s', rates),
    ];
  } finally {
    await side.dispose();
  }
}
