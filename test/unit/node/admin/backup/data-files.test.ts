/** The order in which a backup reads the data folder, with a takeover at every possible moment of the walk. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { it } from 'node:test';
import { listDataFiles } from '#node/admin/backup/data-files.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';

const MESSAGE = 'message.sgf';
const RECORD = 'adopted.jsonl';

const copyPath = (layout: Layout): string => join(layout.shadow, 'gw-1', '1', MESSAGE);

function createFile(path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, '');
}

type Step = (layout: Layout) => void;
const replicate: Step = (layout) => createFile(copyPath(layout));
const record: Step = (layout) => createFile(join(layout.shadow, 'gw-1', RECORD));
const adopt: Step = (layout) => renameSync(copyPath(layout), join(layout.spoolReady, MESSAGE));
const enqueue: Step = ({ spoolReady, queueReady }) =>
  renameSync(join(spoolReady, MESSAGE), join(queueReady, MESSAGE));

/** Returns the names of the files read, if `steps[n]` happens just before file number `moments[n]` is opened. */
function listFilesRead(
  before: readonly Step[],
  steps: readonly Step[],
  moments: readonly number[],
): string[] {
  const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-walk-')));
  try {
    const { shadow, spoolReady, queueReady, queueState, keys } = layout;
    for (const folder of [join(shadow, 'gw-1', '1'), spoolReady, queueReady, queueState, keys])
      createFile(join(folder, 'other.sgf'));
    for (const step of before) step(layout);
    const read: string[] = [];
    let moment = 0;
    for (const path of listDataFiles(layout)) {
      for (const [n, step] of steps.entries()) if (moments[n] === moment) step(layout);
      if (existsSync(path)) read.push(basename(path));
      moment++;
    }
    return read;
  } finally {
    rmSync(layout.root, { recursive: true });
  }
}

const FILE_COUNT = listFilesRead([replicate, record], [], []).length;
const orderedPairs = Array.from({ length: FILE_COUNT }, (_, last) =>
  Array.from({ length: last + 1 }, (_, first) => [first, last] as const),
).flat();

it('a backup includes a message that a takeover moves to the spool and the queue while files are read', () => {
  for (const [first, last] of orderedPairs) {
    const read = listFilesRead([replicate], [record, adopt, enqueue], [first, first, last]);
    assert.ok(read.includes(MESSAGE), `adopted at ${first}, queued at ${last}`);
  }
});

it('a backup never has an adoption record without its message, which would then count as delivered', () => {
  let recordedCount = 0;
  for (const [first, last] of orderedPairs) {
    const read = listFilesRead([], [replicate, record, adopt], [first, first, last]);
    if (!read.includes(RECORD)) continue;
    recordedCount++;
    assert.ok(read.includes(MESSAGE), `copied at ${first}, adopted at ${last}`);
  }
  assert.ok(recordedCount > 0);
});
