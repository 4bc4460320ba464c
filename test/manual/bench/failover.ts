/**
 * The failover benchmark: the leader is killed under load. Measures the time until an append started after the kill is
 * committed, for the replicated log and, in the same run, for bare etcd (a separate put every 50 ms). Both contact a
 * follower first, like a gateway with its own member.
 */

import { setTimeout as pause } from 'node:timers/promises';
import { type BenchRow, type Round, ratioRow } from './bench-row.ts';
import { barePut, replicatedSide } from './replicated-side.ts';
import { ROUNDS } from './scale.ts';

const LOAD_MS = 1_000;
const EVERY_MS = 50;

export async function bench(): Promise<BenchRow[]> {
  const side = await replicatedSide();
  try {
    const rounds: Round[] = [];
    for (let kill = 0; kill < ROUNDS; kill++) {
      if ((await side.etcd.leader()) === 0) await leadElsewhere(side.etcd);
      const leader = await side.etcd.leader();
      const product = untilRecorded(() => side.append());
      const anchor = untilRecorded(() => barePut(side.bare));
      await pause(LOAD_MS);
      const killed = performance.now();
      await side.etcd.kill(leader);
      const both = await Promise.all([product.firstAfter(killed), anchor.firstAfter(killed)]);
      rounds.push({ product: both[0], anchor: both[1] });
      await side.etcd.restart(leader);
    }
    return [ratioRow('P18', 'leader killed, time to the next commit, against bare etcd', 'ms', rounds)];
  } finally {
    await side.dispose();
  }
}

async function leadElsewhere(etcd: Awaited<ReturnType<typeof replicatedSide>>['etcd']): Promise<void> {
  const { memberId } = await etcd.administration.status(etcd.addresses[1]!);
  await etcd.administration.moveLeader(etcd.addresses[0]!, memberId);
}

/** Starts a commit every EVERY_MS, regardless of earlier results, until one that started after the given moment succeeds. */
function untilRecorded(commit: () => Promise<unknown>) {
  const recorded = Promise.withResolvers<number>();
  let afterMs = Number.POSITIVE_INFINITY;
  const timer = setInterval(() => {
    const begunMs = performance.now();
    commit().then(
      () => {
        if (begunMs > afterMs) recorded.resolve(performance.now() - afterMs);
      },
      () => {}, // The next commit is already under way.
    );
  }, EVERY_MS);
  return {
    firstAfter(ms: number): Promise<number> {
      afterMs = ms;
      return recorded.promise.finally(() => clearInterval(timer));
    },
  };
}
