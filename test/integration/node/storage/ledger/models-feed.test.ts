/**
 * Read models that start from a snapshot, with a real ledger.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { LedgerClient } from '#node/storage/ledger/client.ts';
import { subscribeReadModels } from '#node/storage/ledger/models-feed.ts';
import { READ_MODELS_FORMAT, ReadModels } from '#projections/read-models.ts';
import { until } from '#test/support/gateway/until.ts';
import { type RunningLedger, runningLedger } from '#test/support/node/storage/ledger/running-ledger.ts';
import { certificateImported, recordEvents } from '#test/support/projections/history.ts';

let running: RunningLedger;
let ledger: LedgerClient;
before(async () => {
  running = await runningLedger();
  ledger = running.client();
});
after(() => running.dispose());

async function recordCertificates(...ids: string[]): Promise<void> {
  const events = recordEvents(...ids.map((sha256) => certificateImported(sha256)));
  const drafts = events.map(({ stream, kind, schema, atMs, actor, reason, payload }) => {
    return { id: randomUUID(), stream, kind, schema, atMs, actor, reason, payload };
  });
  await ledger.append(drafts, 'any');
}

/** Starts new read models, and returns them with the position from which they requested events. */
async function startReadModels(): Promise<{ from: bigint; models: ReadModels }> {
  let from = 0n;
  const models = new ReadModels();
  const watched: LedgerClient = {
    ...ledger,
    subscribe(position, onEvents) {
      from = position;
      return ledger.subscribe(position, onEvents);
    },
  };
  const feed = await subscribeReadModels(watched, models);
  await feed.stop();
  return { from, models };
}

const SNAPSHOT_NAME = `read-models-${READ_MODELS_FORMAT}`;

describe('the feed of the read models', () => {
  it('saves a snapshot on stop, and the next start replays only later events', async () => {
    await recordCertificates('a', 'b');
    const feed = await subscribeReadModels(ledger, new ReadModels(), { saveSnapshots: true });
    await feed.stop();
    await recordCertificates('c');
    const { from, models } = await startReadModels();
    assert.equal(from, 3n);
    assert.deepEqual(
      [...models.certificates.all()].map((c) => c.facts.sha256),
      ['a', 'b', 'c'],
    );
  });

  it('saves a snapshot after a set number of events while it runs', async () => {
    const feed = await subscribeReadModels(ledger, new ReadModels(), {
      saveSnapshots: true,
      saveEveryEvents: 2n,
    });
    await recordCertificates('d', 'e');
    const { position } = await ledger.head();
    await feed.waitForPosition(position);
    await until(
      async () => (await ledger.snapshots.load(SNAPSHOT_NAME))?.head.position === position,
      30_000,
      () => 'no snapshot was saved',
    );
    await feed.stop();
  });

  it('replays everything if the snapshot is truncated, has another shape, or is from another program', async () => {
    const folder = join(running.layout.ledger, 'snapshots');
    const [name] = await readdir(folder);
    const path = join(folder, String(name));
    const snapshot = await readFile(path);
    const head = await ledger.head();
    await writeFile(path, snapshot.subarray(0, snapshot.length - 40));
    assert.equal((await startReadModels()).from, 1n);
    await ledger.snapshots.save(SNAPSHOT_NAME, head, Buffer.from('no structured clone'));
    assert.equal((await startReadModels()).from, 1n);
    const { serialize } = await import('node:v8');
    const parts = new ReadModels().save().parts.map(() => null);
    const { VERSION } = await import('#node/platform/runtime/version.ts');
    for (const version of [VERSION, 'another']) {
      const state = { position: head.position, parts };
      await ledger.snapshots.save(SNAPSHOT_NAME, head, serialize({ version, state }));
      const { from, models } = await startReadModels();
      assert.equal(from, 1n);
      assert.equal([...models.certificates.all()].length, 5);
    }
  });
});
