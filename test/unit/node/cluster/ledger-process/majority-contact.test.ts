/** A gateway remembers when it last had every change. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import type { LogStatus } from '#consensus/event-log.ts';
import { openOfflineJournal } from '#node/cluster/ledger-process/offline-journal.ts';

it('keeps the time when it was last up to date while it lags and across a restart, even with offline operation off', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-contact-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const status = { mode: 'client', writable: true, writeBlocker: null, localHead: 7n, quorumHead: 7n };
  let nowMs = 1_000_000;
  const open = () =>
    openOfflineJournal({
      layout: { offlineJournal: join(folder, 'journal'), majorityContact: join(folder, 'contact') },
      limitMs: 'off',
      log: { readStream: async () => [], status: () => status as LogStatus },
      isSupported: async () => true,
      nowMs: () => nowMs,
    });
  const journal = open();
  assert.equal((await journal.status()).upToDateAtMs, null);
  await journal.poll();
  nowMs = 9_000_000;
  status.quorumHead = 20n;
  await journal.poll();
  Object.assign(status, { writable: false, writeBlocker: 'no-quorum' });
  const restarted = open();
  await restarted.poll();
  const { upToDateAtMs, untilMs, active } = await restarted.status();
  assert.equal(upToDateAtMs, 995_000, 'the first poll, less five seconds for detecting an outage');
  assert.equal(untilMs, null);
  assert.equal(active, false);
});
