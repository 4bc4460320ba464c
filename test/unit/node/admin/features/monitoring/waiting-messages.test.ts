/** Which quarantined messages raise the alert that asks for an operator's decision. */
import assert from 'node:assert/strict';
import type { StatsFs } from 'node:fs';
import { it } from 'node:test';
import { summarizeSpool } from '#node/admin/features/monitoring/status/waiting-messages.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';

it('counts a message that waits for its sender as quarantined, but not as undecided', () => {
  const deps = { settings: { receive: {} }, layout: { spoolReady: '' } } as ServiceDeps;
  const causes = ['awaits-sender', 'awaits-sender', 'unconfirmed-recipient'] as const;
  const entries = causes.map((cause) => ({ holdId: 'a.123456789abc', spoolId: 'a', metadata: null, cause }));
  const { held, undecided } = summarizeSpool(deps, {} as StatsFs, { fresh: [], deferred: [] }, entries);
  assert.deepEqual({ held, undecided }, { held: 3, undecided: 1 });
});
