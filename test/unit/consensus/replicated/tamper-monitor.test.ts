/** Nobody awaits the monitor's checks, so an error that escapes one ends the process. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { damagedEventError } from '#consensus/event-codec.ts';
import { TamperMonitor, type TamperPorts } from '#consensus/replicated/tamper-monitor.ts';

it('raises no tampering warning if the local copy of an event is damaged, and checks it again later', async (t) => {
  const eventAt = t.mock.fn(async (position: bigint) => {
    throw damagedEventError(position, 'is missing');
  });
  const monitor = new TamperMonitor({ store: { eventAt } } as unknown as TamperPorts);

  monitor.markSuspect(7n, null);
  await monitor.check();
  assert.equal(monitor.warning, '');
  assert.equal(eventAt.mock.callCount(), 1);

  await monitor.check();
  assert.equal(eventAt.mock.callCount(), 2);
});
