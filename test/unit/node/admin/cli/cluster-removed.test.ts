/** What `sealgate cluster` says when no changes can be made. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runWith } from '#test/support/node/admin/cli/run-with.ts';
import { degraded } from '#test/support/node/admin/server/fake-cluster/cluster-states.ts';

const reason = 'this gateway was declared dead';

it('prints the reason why no changes can be made once, even if an alert repeats it', async () => {
  for (const clusterAlarms of [
    [],
    [{ code: 'superseded', severity: 'red', sentence: `Rejoin. ${reason}` }],
  ]) {
    const responses: Record<string, unknown> = {
      'cluster.status': { ...degraded.superseded, reason, progress: [reason] },
      'cluster.history': { isRedundant: true, rows: [] },
      'status.overview': { clusterAlarms },
    };
    const { text } = await runWith((procedure) => responses[procedure], 'cluster');
    assert.match(text, /no changes can be made/);
    assert.equal(text.split(reason).length - 1, 1);
  }
});
