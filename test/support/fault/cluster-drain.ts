/** The gateway that has a waiting message is drained under load and restarted, as in a rolling upgrade; then the next one. */
import { cli, succeeds } from '../cluster/run-cluster.ts';
import { findOwners } from '../cluster/two-copies.ts';
import { ClusterStage, type FaultResult } from './cluster-stage.ts';
import { seededRandom } from './seeded-random.ts';

export async function drainInTurn(rounds: number, seed: number): Promise<FaultResult> {
  const stage = await ClusterStage.start(seed, {});
  try {
    const random = seededRandom(seed);
    for (let n = 0; n < rounds; n += 1) {
      const spoolId = stage.waiting[Math.floor(random() * stage.waiting.length)]!;
      const gateway = findOwners(stage.gateways, spoolId)[0]!;
      const words = ['cluster', 'drain', `gw-${stage.gateways.indexOf(gateway) + 1}`, '--reason', 'test'];
      await succeeds(cli(gateway.settingsFile, ...words));
      await stage.hasTwoCopies(stage.gateways);
      const beganMs = performance.now();
      stage.endLoadOn(gateway);
      await gateway.stop();
      await gateway.start();
      stage.fault('drained and restarted', { beganMs, endedMs: performance.now() });
      for (const member of stage.gateways) await stage.cluster.waitUntilHealthy(member);
      await succeeds(cli(gateway.settingsFile, ...words, '--cancel'));
      stage.loadOn(gateway);
      await stage.waitForRecovery(stage.gateways, performance.now());
      await stage.hasTwoCopies(stage.gateways);
    }
    return await stage.end(rounds);
  } finally {
    await stage.remove();
  }
}
