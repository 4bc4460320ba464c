/**
 * `npm run fault`: the long fault injection runs. Each has a seed, so that it can be reproduced.
 *
 *   run.ts [kills] [seed]           default: 300 kills and a fresh seed
 *   run.ts fuzz [seconds] [seed]    every parser of untrusted input; default: 120 seconds each
 *   run.ts simulation [runs] [seed] the replicated log under simulation; default: 10,000 runs
 *   run.ts cluster-partition|-pause|-lost|-replacement|-return|-drain|-control [rounds] [seed]
 *                                   three gateways; default: the rounds in cluster-runs.ts. `control` disables the
 *                                   second copy, and fails unless it detects lost messages
 */
import { spawnSync } from 'node:child_process';
import { CLUSTER_RUNS, runCluster } from '#test/support/fault/cluster-runs.ts';
import { killUnderLoad } from '#test/support/fault/kill-load.ts';

const FUZZ_SECONDS = 120;
const FUZZED = [
  'test/unit/domain/mail/fuzz.test.ts',
  'test/unit/domain/mail/fuzz-reports.test.ts',
  'test/unit/domain/formats/tnef/fuzz.test.ts',
  'test/unit/node/formats/crypto/fuzz.test.ts',
  'test/unit/node/formats/crypto/scep/pki-message.test.ts',
  'test/unit/node/formats/documents/fuzz.test.ts',
  'test/unit/node/formats/inspection/fuzz.test.ts',
  'test/unit/node/formats/pictures/fuzz.test.ts',
  'test/unit/node/mail/smtp-client/fuzz.test.ts',
  'test/integration/node/formats/documents/fuzz.test.ts',
  'test/integration/node/formats/crypto/cms/fuzz.test.ts',
  'test/integration/node/formats/crypto/x509/fuzz.test.ts',
  'test/integration/node/formats/crypto/openpgp/fuzz.test.ts',
  'test/integration/node/mail/receive/fuzz.test.ts',
  'test/integration/node/partners/key-server/ldap/protocol.test.ts',
  'test/integration/node/formats/pdf/bad-input.test.ts',
  'test/integration/node/formats/pdf/fuzz.test.ts',
  'test/unit/domain/policy/content-rules.test.ts',
  'test/unit/domain/policy/rules/combine-rules.test.ts',
  'test/unit/domain/policy/never-unencrypted.test.ts',
  'test/integration/node/mail/pipeline/never-unencrypted.test.ts',
];
const SIMULATED_RUNS = 10_000;

function runTests(files: readonly string[], variables: Readonly<Record<string, string>>): boolean {
  const env = { ...process.env, ...variables };
  return spawnSync(process.execPath, ['test/run.ts', ...files], { stdio: 'inherit', env }).status === 0;
}

if (process.argv[2] === 'fuzz') {
  const seconds = Number(process.argv[3] ?? FUZZ_SECONDS);
  const seed = Number(process.argv[4] ?? Date.now() % 1_000_000);
  console.log(`mutated input: ${seconds} seconds each, seed ${seed}`);
  const variables = { SEALGATE_FUZZ_SECONDS: String(seconds), SEALGATE_FUZZ_SEED: String(seed) };
  process.exit(runTests(FUZZED, variables) ? 0 : 1);
}

if (process.argv[2] === 'simulation') {
  const runs = Number(process.argv[3] ?? SIMULATED_RUNS);
  const seed = Number(process.argv[4] ?? Date.now() % 1_000_000);
  console.log(`simulation: ${runs} runs, seed ${seed}`);
  const variables = { SEALGATE_SEEDS: String(runs), SEALGATE_FAULT_SEED: String(seed) };
  process.exit(runTests(['test/integration/consensus/simulation/simulation.test.ts'], variables) ? 0 : 1);
}

const [name = '', ...numbers] = process.argv.slice(2);
const clusterRun = CLUSTER_RUNS[name];
if (clusterRun) {
  const [rounds, seed] = numbers.map(Number);
  const well = await runCluster(clusterRun, rounds, seed);
  console.log(!well ? 'FAILED' : clusterRun.mustLose ? 'the loss was seen' : 'nothing lost');
  process.exit(well ? 0 : 1);
}

const KILLS = Number(process.argv[2] ?? 300);
const SEED = Number(process.argv[3] ?? Date.now() % 1_000_000);
const KILLS_PER_GATEWAY = 50; // After this a fresh gateway is used, because its messages are compared one by one in memory.
const BUDGET_MS = 15 * 60_000;
const SPOOL_RUNS = Math.min(KILLS, 200); // Kills exactly at the N-th sync.

let failed = false;
for (let done = 0, round = 0; done < KILLS; round += 1) {
  const kills = Math.min(KILLS_PER_GATEWAY, KILLS - done);
  console.log(`${kills} kills, seed ${SEED + round}`);
  const counted = await killUnderLoad(kills, SEED + round, BUDGET_MS);
  console.log(JSON.stringify(counted));
  failed ||= counted.lost.length > 0 || counted.unexplained.length > 0;
  done += kills;
}

console.log(`the spool, ${SPOOL_RUNS} kills at syncs; the gateway's disk; the sender, seed ${SEED}`);
const files = [
  'test/system/fault/spool.test.ts',
  'test/system/fault/disk.test.ts',
  'test/integration/node/mail/send/crash.test.ts',
];
if (!runTests(files, { SEALGATE_FAULT_RUNS: String(SPOOL_RUNS), SEALGATE_FAULT_SEED: String(SEED) }))
  failed = true;

console.log(failed ? 'FAILED' : 'nothing lost');
process.exitCode = failed ? 1 : 0;
