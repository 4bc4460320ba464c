/** The status of a queue entry whose records come from two gateways. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { deliveryStatus } from '#node/history/traces/model/message-status.ts';

const statusAfter = (...steps: string[]) =>
  deliveryStatus(
    steps.map((step) => {
      const [outcome, by] = step.split(' by ');
      return { outcome, by, answer: '' };
    }),
  );

it('stays deleted despite later records from the gateway that no longer owns the entry', () => {
  assert.equal(statusAfter('deleted', 'deferred', 'stopped by cli'), 'deleted');
});

it('follows later events if a merge has put a copy of the deleted entry on hold', () => {
  const merged = ['deleted', 'deferred', 'stopped by system'];
  assert.equal(statusAfter(...merged), 'on-hold');
  assert.equal(statusAfter(...merged, 'resumed', 'deferred'), 'deferred');
  assert.equal(statusAfter(...merged, 'deleted'), 'deleted');
  assert.equal(statusAfter('delivered', ...merged), 'delivered');
});
