/**
 * Simulates the core of the replicated log: gateways over a faulty quorum, with callers, crashes and an intruder. `npm
 * run fault -- simulation` runs 10,000 new seeds. A failing seed is printed with the command that replays it:
 *
 *   SEALGATE_SEED=<seed> npm test -- test/integration/consensus/simulation
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { SeedsReport } from '#test/support/consensus/simulation/child-seeds.ts';
import { type Control, controls } from '#test/support/consensus/simulation/sim-gateway.ts';
import { simulate } from '#test/support/consensus/simulation/simulate.ts';

const SEEDS = Number(process.env.SEALGATE_SEEDS ?? 400);
const FIRST_SEED = Number(process.env.SEALGATE_FAULT_SEED ?? 1);
const PROCESS_COUNT = 2; // The smallest machine that must pass has two cores.
const CONTROL_SEEDS = 150; // A control switches one safeguard off. Each fails for at least one seed in fifty.
const SEEDS_PROGRAM = fileURLToPath(
  new URL('../../../support/consensus/simulation/child-seeds.ts', import.meta.url),
);
const onlySeed = process.env.SEALGATE_SEED;

async function runSeeds(from: number, to: number, control: Control = 'none'): Promise<SeedsReport> {
  const { stdout } = await promisify(execFile)(process.execPath, [
    SEEDS_PROGRAM,
    `${from}`,
    `${to}`,
    control,
  ]);
  return JSON.parse(stdout) as SeedsReport;
}

describe('the replicated log under simulation', () => {
  if (onlySeed !== undefined) {
    it(`keeps its invariants with seed ${onlySeed}`, async () => {
      console.log(await simulate(Number(onlySeed)));
    });
    return;
  }

  it(`keeps its invariants in ${SEEDS} runs from seed ${FIRST_SEED}`, async () => {
    const seedsPerProcess = Math.ceil(SEEDS / PROCESS_COUNT);
    const reports = await Promise.all(
      Array.from({ length: PROCESS_COUNT }, (_, i) =>
        runSeeds(FIRST_SEED + i * seedsPerProcess, FIRST_SEED + (i + 1) * seedsPerProcess),
      ),
    );
    for (const { seed, message } of reports.flatMap(({ failures }) => failures)) {
      const command = `SEALGATE_SEED=${seed} npm test -- test/integration/consensus/simulation`;
      assert.fail(`seed ${seed}: ${message}\nreplay it: ${command}`);
    }
    const sum = (getCount: (report: SeedsReport) => number): number =>
      reports.reduce((total, report) => total + getCount(report), 0);
    assert.ok(sum(({ runs }) => runs) >= SEEDS);
    assert.ok(sum(({ events }) => events) > 5 * SEEDS, 'the simulated callers append enough events');
    assert.ok(sum(({ rogues }) => rogues) > SEEDS / 50, 'enough runs include an intruder');
  });

  it('blocks every gateway if an intruder alters an event that none has stored', async () => {
    // This seed produces exactly that case.
    const { rogue, events } = await simulate(129_702);
    assert.equal(rogue, 'altered');
    assert.equal(events, 2);
  });

  it('is deterministic for a given seed', async () => {
    assert.deepEqual(await simulate(4711), await simulate(4711));
  });

  for (const control of controls) {
    it(`fails with ${control} switched off`, async () => {
      const { failures } = await runSeeds(1, 1 + CONTROL_SEEDS, control);
      assert.notEqual(failures.length, 0);
    });
  }
});
