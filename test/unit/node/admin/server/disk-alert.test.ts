/** A filling disk raises an alert before mail is rejected, and a load balancer learns when it is. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isReady, statusAlerts } from '#node/admin/features/monitoring/status/status-alerts.ts';
import { healthy } from '#test/support/node/admin/server/sample-status.ts';

const GB = 1024 ** 3;

for (const [freeBytes, freeBytesMin, severity, ready] of [
  [48 * GB, GB / 16, undefined, true],
  [GB / 2, GB / 16, 'amber', true],
  [GB / 32, GB / 16, 'red', false],
  [15 * GB, 10 * GB, 'amber', true],
  [9 * GB, 10 * GB, 'red', false],
] as const) {
  it(`raises ${severity ? `the ${severity}` : 'no'} alert with ${freeBytes / GB} GB free and a minimum of ${freeBytesMin / GB} GB`, () => {
    const status = { ...healthy, spool: { ...healthy.spool, freeBytes, freeBytesMin } };
    const alert = statusAlerts(status, Date.now()).find(({ code }) => code === 'spool-nearly-full');
    assert.equal(alert?.severity, severity);
    assert.equal(isReady(status), ready);
  });
}
