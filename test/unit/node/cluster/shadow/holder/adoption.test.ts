/** Adopting a copy as one of the gateway's own messages. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { it } from 'node:test';
import pino from 'pino';
import { Adoption } from '#node/cluster/shadow/holder/adoption.ts';
import { CopyStore } from '#node/cluster/shadow/holder/copy-store.ts';
import { OwnerJournal } from '#node/cluster/shadow/holder/owner-journal.ts';
import { readPriorProgress } from '#node/cluster/shadow/protocol/prior-progress.ts';
import { extractOnHoldParts } from '#node/cluster/shadow/protocol/progress.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';

it('an adopted message is registered before it enters the spool, and keeps its recorded holds', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-adoption-'));
  const layout = dataLayout(folder);
  const store = new CopyStore(layout.shadow, 0);
  const ownerJournal = new OwnerJournal(store.ownerFolder('a'));
  const id = newSpoolId('a', 1, Date.now());
  const isInSpool = (): boolean => existsSync(join(layout.spoolReady, `${id}.sgf`));
  const registrations: { ids: readonly string[]; isInSpool: boolean }[] = [];
  const adoption = new Adoption({
    layout,
    self: () => 'b',
    store,
    getOwnerJournal: () => ownerJournal,
    requestGrant: async () => null,
    admit: async (ids) => ({ ready: ids, owned: [] }),
    getOperatorActions: async () => ({ deleted: [], bounced: [], deletedQueueIds: [], released: [] }),
    getRecordedHolds: async () => ['otto@partner.example'],
    onAdopting: (messages) =>
      registrations.push({ ids: messages.map(({ spoolId }) => spoolId), isInSpool: isInSpool() }),
    log: pino({ level: 'silent' }),
  });
  t.after(async () => {
    await Promise.all([adoption.close(), ownerJournal.close(), store.close()]);
    rmSync(folder, { recursive: true });
  });
  await store.put('a', 1, id, Readable.from([Buffer.from('mail')]), 4);
  await adoption.adopt('a', 1, { epoch: 2, owner: 'b' });
  assert.ok(isInSpool());
  assert.deepEqual(registrations, [{ ids: [id], isInSpool: false }]);
  assert.deepEqual([...extractOnHoldParts(readPriorProgress(layout, id)!.sentIds)], ['otto@partner.example']);
});
