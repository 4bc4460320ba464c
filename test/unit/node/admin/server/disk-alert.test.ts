/** A filling disk raises an alert before mail is rejected, and a load balancer learns when it is. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isReady, statusAlerts } from '#node/admin/features/monitoring/status/status-alerts.ts';
import { healthy } from '#test/support/node/admin/server/sample-status.ts';

const GB = 1024 ** 3;

for (const { freeBytes, freeBytesMin, severity, ready } of [
  { freeBytes: 48 * GB, freeBytesMin: GB / 16, severity: undefined, ready: true },
  { freeBytes: GB / 2, freeBytesMin: GB / 16, severity: 'amber', ready: true },
  { freeBytes: GB / 32, freeBytesMin: GB / 16, severity: 'red', ready: false },
  { freeBytes: 15 * GB, freeBytesMin: 10 * GB, severity: 'amber', ready: true },
  { freeBytes: 9 * GB, freeBytesMin: 10 * GB, severity: 'red', ready: false },
] as const) {
  it(`raises ${severity ? `the ${severity}` : 'no'} alert with ${freeBytes / GB} GB free and a minimum of ${freeBytesMin / GB} GB`, () => {
    const status = { ...healthy, spool: { ...healthy.spool, freeBytes, freeBytesMin } };
    const alert = statusAlerts(status, Date.now()).find(({ code }) => code === 'spool-nearly-full');
    assert.equal(alert?.severity, severity);
    assert.equal(isReady(status), ready);
  });
}
