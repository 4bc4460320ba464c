/** The long runs on a cluster of three gateways, by name, with their number of rounds. */
import { loseWithoutCopies } from './cluster-control.ts';
import { drainInTurn } from './cluster-drain.ts';
import { stopAndLose } from './cluster-lost.ts';
import { cutWires } from './cluster-partition.ts';
import { bringBackGateways } from './cluster-return.ts';
import { type FaultResult, listViolations } from './cluster-stage.ts';

interface ClusterRun {
  readonly target: string;
  readonly rounds: number;
  /** Rounds before a fresh cluster is started; ROUNDS_PER_CLUSTER by default. */
  readonly perCluster?: number;
  run(rounds: number, seed: number): Promise<FaultResult>;
  /** A control run, which passes only if messages are lost. */
  readonly mustLose?: true;
}

const PAST_EVENTS = 1_000_000;
const ROUNDS_PER_CLUSTER = 10; // Limited because messages and events are compared one by one, in memory.

export const CLUSTER_RUNS: Readonly<Record<string, ClusterRun>> = {
  'cluster-partition': { target: 'wires cut', rounds: 60, run: cutWires },
  'cluster-pause': {
    target: 'gateways stopped for five seconds',
    rounds: 20,
    run: (pauses, seed) => stopAndLose({ pauses, losses: 0, past: 0 }, seed),
  },
  'cluster-lost': {
    target: 'gateways lost with accepted mail',
    rounds: 20,
    run: (losses, seed) => stopAndLose({ pauses: 0, losses, past: 0 }, seed),
  },
  'cluster-replacement': {
    target: 'a lost gateway replaced',
    rounds: 3,
    perCluster: 1,
    run: (losses, seed) => stopAndLose({ pauses: 0, losses, past: PAST_EVENTS }, seed),
  },
  'cluster-control': {
    target: 'control: gateways lost without a second copy',
    rounds: 1,
    perCluster: 1,
    run: loseWithoutCopies,
    mustLose: true,
  },
  'cluster-drain': { target: 'gateways drained and restarted', rounds: 12, run: drainInTurn },
  'cluster-return': { target: 'gateways that come back', rounds: 12, run: bringBackGateways },
};

/** Returns true on success. A failure is reported with its seed. */
export async function runCluster(
  { target, rounds: defaultRounds, perCluster = ROUNDS_PER_CLUSTER, run, mustLose }: ClusterRun,
  rounds: number = defaultRounds,
  firstSeed: number = Date.now() % 1_000_000,
): Promise<boolean> {
  let passed = true;
  for (let done = 0, seed = firstSeed; done < rounds; seed += 1) {
    const batchRounds = Math.min(perCluster, rounds - done);
    console.log(`${target}: ${batchRounds} rounds, seed ${seed}`);
    try {
      const result = await run(batchRounds, seed);
      console.log(JSON.stringify(result));
      passed &&= mustLose ? result.lost.length > 0 : listViolations(result).length === 0;
    } catch (error) {
      console.log(`seed ${seed}: ${(error as Error).stack}`);
      passed = false;
    }
    done += batchRounds;
  }
  return passed;
}
