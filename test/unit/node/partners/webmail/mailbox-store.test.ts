/** The store of a webmail server: acknowledged data survives any shutdown, and expired data is deleted. */
import assert from 'node:assert/strict';
import {
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import type { MailboxStore } from '#node/partners/webmail/store/mailbox-store.ts';
import { RowsDamagedError } from '#node/partners/webmail/store/row-store.ts';
import { purgeMetadata, reconcileFiles, removeExpiredItems } from '#node/partners/webmail/store/sweep.ts';
import {
  chosenLock,
  MAILBOX,
  mailboxRecord,
  mailNamed,
  type StoreFolder,
  storeFolder,
  streamText,
} from '#test/support/node/partners/webmail/store-folder.ts';

const DAY_MS = 86_400_000;
let storage: StoreFolder;
let store: MailboxStore;

beforeEach(async () => {
  storage = storeFolder();
  store = await storage.open();
  await store.putMailbox(mailboxRecord());
});
afterEach(async () => {
  await store.close().catch(() => {});
  storage.remove();
});

const readText = async (name: string): Promise<string> => {
  const row = (await store.getItem(MAILBOX, name)) ?? assert.fail(`no ${name}`);
  return readFileSync(store.filePath(MAILBOX, row), 'utf8');
};
const itemNames = async (): Promise<string[]> =>
  (await store.listItems(MAILBOX)).map(({ name }) => name).sort();

describe('a message in the store', () => {
  it('is present exactly once after a restart, however often it was delivered', async () => {
    await store.putItem(MAILBOX, mailNamed('m.1'), streamText('sea', 'led'));
    await store.putItem(MAILBOX, mailNamed('m.1'), streamText('another try'));
    const { id, lastChangeNumber } = store;
    await store.close();
    store = await storage.open();
    assert.deepEqual(await itemNames(), ['m.1']);
    assert.equal(await readText('m.1'), 'sealed');
    assert.equal(store.id, id);
    assert.equal(store.lastChangeNumber, lastChangeNumber);
    assert.deepEqual(store.counts, { mailboxes: 1, items: 1, itemsBytes: 6 });
  });

  it('leaves nothing behind if its connection breaks', async () => {
    const abortedStream = async function* (): AsyncGenerator<Uint8Array> {
      yield Buffer.from('half');
      throw new Error('aborted');
    };
    await assert.rejects(store.putItem(MAILBOX, mailNamed('m.1'), abortedStream()), /aborted/);
    assert.deepEqual(await itemNames(), []);
    assert.deepEqual(readdirSync(join(storage.folder, 'incoming')), []);
  });

  it('can be written concurrently', async () => {
    const written = Array.from({ length: 100 }, (_, i) => `m.${i}`);
    await Promise.all(written.map((name) => store.putItem(MAILBOX, mailNamed(name), streamText(name))));
    assert.deepEqual(await itemNames(), written.sort());
    assert.equal(store.counts.items, 100);
  });

  it('is deleted with its file when its owner removes it, and does not come back', async () => {
    await store.putItem(MAILBOX, mailNamed('m.1'), streamText('sealed'));
    const row = (await store.getItem(MAILBOX, 'm.1')) ?? assert.fail();
    await store.mergeItem(MAILBOX, { ...row, goneAtMs: 5 });
    await store.putItem(MAILBOX, mailNamed('m.1'), streamText('sealed'));
    assert.deepEqual(await itemNames(), []);
    assert.ok(!existsSync(store.filePath(MAILBOX, row)));
  });

  it('is deleted when it expires, and its row is deleted once no server can still have it', async () => {
    await store.putItem(MAILBOX, mailNamed('m.1', { expiresAtMs: 5000 }), streamText('sealed'));
    await store.putItem(MAILBOX, mailNamed('m.2', { expiresAtMs: 2 * DAY_MS }), streamText('sealed'));
    await removeExpiredItems(store, DAY_MS);
    assert.deepEqual(await itemNames(), ['m.2']);
    assert.equal((await store.getItem(MAILBOX, 'm.1'))?.goneAtMs, 5000);
    await removeExpiredItems(store, 42 * DAY_MS);
    await removeExpiredItems(store, 42 * DAY_MS);
    assert.equal(await store.getItem(MAILBOX, 'm.1'), null);
    assert.deepEqual(readdirSync(store.folderPath(MAILBOX)), []);
  });
});

describe('a draft in the store', () => {
  it('is the last version written, in one file', async () => {
    for (const version of [1, 2, 3])
      await store.putItem(MAILBOX, mailNamed('d.1', { version }), streamText(`text ${version}`));
    await store.putItem(MAILBOX, mailNamed('d.1', { version: 2 }), streamText('late'));
    assert.equal(await readText('d.1'), 'text 3');
    assert.equal(readdirSync(store.folderPath(MAILBOX)).length, 1);
  });
});

describe('a mailbox with a new key', () => {
  it('loses only what can no longer be decrypted', async () => {
    await store.putItem(MAILBOX, mailNamed('m.1'), streamText('to the old key'));
    await store.setChosenPassword(MAILBOX, chosenLock, 7);
    await store.putMailbox(mailboxRecord(MAILBOX, { publicKey: 'n'.repeat(43), series: 9, changes: 9 }));
    await store.putItem(MAILBOX, mailNamed('m.2'), streamText('to the new one'));
    assert.deepEqual(await itemNames(), ['m.2']);
    assert.equal((await store.getMailbox(MAILBOX))?.chosen, null);
  });
});

describe('a store on a damaged disk', () => {
  it('fails to open if rows are missing', async () => {
    for (const name of ['m.1', 'm.2', 'm.3'])
      await store.putItem(MAILBOX, mailNamed(name), streamText('sealed'));
    await store.close();
    const rows = join(storage.folder, 'rows');
    const manifest = readdirSync(rows).find((file) => file.startsWith('MANIFEST')) ?? assert.fail();
    truncateSync(join(rows, manifest), 10);
    await assert.rejects(storage.open(), RowsDamagedError);
  });

  it('loses no message when the rows are rebuilt from the files', async () => {
    await store.putItem(MAILBOX, mailNamed('m.1'), streamText('sealed'));
    const file = store.filePath(MAILBOX, { name: 'm.1', version: 1 });
    await store.close();
    rmSync(join(storage.folder, 'rows'), { recursive: true });
    store = await storage.open();
    await store.putMailbox(mailboxRecord());
    const old = new Date(Date.now() - DAY_MS);
    utimesSync(file, old, old);
    assert.deepEqual(await reconcileFiles(store, Date.now(), 90 * DAY_MS), []);
    assert.deepEqual(await itemNames(), ['m.1']);
  });

  it('reports a message whose file is missing, and accepts it again', async () => {
    await store.putItem(MAILBOX, mailNamed('m.1'), streamText('sealed'));
    rmSync(store.filePath(MAILBOX, { name: 'm.1', version: 1 }));
    const [lost] = await reconcileFiles(store, Date.now(), DAY_MS);
    assert.equal(lost?.row.name, 'm.1');
    await store.putItem(MAILBOX, mailNamed('m.1'), streamText('sealed'));
    assert.equal(await readText('m.1'), 'sealed');
  });

  it('deletes files that a crash left behind', async () => {
    await store.putItem(MAILBOX, mailNamed('d.1', { version: 2 }), streamText('new'));
    const leftover = store.filePath(MAILBOX, { name: 'd.1', version: 1 });
    writeFileSync(leftover, 'old');
    utimesSync(leftover, 1, 1);
    await reconcileFiles(store, Date.now(), DAY_MS);
    assert.ok(!existsSync(leftover));
    assert.equal(await readText('d.1'), 'new');
  });
});

describe('a closed store', () => {
  it('rejects a write from a request that was still in flight, without crashing the process', async () => {
    await store.close();
    await assert.rejects(store.putMailbox(mailboxRecord('b'.repeat(32))), /closed/);
  });
});

it("an expired message's metadata leaves the disk, and another server does not bring it back", async () => {
  // No part of these repeats, so compression cannot hide them.
  const expired = 'Zq8Xw3Kj7Vb1Ny5Hd9Rf';
  const current = 'Gm2Tc6Lp0Ju4Ws8Ek3Yx';
  const isOnDisk = (text: string): boolean => {
    const rows = join(storage.folder, 'rows');
    return readdirSync(rows).some((name) => readFileSync(join(rows, name)).includes(text.slice(2, -2)));
  };
  await store.putItem(MAILBOX, mailNamed('m.1', { about: expired, expiresAtMs: DAY_MS }), streamText('a'));
  await store.putItem(
    MAILBOX,
    mailNamed('m.2', { about: current, expiresAtMs: 9 * DAY_MS }),
    streamText('b'),
  );
  const replica = (await store.getItem(MAILBOX, 'm.1'))!;
  await removeExpiredItems(store, 2 * DAY_MS);
  await purgeMetadata(store, 2 * DAY_MS);
  await store.mergeItem(MAILBOX, replica);
  await store.close();
  assert.equal(isOnDisk(expired), false);
  assert.equal(isOnDisk(current), true);
  store = await storage.open();
  assert.deepEqual(await itemNames(), ['m.2']);
});
