/**
 * Network partitions between three gateways.
 *
 * SEALGATE_FAULT_SEED sets another seed; `npm run fault -- cluster-partition` runs many seeds.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cutWires } from '#test/support/fault/cluster-partition.ts';
import { listViolations } from '#test/support/fault/cluster-stage.ts';

const SEED = Number(process.env.SEALGATE_FAULT_SEED ?? 1);
const ROUNDS = 1;

describe('a partitioned cluster', () => {
  it(`keeps one history and loses nothing, seed ${SEED}`, async (t) => {
    const result = await cutWires(ROUNDS, SEED);
    t.diagnostic(JSON.stringify(result));
    assert.deepEqual(listViolations(result), [], JSON.stringify(result));
    assert.ok(result.accepted > 30 && result.changes > 30, JSON.stringify(result));
  });
});
