/** A message that is quarantined because its protection is below the required minimum raises an alert, but mail is still accepted. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isReady, statusAlerts } from '#node/admin/features/monitoring/status/status-alerts.ts';
import { healthy } from '#test/support/node/admin/server/sample-status.ts';

it('raises a critical alert, but stays ready, while messages are quarantined for insufficient protection', () => {
  const status = { ...healthy, spool: { ...healthy.spool, belowFloor: 2 } };
  assert.deepEqual(
    statusAlerts(status, Date.now()).map(({ severity, code, facts }) => ({ severity, code, facts })),
    [{ severity: 'red', code: 'mails-below-floor', facts: { count: 2 } }],
  );
  assert.equal(isReady(status), true);
});
