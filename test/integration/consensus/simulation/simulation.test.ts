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
const CHILDREN = 2; // The smallest machine that must pass has two cores.
const CONTROL_SEEDS = 150; // A control switches one safeguard off. Each fails for at least one seed in fifty.
const child = fileURLToPath(new URL('../../../support/consensus/simulation/child-seeds.ts', import.meta.url));
const only = process.env.SEALGATE_SEED;

async function run(from: number, to: number, control: Control = 'none'): Promise<SeedsReport> {
  const { stdout } = await promisify(execFile)(process.execPath, [child, `${from}`, `${to}`, control]);
  return JSON.parse(stdout) as SeedsReport;
}

describe('the replicated log under simulation', () => {
  if (only !== undefined) {
    it(`seed ${only}`, async () => {
      console.log(await simulate(Number(only)));
    });
    return;
  }

  it(`keeps its invariants in ${SEEDS} runs from seed ${FIRST_SEED}`, async () => {
    const share = Math.ceil(SEEDS / CHILDREN);
    const reports = await Promise.all(
      Array.from({ length: CHILDREN }, (_, i) => run(FIRST_SEED + i * share, FIRST_SEED + (i + 1) * share)),
    );
    for (const { seed, message } of reports.flatMap(({ failures }) => failures)) {
      const command = `SEALGATE_SEED=${seed} npm test -- test/integration/consensus/simulation`;
      assert.fail(`seed ${seed}: ${message}\nplay it again: ${command}`);
    }
    const sum = (of: (report: SeedsReport) => number): number =>
      reports.reduce((all, report) => all + of(report), 0);
    assert.ok(sum(({ runs }) => runs) >= SEEDS);
    assert.ok(sum(({ events }) => events) > 5 * SEEDS, 'the simulated callers append enough events');
    assert.ok(sum(({ rogues }) => rogues) > SEEDS / 50, 'enough runs include an intruder');
  });

  it('blocks every gateway if an intruder alters an event that none has stored', async () => {
    const { rogue, events } = await simulate(129_702);
    assert.equal(rogue, 'altered');
    assert.equal(events, 2);
  });

  it('is deterministic for a given seed', async () => {
    assert.deepEqual(await simulate(4711), await simulate(4711));
  });

  for (const control of controls) {
    it(`fails with ${control} switched off`, async () => {
      const { failures } = await run(1, 1 + CONTROL_SEEDS, control);
      assert.notEqual(failures.length, 0);
    });
  }
});
