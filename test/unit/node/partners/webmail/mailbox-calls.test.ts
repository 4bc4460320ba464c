/** Calls from a session process to the webmail server, and what the gateways learn of them, including after a failure. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { createMailboxCalls } from '#node/partners/webmail/mailbox-calls.ts';
import type { Note } from '#node/partners/webmail/protocol/notes.ts';
import type { MailboxRow } from '#node/partners/webmail/store/mailbox-rows.ts';
import {
  chosenLock,
  MAILBOX,
  mailboxRecord,
  mailNamed,
  storeFolder,
  streamText,
} from '#test/support/node/partners/webmail/store-folder.ts';

it('a message is marked as read only once its sender is sure to be notified', async () => {
  const folder = storeFolder();
  const store = await folder.open();
  const notes: Note[] = [];
  let isFull = true;
  const writeNote = (note: Note): void => {
    if (isFull) throw new Error('no space left');
    notes.push(note);
  };
  const session = { id: 'one', mailbox: MAILBOX, network: '', methods: ['password'] };
  const calls = createMailboxCalls(
    { store, writeNote, createComposeCalls: () => ({}) } as never,
    session as never,
    new Map(),
    null as never,
  );
  try {
    await store.putMailbox(mailboxRecord());
    await store.putItem(MAILBOX, mailNamed('m.1'), streamText('a message'));
    const markRead = { name: 'm.1', flag: 'read' } as const;
    await assert.rejects(calls.setFlag(markRead), /no space left/);
    assert.equal((await store.getItem(MAILBOX, 'm.1'))?.readAtMs, undefined);
    isFull = false;
    assert.deepEqual(await Promise.all([calls.setFlag(markRead), calls.setFlag(markRead)]), [true, true]);
    assert.deepEqual(
      notes.map(({ note }) => note),
      ['read'],
    );
    assert.ok((await store.getItem(MAILBOX, 'm.1'))?.readAtMs);
  } finally {
    await store.close();
    folder.remove();
  }
});

it('the notification about a chosen password is repeated unchanged at the next sign-in', async () => {
  const folder = storeFolder();
  const store = await folder.open();
  const notes: Note[] = [];
  const session = { id: 'one', mailbox: MAILBOX, network: '' };
  const deps = {
    store,
    createComposeCalls: () => ({}),
    failedSignIns: { recordSuccess: () => {} },
    isGatewayConnected: () => false,
    writeNote: (note: Note) => void notes.push(note),
  };
  const calls = createMailboxCalls(deps as never, session as never, new Map(), null as never);
  try {
    await store.putMailbox(mailboxRecord());
    await calls.recordSignIn({ about: '', methods: ['password'] });
    assert.equal(notes.length, 0, 'the password is still the one that the gateway issued');
    await calls.setPassword({ lock: chosenLock });
    await calls.recordSignIn({ about: '', methods: ['password'] });
    const [first, repeated] = notes;
    assert.equal(first?.note, 'password-chosen');
    assert.deepEqual(repeated, first);
  } finally {
    await store.close();
    folder.remove();
  }
});

it('a new password or second factor is confirmed only once another server has it', async (t) => {
  const folder = storeFolder();
  const store = await folder.open();
  t.after(() => store.close().then(folder.remove));
  const notes: Note[] = [];
  const copies: { row: MailboxRow; notesBefore: number }[] = [];
  const deps = {
    store,
    createComposeCalls: () => ({}),
    writeNote: (note: Note) => void notes.push(note),
    isGatewayConnected: () => true,
    awaitedRows: {
      async waitForCopy({ row }: { row: MailboxRow }) {
        await nextTurn();
        copies.push({ row, notesBefore: notes.length });
      },
    },
  };
  const session = { id: 'one', mailbox: MAILBOX, state: 'open', methods: ['password'] };
  const calls = createMailboxCalls(deps as never, session as never, new Map(), null as never);
  await store.putMailbox(mailboxRecord());

  await calls.setPassword({ lock: chosenLock });
  assert.deepEqual(copies[0]?.row.chosen?.lock, chosenLock);
  assert.equal(copies[0]?.notesBefore, 0, 'the issued password is withdrawn only afterwards');

  await calls.saveSecondFactor({ sealed: 'factor' });
  assert.equal(copies[1]?.row.owner?.second?.sealed, 'factor');

  session.state = 'authenticating';
  await calls.saveSecondFactor({ sealed: 'with a used code' });
  assert.equal(copies[2]?.row.owner?.second?.sealed, 'with a used code');
});
