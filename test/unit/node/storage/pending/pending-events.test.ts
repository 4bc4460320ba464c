/** The store of pending events, on a real folder, with an event kind that exists only in this test. */
import assert from 'node:assert/strict';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, it } from 'node:test';
import { z } from 'zod';
import { findFileFate } from '#node/platform/config/file-fates.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import {
  leavePendingEvent,
  PendingEvents,
  type PendingKind,
  UnreadableEventError,
} from '#node/storage/pending/pending-events.ts';
import { countPendingEvents } from '#node/storage/pending/pending-files.ts';

interface Note {
  readonly id: string;
  readonly text?: string | undefined;
}

const NOTES: PendingKind<Note> = {
  name: 'note',
  owner: 'web',
  schema: z.object({ id: z.string(), text: z.string().optional() }),
  key: ({ id }) => id,
};
/** Stands in for a kind whose events an earlier release kept in a single file. */
const ACTIONS = { ...NOTES, name: 'host-action' };

let layout: Layout;
beforeEach(() => {
  layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-pending-')));
  mkdirSync(layout.web);
});
afterEach(() => rmSync(layout.root, { recursive: true }));

const open = (kind = NOTES) => new PendingEvents(layout, kind);
const waitingIds = (kind = NOTES): string[] =>
  open(kind)
    .list()
    .map(({ id }) => id);
const addNotes = (...ids: string[]): void => {
  for (const id of ids) open().add({ id });
};
const pathOfNote = (sequence: number): string =>
  join(layout.web, readdirSync(layout.web).find((name) => name.startsWith(`pending.note.${sequence}.`))!);

/** Replaces the folder with a file, so that every access fails. Returns a function that puts an empty folder back. */
function breakDisk(): () => void {
  rmSync(layout.web, { recursive: true });
  writeFileSync(layout.web, '');
  return () => {
    rmSync(layout.web);
    mkdirSync(layout.web);
  };
}

it('counts the events of both processes, and their files are classified as specific to the machine', () => {
  assert.equal(countPendingEvents(layout), 0);
  open().add({ id: 'a' });
  open({ ...NOTES, owner: 'protect' }).add({ id: 'b' });
  assert.equal(countPendingEvents(layout), 2);
  for (const folder of ['web', 'spool']) {
    const [name] = readdirSync(join(layout.root, folder));
    assert.equal(findFileFate(`${folder}/${name}`)?.fate, 'machine');
  }
});

it('gives a process only the events of its own folder and of the kind that it asks for', () => {
  open({ ...NOTES, owner: 'protect' }).add({ id: 'other process' });
  open({ ...NOTES, name: 'memo' }).add({ id: 'other kind' });
  assert.deepEqual(waitingIds(), []);
});

it('keeps the order across restarts, and each key once', () => {
  const ids = [...'zyxwvutsrqpo'];
  addNotes(...ids, 'z');
  leavePendingEvent(layout, NOTES, { id: 'last' });
  leavePendingEvent(layout, NOTES, { id: 'y' });
  assert.deepEqual(waitingIds(), [...ids, 'last']);
  assert.equal(countPendingEvents(layout), ids.length + 1);
});

it('keeps an event that is postponed or fails, and all after it', async () => {
  addNotes('a', 'b', 'c', 'd');
  await open().flush(async ({ id }) => id !== 'b');
  assert.deepEqual(waitingIds(), ['b', 'c', 'd']);
  await assert.rejects(
    open().flush(async ({ id }) => id !== 'c' || Promise.reject(new Error('no majority'))),
    /no majority/,
  );
  assert.deepEqual(waitingIds(), ['c', 'd']);
});

it('also records an event that is added during the flush', async () => {
  const notes = open();
  notes.add({ id: 'a' });
  const recorded: string[] = [];
  await notes.flush(async ({ id }) => {
    if (id === 'a') notes.add({ id: 'b' });
    recorded.push(id);
    return true;
  });
  assert.deepEqual(recorded, ['a', 'b']);
  assert.deepEqual(readdirSync(layout.web), []);
});

it('rewrites an event in its place, so that an erased address leaves the disk', () => {
  open().add({ id: 'a', text: 'ann@example.org' });
  addNotes('b');
  open().update((note) => (note.text ? { ...note, text: 'erased' } : note));
  assert.deepEqual(open().list(), [{ id: 'a', text: 'erased' }, { id: 'b' }]);
  assert.equal(readdirSync(layout.web).length, 2);
});

it('flushes the events around a damaged file, and counts that file as pending until it is removed', async () => {
  addNotes('a', 'b', 'c');
  const damaged = pathOfNote(2);
  writeFileSync(damaged, '{"id":');
  const notes = open();
  const recorded: string[] = [];
  const flush = () => notes.flush(async ({ id }) => recorded.push(id) > 0);
  await assert.rejects(flush(), new UnreadableEventError(damaged));
  assert.deepEqual(recorded, ['a', 'c']);
  assert.equal(readFileSync(damaged, 'utf8'), '', 'no erasure could redact its content');
  assert.equal(countPendingEvents(layout), 1);
  rmSync(damaged);
  await flush();
  assert.equal(notes.size, 0);
});

it('repairs a damaged file when its event is added again', () => {
  addNotes('a', 'b');
  writeFileSync(pathOfNote(1), '');
  addNotes('a');
  assert.deepEqual(waitingIds(), ['a', 'b']);
});

it('reports pending events if a folder cannot be read', () => {
  breakDisk();
  assert.ok(countPendingEvents(layout) > 0);
});

it('rejects an event that cannot be written', () => {
  const notes = open();
  breakDisk();
  assert.throws(() => notes.add({ id: 'a' }));
  assert.equal(notes.has('a'), false);
});

it('keeps an event that cannot be written in memory on request, and saves it with the next one', () => {
  const errors: Error[] = [];
  const notes = new PendingEvents(layout, NOTES, (error) => errors.push(error));
  const repairDisk = breakDisk();
  notes.add({ id: 'a' });
  assert.deepEqual(notes.list(), [{ id: 'a' }]);
  assert.equal(errors.length, 1);
  repairDisk();
  notes.add({ id: 'b' });
  assert.deepEqual(waitingIds(), ['a', 'b']);
});

it('migrates the file of an earlier release once, also if a crash brings it back', () => {
  const released = join(layout.web, 'machine-acts.json');
  for (let start = 0; start < 2; start++) {
    writeFileSync(released, '[{"id":"b"},{"id":"a"}]');
    open(ACTIONS).add({ id: 'new' });
    assert.deepEqual(waitingIds(ACTIONS), ['b', 'a', 'new']);
    assert.equal(countPendingEvents(layout), 3);
  }
});

it('counts a damaged file of an earlier release, and keeps none of its content', async () => {
  writeFileSync(join(layout.web, 'machine-acts.json'), '[{"id":"a"');
  assert.equal(countPendingEvents(layout), 1);
  await assert.rejects(
    open(ACTIONS).flush(async () => true),
    UnreadableEventError,
  );
  assert.deepEqual(
    readdirSync(layout.web).map((name) => readFileSync(join(layout.web, name), 'utf8')),
    [''],
  );
  assert.equal(countPendingEvents(layout), 1);
});

it('does not clear an edit that was saved after the settings record was read', () => {
  const edits = { ...NOTES, name: 'settings-edit' };
  writeFileSync(layout.settingsFileRecord, '{"pending":[{"id":"a"}]}');
  const earlier = open(edits);
  writeFileSync(layout.settingsFileRecord, '{"pending":[{"id":"a"},{"id":"b"}]}');
  earlier.save();
  assert.deepEqual(waitingIds(edits), ['a', 'b']);
});

it('does not follow a symbolic link to a legacy file when a host command leaves an event', () => {
  const outside = join(layout.root, 'outside');
  writeFileSync(outside, 'not for web');
  symlinkSync(outside, join(layout.web, 'machine-acts.json'));
  leavePendingEvent(layout, ACTIONS, { id: 'a' });
  const written = readdirSync(layout.web).filter((name) => name.startsWith('pending.'));
  assert.deepEqual(
    written.map((name) => readFileSync(join(layout.web, name), 'utf8')),
    ['{"id":"a"}'],
  );
});

it('removes the unfinished file that a crash left, but not one that a command is writing', () => {
  const abandoned = join(layout.web, 'pending.note.1.aa.json.new');
  writeFileSync(abandoned, '{"id":"alice@example.org"');
  utimesSync(abandoned, 0, 0);
  writeFileSync(join(layout.web, 'pending.note.2.bb.json.new'), '{');
  open();
  assert.deepEqual(readdirSync(layout.web), ['pending.note.2.bb.json.new']);
});
