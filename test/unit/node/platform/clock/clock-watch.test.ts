/** When a gateway doubts its clock, and how much of a message's age it then discounts. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { createClockMonitor } from '#node/platform/clock/clock-watch.ts';

const START_MS = Date.UTC(2027, 0, 1);

function setUp(offsetsMs: number[] | null, comparedAtMs: number | null = null) {
  const time = { wallMs: START_MS, elapsedMs: 0 };
  const watch = createClockMonitor(
    () => offsetsMs && { atMs: comparedAtMs ?? time.wallMs, offsetsMs },
    () => time.wallMs,
    () => time.elapsedMs,
  );
  const advanceTime = (ms: number): void => {
    time.wallMs += ms;
    time.elapsedMs += ms;
  };
  return { time, watch, advanceTime };
}

it('trusts a clock that is alone or agrees with the others', () => {
  for (const offsets of [null, [], [900, -30_000]]) {
    const { watch } = setUp(offsets);
    assert.equal(watch.uncertainty(), null);
    assert.equal(watch.slackMs(START_MS), 0);
  }
});

it('doubts a clock that differs from its only peer or from both peers, but not one that agrees with one of two', () => {
  assert.deepEqual(setUp([HOUR_MS]).watch.uncertainty(), { earlierMs: 0, laterMs: HOUR_MS });
  assert.deepEqual(setUp([-HOUR_MS]).watch.uncertainty(), { earlierMs: HOUR_MS, laterMs: 0 });
  assert.deepEqual(setUp([-HOUR_MS, -HOUR_MS]).watch.uncertainty(), { earlierMs: HOUR_MS, laterMs: 0 });
  const { watch } = setUp([0, -HOUR_MS]);
  assert.equal(watch.uncertainty(), null);
  assert.equal(watch.slackMs(START_MS), HOUR_MS); // The message may have been taken over from that gateway.
});

it('doubts a clock for a while after it was set, and never counts the step towards an age', () => {
  const { time, watch, advanceTime } = setUp(null);
  time.wallMs += 6 * DAY_MS;
  assert.deepEqual(watch.uncertainty(), { earlierMs: 6 * DAY_MS, laterMs: 0 });
  advanceTime(HOUR_MS);
  assert.equal(watch.uncertainty(), null);
  assert.equal(watch.slackMs(START_MS), 6 * DAY_MS);
  assert.equal(watch.slackMs(time.wallMs), 0);
});

it('doubts the clock after a start until it has been compared, but not for ever', () => {
  const { watch, advanceTime } = setUp([0], START_MS + HOUR_MS);
  assert.deepEqual(watch.uncertainty(), { earlierMs: 0, laterMs: HOUR_MS });
  advanceTime(60_000);
  assert.equal(watch.uncertainty(), null);
});
