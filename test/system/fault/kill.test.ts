/**
 * Random processes of the running gateway, and all of them at once, are killed under load; 0 lost.
 *
 * SEALGATE_FAULT_KILLS sets how many (default 15), SEALGATE_FAULT_SEED sets another seed.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { killUnderLoad } from '../../support/fault/kill-load.ts';

const KILLS = Number(process.env.SEALGATE_FAULT_KILLS ?? 15);
const SEED = Number(process.env.SEALGATE_FAULT_SEED ?? 1);
const BUDGET_MS = 170_000; // Of kills; a busy machine that makes fewer says so.

describe('a gateway whose processes are killed under load', () => {
  it(`loses nothing in ${KILLS} kills, seed ${SEED}`, async (t) => {
    const counted = await killUnderLoad(KILLS, SEED, BUDGET_MS);
    t.diagnostic(JSON.stringify(counted));
    assert.deepEqual(counted.lost, [], JSON.stringify(counted));
    assert.deepEqual(counted.unexplained, [], JSON.stringify(counted));
    const made = Object.values(counted.kills).reduce((sum, n) => sum + n, 0);
    assert.ok(made >= KILLS / 2, `${made} kills in the time that a busy machine gave`);
    assert.ok(counted.acknowledged > KILLS);
    assert.ok(counted.delivered > counted.acknowledged / 2, 'mail flows meanwhile');
  });
});
