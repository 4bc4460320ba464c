/** A subscription lives as long as its process, so it must keep nothing from the events that it has passed on. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { queryObjects } from 'node:v8';
import { draft, withLog } from '#test/support/consensus/scratch-log.ts';

const EVENTS = 200;

test('a subscription that waits for each event does not accumulate promises', () =>
  withLog(async (log) => {
    let received = Promise.withResolvers();
    const subscription = log.subscribe(1n, () => received.resolve());
    const before = queryObjects(Promise);
    for (let n = 0; n < EVENTS; n++) {
      received = Promise.withResolvers();
      await log.append([draft('certificate/a')], { expect: 'any' });
      await received.promise;
    }
    const growth = queryObjects(Promise) - before;
    subscription.stop();
    await subscription.done;
    assert.ok(growth < EVENTS / 2, `${growth} more promises`);
  }));
