/**
 * Cuts links in a cluster of three under load: the leader's, a follower's, or one direction only. Changes continue
 * wherever the majority is reachable, mail continues everywhere, and the logs converge after healing.
 */
import { Wires } from '../cluster/wires.ts';
import type { Gateway } from '../gateway/run-gateway.ts';
import { waitForLeader } from './cluster-nemesis.ts';
import { ClusterStage, type FaultResult } from './cluster-stage.ts';
import { seededRandom } from './seeded-random.ts';

/** The kinds of cut between one gateway (the leader or a follower) and all or one of the others. */
const CUTS = ['off', 'mute', 'deaf', 'deaf to one'] as const;
const VICTIMS = ['leader', 'follower'] as const;
/** Mail continues even where no other gateway is reachable; such a message has a single copy, and is marked so. */
const SETTINGS = { spool: { shadow: 'prefer', selfFenceGraceMs: 5000 } };

export async function cutWires(rounds: number, seed: number): Promise<FaultResult> {
  const wires = new Wires();
  const stage = await ClusterStage.start(seed, { wires, settings: SETTINGS });
  try {
    const random = seededRandom(seed);
    const start = Math.floor(random() * CUTS.length * VICTIMS.length);
    for (let n = start; n < start + rounds; n += 1) await cutOne(stage, wires, n, random);
    return await stage.end(rounds);
  } finally {
    wires.heal();
    await stage.remove();
  }
}

async function cutOne(stage: ClusterStage, wires: Wires, n: number, random: () => number): Promise<void> {
  const leader = await waitForLeader(stage.gateways);
  const role = VICTIMS[n % VICTIMS.length]!;
  const followers = stage.others(leader);
  const victim = role === 'leader' ? leader : followers[Math.floor(random() * followers.length)]!;
  const cut = CUTS[Math.floor(n / VICTIMS.length) % CUTS.length]!;
  const others = stage.others(victim);
  const beganMs = performance.now();
  if (cut === 'off') wires.isolate(victim.folder);
  else if (cut === 'deaf to one') {
    wires.cut(pick(others, random).folder, victim.folder);
  } else {
    for (const { folder } of others) {
      if (cut === 'mute') wires.cut(victim.folder, folder);
      else wires.cut(folder, victim.folder);
    }
  }
  await stage.waitForRecovery(others, beganMs);
  stage.recoveredMs.push(performance.now() - beganMs);
  await stage.waitForMailFlow(victim, beganMs);
  wires.heal();
  const endedMs = performance.now();
  stage.fault(`${role} ${cut}`, { beganMs, endedMs });
  for (const gateway of stage.gateways) await stage.cluster.waitUntilHealthy(gateway);
  await stage.waitForRecovery(stage.gateways, endedMs);
  await stage.hasTwoCopies(stage.gateways);
}

const pick = (gateways: readonly Gateway[], random: () => number): Gateway =>
  gateways[Math.floor(random() * gateways.length)]!;
