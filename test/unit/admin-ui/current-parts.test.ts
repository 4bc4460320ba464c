/** Actions on messages whose state has changed since they were listed. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { appliesToQueued, filterUnchangedRule } from '../../../admin-ui/src/pages/messages/current-parts.ts';

it('offers to resume a message that is on hold, and to retry or hold one that is not', () => {
  const actionsFor = (nextAttemptMs: number | null) =>
    ['retry', 'hold', 'resume', 'delete'].filter((action) => appliesToQueued(action, { nextAttemptMs }));
  assert.deepEqual(actionsFor(null), ['resume', 'delete']);
  assert.deepEqual(actionsFor(1), ['retry', 'hold', 'delete']);
});

it('does not release a message that another rule has quarantined since', async () => {
  const rows = ['same', 'changed', 'gone'].map((holdId) => ({ holdId, rule: 'Large attachments' }));
  const current = [rows[0]!, { holdId: 'changed', rule: 'Patient data' }];
  assert.deepEqual(await filterUnchangedRule(rows, async () => current), [rows[0], rows[2]]);
});
