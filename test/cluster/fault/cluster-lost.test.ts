/**
 * The leader of three gateways stands still; a gateway is lost with accepted mail in its spool,
 * and a new one takes its place.
 *
 * SEALGATE_FAULT_SEED sets another seed; `npm run fault -- cluster-lost` makes many.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { stopAndLose } from '../../support/fault/cluster-lost.ts';
import { wrongOf } from '../../support/fault/cluster-stage.ts';

const SEED = Number(process.env.SEALGATE_FAULT_SEED ?? 1);
const PAST = 2000; // Events before the new one joins: more than one piece of the log.

describe('a cluster whose gateways stand still or are lost', () => {
  it(`loses nothing, seed ${SEED}`, async (t) => {
    const result = await stopAndLose({ pauses: 1, losses: 1, past: PAST }, SEED);
    t.diagnostic(JSON.stringify(result));
    assert.deepEqual(wrongOf(result), [], JSON.stringify(result));
    assert.ok(result.caughtUp && result.caughtUp.events > PAST && result.caughtUp.shown.length > 0);
    assert.ok(result.accepted > 30 && result.changes > 30, JSON.stringify(result));
  });
});
