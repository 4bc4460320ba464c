/**
 * The leader of three gateways stalls. A gateway is lost with accepted mail in its spool, and a new one replaces it.
 *
 * SEALGATE_FAULT_SEED sets another seed; `npm run fault -- cluster-lost` runs many seeds.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { stopAndLose } from '#test/support/fault/cluster-lost.ts';
import { listViolations } from '#test/support/fault/cluster-stage.ts';

const SEED = Number(process.env.SEALGATE_FAULT_SEED ?? 1);
const EARLIER_EVENTS = 2000; // The number of events before the new gateway joins: more than one chunk of the log.

describe('a cluster whose gateways stall or are lost', () => {
  it(`loses nothing, seed ${SEED}`, async (t) => {
    const result = await stopAndLose({ pauses: 1, losses: 1, past: EARLIER_EVENTS }, SEED);
    t.diagnostic(JSON.stringify(result));
    assert.deepEqual(listViolations(result), [], JSON.stringify(result));
    assert.ok(result.caughtUp);
    assert.ok(result.caughtUp.events > EARLIER_EVENTS);
    assert.ok(result.caughtUp.shown.length > 0);
    assert.ok(result.accepted > 30 && result.changes > 30, JSON.stringify(result));
  });
});
