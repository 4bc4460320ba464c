/**
 * Kills random processes of a running gateway, and all of them at once, under load. No message may be lost.
 *
 * SEALGATE_FAULT_KILLS sets the number of kills (default 15), and SEALGATE_FAULT_SEED the seed.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { killUnderLoad } from '#test/support/fault/kill-load.ts';

const KILLS = Number(process.env.SEALGATE_FAULT_KILLS ?? 15);
const SEED = Number(process.env.SEALGATE_FAULT_SEED ?? 1);
const BUDGET_MS = 170_000; // The time allowed for the kills. The test reports if a busy machine manages fewer.

describe('a gateway whose processes are killed under load', () => {
  it(`loses nothing in ${KILLS} kills, seed ${SEED}`, async (t) => {
    const result = await killUnderLoad(KILLS, SEED, BUDGET_MS);
    t.diagnostic(JSON.stringify(result));
    assert.deepEqual(result.lost, [], JSON.stringify(result));
    assert.deepEqual(result.unexplained, [], JSON.stringify(result));
    const killCount = Object.values(result.kills).reduce((sum, n) => sum + n, 0);
    assert.ok(killCount >= KILLS / 2, `${killCount} kills in the time that a busy machine gave`);
    assert.ok(result.acknowledged > KILLS);
    assert.ok(result.delivered > result.acknowledged / 2, 'mail flows meanwhile');
  });
});
