/**
 * A positive control for the runs that lose a gateway: the same loss with the second copy turned off. The count must
 * then show lost messages; otherwise it would miss them in the other runs too.
 */
import { pileUpAndLose } from './cluster-lost.ts';
import { ClusterStage, type FaultResult } from './cluster-stage.ts';
import { seededRandom } from './seeded-random.ts';

const SETTINGS = { spool: { shadow: 'off' } };

export async function loseWithoutCopies(rounds: number, seed: number): Promise<FaultResult> {
  const stage = await ClusterStage.start(seed, { settings: SETTINGS });
  try {
    const lost = await pileUpAndLose(stage, seededRandom(seed));
    await stage.waitForRecovery(stage.others(lost), performance.now());
    return await stage.end(rounds, stage.others(lost));
  } finally {
    await stage.remove();
  }
}
