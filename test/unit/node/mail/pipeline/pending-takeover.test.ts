/** A message that waits for a takeover which does not come. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { conversationCatchUpAlerts } from '#node/admin/features/policy/rules/conversation-alerts.ts';
import { takeoverFlagPath } from '#node/storage/conversations/mark-files.ts';
import { openMarkStore } from '#node/storage/conversations/mark-store.ts';

it('stops waiting for a takeover that does not come, and raises an alert', async (t) => {
  const conversations = mkdtempSync(join(tmpdir(), 'sealgate-takeover-'));
  t.after(() => rmSync(conversations, { recursive: true }));
  let nowMs = Date.now();
  const store = openMarkStore(conversations, () => nowMs);
  const alerts = conversationCatchUpAlerts({ conversations });
  const observe = async () => ({ state: store.state(), alertCount: (await alerts(nowMs)).length });

  assert.deepEqual(await observe(), { state: 'complete', alertCount: 0 });
  writeFileSync(takeoverFlagPath(conversations), '');
  assert.deepEqual(await observe(), { state: 'pending', alertCount: 0 });
  nowMs += HOUR_MS;
  assert.deepEqual(await observe(), { state: 'incomplete', alertCount: 1 });
});
