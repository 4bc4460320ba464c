/**
 * Three gateways restart one by one; one comes back with a damaged, an old or a forged log.
 *
 * The run time depends on the available CPU. After a timeout, read the backlog printed after each
 * phase: a starved cluster completes its phases slowly with a short queue, a stalled one does not.
 *
 * SEALGATE_FAULT_SEED sets another seed; `npm run fault -- cluster-return` runs many seeds.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { bringBackGateways } from '#test/support/fault/cluster-return.ts';
import { listViolations } from '#test/support/fault/cluster-stage.ts';

const SEED = Number(process.env.SEALGATE_FAULT_SEED ?? 407_059);

describe('a cluster whose gateways come back', () => {
  it(`loses nothing, seed ${SEED}`, async (t) => {
    const result = await bringBackGateways(1, SEED);
    t.diagnostic(JSON.stringify(result));
    assert.deepEqual(listViolations(result), [], JSON.stringify(result));
    assert.ok(result.accepted > 30 && result.changes > 30, JSON.stringify(result));
  });
});
