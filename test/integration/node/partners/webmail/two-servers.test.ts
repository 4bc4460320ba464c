/** Two webmail servers, between which a gateway replicates whatever one of them lacks. */
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { type MailboxStore, mailboxKey } from '#node/partners/webmail/store/mailbox-store.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  type TestCourier,
  type TestServer,
  testCourier,
  testServer,
} from '#test/support/node/partners/webmail/link-stage.ts';
import {
  chosenLock,
  MAILBOX,
  mailboxRecord,
  mailNamed,
  streamText,
} from '#test/support/node/partners/webmail/store-folder.ts';

const TIMEOUT_MS = 60_000;
let first: TestServer;
let second: TestServer;
let gateway: TestCourier;

beforeEach(async () => {
  [first, second, gateway] = await Promise.all([testServer(), testServer(), testCourier()]);
});
afterEach(() => Promise.all([gateway.remove(), first.remove(), second.remove()]));

const followBoth = async (): Promise<void> =>
  gateway.follow(await first.routeNamed('one'), await second.routeNamed('two'));
const waitUntil = (condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(condition, TIMEOUT_MS, () => JSON.stringify(gateway.state()));

const getState = (server: string) => gateway.state().servers.find(({ name }) => name === server);

/** The complete state of the mailbox, with rows by name. */
async function snapshotStore(store: MailboxStore): Promise<object> {
  const items = await store.listItems(MAILBOX);
  const texts = items.map((row) => [
    row.name,
    { row, text: readFileSync(store.filePath(MAILBOX, row), 'utf8') },
  ]);
  return { mailbox: await store.getMailbox(MAILBOX), items: Object.fromEntries(texts) };
}

/** A missing file counts as a difference: it may be lost, or be replaced during the comparison. */
async function areStoresInSync(): Promise<boolean> {
  try {
    const [a, b] = await Promise.all([snapshotStore(first.store), snapshotStore(second.store)]);
    return isDeepStrictEqual(a, b);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}

describe('a password change that waits for its copy on the other server', () => {
  /** The row is not in the first server's store, so ordinary replication cannot deliver it. */
  const row = { record: mailboxRecord(), chosen: { lock: chosenLock, atMs: 50 } };
  const waitForCopy = () => first.awaitedRows.waitForCopy({ key: mailboxKey(MAILBOX), row });
  const hasPolledServers = (count: number) => () =>
    gateway.state().servers.filter(({ counts }) => counts !== null).length === count;

  it('is on the other server when it is confirmed', async (t) => {
    await followBoth();
    await waitUntil(hasPolledServers(2));
    let copy: Promise<unknown> | undefined;
    t.mock.method(first.awaitedRows, 'confirm', (id: string) => {
      copy ??= second.store.getMailbox(MAILBOX);
      Object.getPrototypeOf(first.awaitedRows).confirm.call(first.awaitedRows, id);
    });
    await waitForCopy();
    assert.deepEqual(((await copy) as typeof row | undefined)?.chosen, row.chosen);
    assert.deepEqual(first.awaitedRows.list(), []);
  });

  it('is confirmed without a copy if the other server is known to be down', async (t) => {
    await second.stop();
    await followBoth();
    await waitUntil(hasPolledServers(1));
    await waitUntil(() => getState('two')?.problem?.kind === 'away');
    const confirm = t.mock.method(first.awaitedRows, 'confirm');
    await waitForCopy();
    assert.notEqual(confirm.mock.callCount(), 0);
  });

  it('is not confirmed if the copy fails, but the wait ends', async (t) => {
    t.mock.method(second.store, 'mergeMailbox', () => Promise.reject(new Error('I/O error')));
    await followBoth();
    await waitUntil(hasPolledServers(2));
    const confirm = t.mock.method(first.awaitedRows, 'confirm');
    await waitForCopy();
    assert.equal(confirm.mock.callCount(), 0);
    assert.deepEqual(first.awaitedRows.list(), []);
  });
});

describe('two webmail servers', () => {
  it('converge after a partition: messages, flags, drafts, deletions and passwords', async () => {
    for (const { store } of [first, second]) {
      await store.putMailbox(mailboxRecord());
      for (const name of ['m.both', 'm.removed'])
        await store.putItem(MAILBOX, mailNamed(name), streamText(name));
    }
    await first.store.putItem(MAILBOX, mailNamed('m.one'), streamText('only one had it'));
    await first.store.putItem(MAILBOX, mailNamed('d.text', { version: 2 }), streamText('written at one'));
    await second.store.putItem(MAILBOX, mailNamed('d.text', { version: 2 }), streamText('written at two'));
    await second.store.putItem(MAILBOX, mailNamed('s.sent'), streamText('sent'));
    await second.store.setChosenPassword(MAILBOX, chosenLock, 50);
    const read = (await first.store.getItem(MAILBOX, 'm.both')) ?? assert.fail();
    await first.store.mergeItem(MAILBOX, { ...read, readAtMs: 20 });
    await second.store.mergeItem(MAILBOX, { ...read, readAtMs: 10, answeredAtMs: 30 });
    const removed = (await second.store.getItem(MAILBOX, 'm.removed')) ?? assert.fail();
    await second.store.mergeItem(MAILBOX, { ...removed, goneAtMs: 40 });
    await followBoth();
    await waitUntil(areStoresInSync);
    assert.deepEqual((await first.store.listItems(MAILBOX)).map(({ name }) => name).sort(), [
      'd.text',
      'm.both',
      'm.one',
      's.sent',
    ]);
    const { readAtMs, answeredAtMs } = (await first.store.getItem(MAILBOX, 'm.both')) ?? assert.fail();
    assert.equal(readAtMs, 10);
    assert.equal(answeredAtMs, 30);
    assert.deepEqual((await first.store.getMailbox(MAILBOX))?.chosen, { lock: chosenLock, atMs: 50 });
  });

  it('are reported in sync only while each has everything', async () => {
    const listCompleteCopies = (): unknown => gateway.state().servers.map(({ hasAllOf = [] }) => hasAllOf);
    const { putItem } = second.store;
    second.store.putItem = () => assert.fail('simulated failure of the second server');
    await first.store.putMailbox(mailboxRecord());
    await first.store.putItem(MAILBOX, mailNamed('m.1'), streamText('sealed'));
    await followBoth();
    await waitUntil(() => gateway.state().servers.some(({ behindSinceMs }) => behindSinceMs !== null));
    assert.equal(gateway.state().servers[1]?.hasAllOf, undefined);
    second.store.putItem = putItem;
    await waitUntil(() => isDeepStrictEqual(listCompleteCopies(), [['two'], ['one']]));
    assert.ok(await areStoresInSync());
  });

  it('do not copy a change back to its source', async () => {
    await first.store.putMailbox(mailboxRecord());
    await followBoth();
    await waitUntil(areStoresInSync);
    const changeBefore = first.store.lastChangeNumber;
    await first.store.setChosenPassword(MAILBOX, chosenLock, 50);
    await waitUntil(areStoresInSync);
    assert.ok(first.store.lastChangeNumber > changeBefore);
    const changeAfter = first.store.lastChangeNumber;
    await second.store.putMailbox(mailboxRecord('b'.repeat(32)));
    await waitUntil(async () => (await first.store.getMailbox('b'.repeat(32))) !== null);
    assert.equal((await first.store.listChanges(changeAfter, 10)).length, 1, 'only the new mailbox');
  });

  it('give the replacement for a lost server all messages and passwords', async () => {
    await first.store.putMailbox(mailboxRecord());
    await first.store.setChosenPassword(MAILBOX, chosenLock, 50);
    for (let i = 0; i < 30; i++)
      await first.store.putItem(MAILBOX, mailNamed(`m.${i}`), streamText(`mail ${i}`));
    await followBoth();
    await waitUntil(areStoresInSync);
    await first.remove();
    await waitUntil(() =>
      gateway.state().servers.some(({ name, problem }) => name === 'one' && problem?.kind === 'away'),
    );
    first = await testServer();
    gateway.follow(await first.routeNamed('new'), await second.routeNamed('two'));
    await waitUntil(areStoresInSync);
    assert.equal((await first.store.listItems(MAILBOX)).length, 30);
    assert.deepEqual((await first.store.getMailbox(MAILBOX))?.chosen?.lock, chosenLock);
    await waitUntil(() => gateway.state().servers.every(({ problem }) => problem === null));
  });

  it('count failed sign-ins together, and have the same messages even if one does not accept the counts', async () => {
    const { merge } = second.failed;
    second.failed.merge = () => assert.fail('simulated failure of the second server');
    first.failed.beginAttempt('mia', 'net', Date.now());
    await first.store.putMailbox(mailboxRecord());
    await followBoth();
    await waitUntil(areStoresInSync);
    second.failed.merge = merge;
    await first.store.putMailbox(mailboxRecord('b'.repeat(32)));
    await waitUntil(() => second.failed.listSince('').failures.some(([, account]) => account === 'mia'));
  });

  it("restore files that the other's disk has lost", async () => {
    for (const { store } of [first, second]) {
      await store.putMailbox(mailboxRecord());
      await store.putItem(MAILBOX, mailNamed('m.1'), streamText('sealed'));
    }
    const row = (await first.store.getItem(MAILBOX, 'm.1')) ?? assert.fail();
    rmSync(first.store.filePath(MAILBOX, row));
    first.lost.push({ mailbox: MAILBOX, row });
    await followBoth();
    await waitUntil(areStoresInSync);
  });
});
