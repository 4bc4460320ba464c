/** Merging the results of testing a draft on several gateways. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { mergeDraftResults } from '#node/admin/features/policy/decisions/draft-comparison.ts';
import type { Change } from '#node/history/decisions/changed-decision.ts';
import type { DraftTestResult } from '#node/history/decisions/try-draft.ts';

const change = (effect: Change['effect']): Change => ({
  effect,
  from: { rule: 'Outgoing', result: 'encrypted by smime' },
  to: { rule: 'New', result: effect },
});

/** One message to one recipient at each of the times, all with the same change. */
function trialResult(expected: Change, ...times: number[]): DraftTestResult {
  return {
    mails: times.map((atMs) => [atMs, 1, `mail-${atMs}`]),
    changes: [expected],
    changed: times.map((atMs) => ({
      atMs,
      spoolId: `mail-${atMs}`,
      recipient: 'bob@partner.example',
      change: 0,
      looksForKey: false,
    })),
    unknown: times.map((atMs) => ({
      atMs,
      spoolId: `mail-${atMs}`,
      recipient: 'eve@partner.example',
      asked: 'x-project',
    })),
  };
}

it('counts the newest messages of all gateways together, and lists first those that would be sent unencrypted', () => {
  const merged = mergeDraftResults(
    [trialResult(change('held'), 9, 7, 5, 1), trialResult(change('in-clear'), 8, 2)],
    4,
  );
  assert.equal(merged.mails, 4);
  assert.equal(merged.recipients, 4);
  assert.equal(merged.sinceMs, 5);
  assert.equal(merged.changed, 4);
  assert.deepEqual(
    merged.groups.map(({ effect, recipients, examples }) => ({
      effect,
      recipients,
      example: examples[0]?.spoolId,
    })),
    [
      { effect: 'in-clear', recipients: 1, example: 'mail-8' },
      { effect: 'held', recipients: 3, example: 'mail-9' },
    ],
  );
  assert.deepEqual(merged.unknown, [{ asked: 'x-project', recipients: 4 }]);
});

it('counts a message once if two gateways have its record', () => {
  const merged = mergeDraftResults(
    [trialResult(change('held'), 9, 7), trialResult(change('held'), 9, 7, 5)],
    10,
  );
  assert.equal(merged.mails, 3);
  assert.equal(merged.recipients, 3);
  assert.equal(merged.changed, 3);
  assert.equal(merged.unknown[0]?.recipients, 3);
  assert.deepEqual(
    merged.groups[0]?.examples.map(({ spoolId }) => spoolId),
    ['mail-9', 'mail-7', 'mail-5'],
  );
});

it('reports when there are no messages at all', () => {
  const { mails: messageCount, sinceMs, groups } = mergeDraftResults([], 10);
  assert.equal(messageCount, 0);
  assert.equal(sinceMs, null);
  assert.deepEqual(groups, []);
});
