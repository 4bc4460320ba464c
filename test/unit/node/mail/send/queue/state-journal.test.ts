/** The queue state journal: an acknowledged write is durable, regardless of later writes. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { newAttempt, toFinalState } from '#node/mail/send/attempts/attempt.ts';
import { openStateJournal } from '#node/mail/send/queue/state-journal.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import { readRemovedQueueIds } from '#node/storage/queue/queue-listing.ts';

describe('the queue state journal', () => {
  it('writes a line that is appended right after the previous write is acknowledged', {
    timeout: 30_000,
  }, async () => {
    const folder = mkdtempSync(join(tmpdir(), 'sealgate-journal-'));
    try {
      const journal = await openStateJournal(dataLayout(folder), createProcessLog('test'), assert.fail);
      for (let n = 0; n < 50; n++) await journal.markFinished(`mail-${n}`);
      await journal.close();
      const reopened = await openStateJournal(dataLayout(folder), createProcessLog('test'), assert.fail);
      assert.equal(reopened.isFinished('mail-49'), true);
      await reopened.close();
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });

  it('remembers between 50,000 and 100,000 IDs of delivered messages, in the sender and in readers of the queue', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'sealgate-journal-'));
    t.after(() => rmSync(folder, { recursive: true, force: true }));
    const layout = dataLayout(folder);
    mkdirSync(layout.queueReady, { recursive: true });
    const journal = await openStateJournal(layout, createProcessLog('test'), assert.fail);
    const ids = Array.from({ length: 180_000 }, (_, n) => `mail-${n}`);
    for (let end = 30_000; end <= ids.length; end += 30_000) {
      await Promise.all(ids.slice(end - 30_000, end).map(journal.markFinished));
      await journal.markFinished('last'); // Waits for a compaction that the others have started.
      for (const { size } of [new Set(ids.filter(journal.isFinished)), readRemovedQueueIds(layout)])
        assert.ok(size >= Math.min(end, 49_999) && size <= 100_000, `${size} ids after ${end} messages`);
    }
    await journal.close();
  });

  it('remembers the finished entries that a message refers to while it waits for a second server', {
    timeout: 60_000,
  }, async () => {
    const folder = mkdtempSync(join(tmpdir(), 'sealgate-journal-'));
    const layout = dataLayout(folder);
    mkdirSync(layout.queueReady, { recursive: true });
    try {
      const journal = await openStateJournal(layout, createProcessLog('test'), assert.fail);
      const header = (queueId: string, more: Partial<QueueHeader> = {}): QueueHeader => ({
        v: 1,
        queueId,
        spoolId: queueId,
        createdAtMs: 0,
        zone: 'outside',
        kind: 'mail',
        traceId: '',
        envelope: { sender: null, recipients: [{ address: 'mia@client.example' }] } as never,
        ...more,
      });
      const waitingHeader = header('for-second', {
        webmail: { server: 'second', delivery: {}, headerBytes: 0, beside: ['for-first'] },
        // biome-ignore lint/suspicious/noThenProperty: the name in the stored header.
        then: [{ header: header('announcement'), mail: '' }],
      });
      const change = { nextAtMs: 0, held: false, delayNotified: false };
      await journal.put(toFinalState(newAttempt(waitingHeader, null, 1), change));
      const others = Array.from({ length: 100_100 }, (_, n) => `mail-${n}`);
      await Promise.all(['for-first', 'announcement', ...others].map((id) => journal.markFinished(id)));
      await journal.markFinished('last');
      await journal.close();
      const reopened = await openStateJournal(layout, createProcessLog('test'), assert.fail);
      const finished = ['for-first', 'announcement', 'mail-0', 'last'].filter((id) =>
        reopened.isFinished(id),
      );
      assert.deepEqual(finished, ['for-first', 'announcement', 'last']);
      await reopened.close();
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
});
