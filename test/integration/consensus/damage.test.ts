/** Damage on disk is detected at open or by a single scrub, is reported, and is never served. */
import assert from 'node:assert/strict';
import { cp, mkdtemp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { LogError, StoredEvent } from '#consensus/event-log.ts';
import type { LevelEventLog } from '#consensus/level-event-log.ts';
import { readVarint } from '#consensus/leveldb/snappy.ts';
import {
  collect,
  draft,
  manualClock,
  openLog,
  removeFolder,
  scratchFolder,
} from '#test/support/consensus/scratch-log.ts';

const EVENT_COUNT = 120;
const FLIPS_PER_FILE = 25; // Spread over the file, with a shifting offset so that no structure is always missed.

/** The contents of an undamaged log. */
interface Original {
  readonly events: readonly StoredEvent[];
  readonly vault: readonly (readonly [string, Buffer])[];
}

async function createFilledLog(folder: string): Promise<Original> {
  const clock = manualClock();
  const log = await openLog(folder, { clock });
  // Done first, because a removal rewrites LevelDB's files and the rest must stay in the write-ahead log.
  await log.vault.put('data-key/7', Buffer.alloc(60, 8));
  await log.vault.delete('data-key/7');
  for (let n = 0; n < EVENT_COUNT; n++) {
    await log.append([draft(`thing/${n % 9}`, { payload: Buffer.from(`{"n":${n}}`) })], { expect: 'any' });
  }
  const vault = Array.from({ length: 7 }, (_, n) => [`data-key/${n}`, Buffer.alloc(60, n + 1)] as const);
  for (const [name, value] of vault) await log.vault.put(name, value);
  clock.advance(60_000);
  while ((await log.checkpoints.list(1n, 1)).length === 0)
    await new Promise((resolve) => setImmediate(resolve));
  await log.snapshots.save('people', await log.head(), Buffer.from('state'));
  const events = await collect(log.read(1n));
  await log.close();
  return { events, vault };
}

/** Asserts that everything the log returns is unchanged. `reportedDamage` is the damage that the log itself reports, if any. */
async function examineLog(folder: string, original: Original): Promise<{ reportedDamage: string }> {
  let log: LevelEventLog;
  try {
    log = await openLog(folder);
  } catch (error) {
    assert.equal((error as LogError).code, 'log-damaged');
    return { reportedDamage: (error as Error).message };
  }
  try {
    const atOpen = log.status().reason || log.notices.join();
    await assertServesOnlyOriginals(log, original);
    const { damage, repaired } = await log.scrub({ throttled: false });
    const reportedDamage = atOpen || repaired || damage?.reason || '';
    if (damage) {
      assert.equal(log.status().writable, false);
      await assert.rejects(log.append([draft('thing/1')], { expect: 'any' }), { code: 'log-damaged' });
    }
    return { reportedDamage };
  } finally {
    await log.close();
  }
}

async function assertServesOnlyOriginals(log: LevelEventLog, original: Original): Promise<void> {
  const served: StoredEvent[] = [];
  const assertLogDamaged = (error: unknown): void => assert.equal((error as LogError).code, 'log-damaged');
  try {
    for await (const event of log.read(1n)) served.push(event);
  } catch (error) {
    assertLogDamaged(error);
    assert.equal(log.status().writable, false);
  }
  assert.deepEqual(served, original.events.slice(0, served.length));
  if (served.length < EVENT_COUNT) assert.equal(log.status().writable, false, 'a truncated log is detected');
  for (const [name, value] of original.vault) {
    const kept = await log.vault.get(name).catch(assertLogDamaged);
    if (kept !== undefined) assert.deepEqual(kept, value);
  }
  const erasedEntry = await log.vault.get('data-key/7').catch(assertLogDamaged);
  assert.equal(erasedEntry ?? null, null, 'an erased entry stays erased');
  const snapshot = await log.snapshots.load('people').catch(assertLogDamaged);
  if (snapshot) assert.equal(Buffer.from(snapshot.data).toString(), 'state');
}

/** One intact log of each kind: entirely in the write-ahead log, and entirely in tables. */
for (const isInTables of [false, true]) {
  describe(`a flipped byte ${isInTables ? 'in tables' : 'in the write-ahead log'}`, () => {
    let intact: string;
    let original: Original;
    before(async () => {
      intact = await scratchFolder();
      original = await createFilledLog(intact);
      if (isInTables) await (await openLog(intact)).close(); // Recovery moves the write-ahead log into a table.
    });
    after(() => removeFolder(intact));

    it('is detected and never served, in any file', async () => {
      const files = (await readdir(intact, { recursive: true, withFileTypes: true }))
        .filter((entry) => entry.isFile() && !/^LOG|^LOCK$/.test(entry.name)) // LevelDB's own diagnostic log, not our data.
        .map((entry) => join(entry.parentPath, entry.name).slice(intact.length + 1));
      assert.ok(files.some((file) => file.endsWith(isInTables ? '.ldb' : '.log')));
      for (const file of files) {
        const { length } = await readFile(join(intact, file));
        const step = Math.max(1, Math.floor(length / FLIPS_PER_FILE));
        for (let position = 0, n = 0; position < length; position += step, n++) {
          const offset = Math.min(position + (n % step), length - 1);
          const { reportedDamage } = await withFlip(intact, file, offset, (folder) =>
            examineLog(folder, original),
          );
          // A damaged snapshot is detected on load, which then returns none.
          assert.ok(reportedDamage || file.startsWith('snapshots'), `byte ${offset} of ${file}`);
        }
      }
    });
  });
}

describe('a flipped byte', () => {
  it('in a snapshot makes the snapshot count as absent', async () => {
    const folder = await scratchFolder();
    try {
      const log = await openLog(folder);
      await log.append([draft('thing/1')], { expect: 'any' });
      await log.snapshots.save('people', await log.head(), Buffer.from('state'));
      const path = join(folder, 'snapshots/people');
      const intact = await readFile(path);
      for (let position = 0; position < intact.length; position++) {
        const bytes = Buffer.from(intact);
        bytes[position]! ^= 1 << (position % 8);
        await writeFile(path, bytes);
        assert.equal(await log.snapshots.load('people'), null, `byte ${position}`);
      }
      await log.close();
    } finally {
      await removeFolder(folder);
    }
  });

  it('in a large table is detected by the scrub, and at open after a crash', async () => {
    const intact = await scratchFolder();
    try {
      await createFilledLog(intact);
      await (await openLog(intact)).close();
      const tables = (await readdir(join(intact, 'log'))).filter((name) => name.endsWith('.ldb'));
      const table = join('log', tables.sort().at(-1)!);
      // The bloom filter precedes the filter index, whose handle is at the start of the footer.
      const file = await readFile(join(intact, table));
      const [filterEnd] = readVarint(file, file.length - 48); // The footer is 48 bytes long.
      let undetectedAtOpen = 0;
      for (let offset = filterEnd - 20; offset > filterEnd - 300; offset -= 40) {
        await withFlip(intact, table, offset, async (folder) => {
          const log = await openLog(folder, { checkedBytesMax: 0 });
          if (log.status().reason === '') undetectedAtOpen += 1;
          const { reason } = (await log.scrub({ throttled: false })).damage!;
          assert.match(reason, /LevelDB file \d+\.ldb: block/);
          assert.equal(log.status().writable, false);
          await log.close();
          await writeFile(join(folder, 'open'), ''); // The state after a crash.
          await assert.rejects(openLog(folder, { checkedBytesMax: 0 }), { code: 'log-damaged' });
        });
      }
      assert.ok(undetectedAtOpen > 0, 'only the scrub detects some flipped bits');
    } finally {
      await removeFolder(intact);
    }
  });
});

async function withFlip<T>(
  intact: string,
  file: string,
  offset: number,
  run: (folder: string) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'sealgate-flip-'));
  try {
    await cp(intact, folder, { recursive: true });
    const bytes = await readFile(join(folder, file));
    bytes[offset]! ^= 1 << (offset % 8);
    await writeFile(join(folder, file), bytes);
    return await run(folder);
  } finally {
    await rm(folder, { recursive: true });
  }
}

async function withDamagedLog(
  run: (folder: string, original: Original) => Promise<void>,
  damage: (folder: string) => Promise<void>,
): Promise<void> {
  const folder = await scratchFolder();
  try {
    const original = await createFilledLog(folder);
    await damage(folder);
    await run(folder, original);
  } finally {
    await removeFolder(folder);
  }
}

describe('a truncated log', () => {
  const writeAheadLog = async (folder: string): Promise<string> => {
    const logs = (await readdir(join(folder, 'log'))).filter((name) => name.endsWith('.log'));
    return join(folder, 'log', logs.sort().at(-1)!);
  };
  const truncateToFraction = (fraction: number) => async (folder: string) => {
    const file = await writeAheadLog(folder);
    await truncate(file, Math.floor((await readFile(file)).length * fraction));
  };

  it('rejects writes, reports what is missing, and serves the intact part', () =>
    withDamagedLog(async (folder, original) => {
      const log = await openLog(folder);
      const { writable, reason, damagedAt, localHead } = log.status();
      assert.equal(writable, false);
      assert.equal(damagedAt, localHead + 1n);
      assert.equal(
        reason,
        `events ${damagedAt} to ${EVENT_COUNT} are missing: the head file says ${EVENT_COUNT}, the log ends at ${localHead}`,
      );
      await assert.rejects(log.append([draft('thing/1')], { expect: 'any' }), { code: 'log-damaged' });
      await assert.rejects(log.vault.put('x', Buffer.from('y')), { code: 'log-damaged' });
      await assert.rejects(log.vault.get('data-key/1'), { code: 'log-damaged' }); // An error, not "no such entry".
      assert.deepEqual(await collect(log.read(1n)), original.events.slice(0, Number(localHead)));
      await log.close();
      // The damage persists: reopening does not hide what cannot be repaired.
      const reopened = await openLog(folder);
      assert.equal(reopened.status().reason, reason);
      await reopened.close();
    }, truncateToFraction(0.5)));

  it('detects missing changes to the vault or checkpoints', () =>
    withDamagedLog(async (folder) => {
      const log = await openLog(folder);
      assert.match(log.status().reason, /changes to the vault or checkpoints are missing/);
      await log.close();
    }, truncateToFraction(0.995)));

  it('is not mistaken for a new log when LevelDB or the head file is missing', async () => {
    await withDamagedLog(
      async (folder) => {
        const log = await openLog(folder);
        assert.match(log.status().reason, new RegExp(`events 1 to ${EVENT_COUNT} are missing`));
        await log.close();
      },
      (folder) => rm(join(folder, 'log'), { recursive: true }),
    );
    await withDamagedLog(
      async (folder) => {
        const log = await openLog(folder);
        assert.match(log.status().reason, /head file is missing/);
        await log.close();
      },
      (folder) => rm(join(folder, 'head')),
    );
  });
});

describe('a log of another cluster', () => {
  it('is rejected at open', async () => {
    await withDamagedLog(
      async (folder) => {
        const log = await openLog(folder, { clusterId: '00000000-0000-4000-8000-000000000000' });
        assert.match(log.status().reason, /another cluster/);
        await log.close();
      },
      async () => {},
    );
  });
});

describe('a head file that is one write behind', () => {
  it('is valid, as the result of a crash between the two writes', async () => {
    const folder = await scratchFolder();
    try {
      const log = await openLog(folder);
      await log.append([draft('thing/1')], { expect: 'any' });
      const previousHead = await readFile(join(folder, 'head'));
      await log.append([draft('thing/1')], { expect: 'any' });
      await log.close();
      await writeFile(join(folder, 'head'), previousHead);
      const reopened = await openLog(folder);
      assert.equal(reopened.status().reason, '');
      assert.deepEqual(reopened.notices, []);
      assert.equal(reopened.status().localHead, 2n);
      await reopened.append([draft('thing/1')], { expect: 'any' });
      await reopened.close();
    } finally {
      await removeFolder(folder);
    }
  });
});
