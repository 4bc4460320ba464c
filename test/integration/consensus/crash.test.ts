/** Disk and kernel faults during writes (SIGKILL, failed syncs, a full disk), observed with strace. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { collect, draft, openLog, removeFolder, scratchFolder } from '#test/support/consensus/scratch-log.ts';

const CHILD = fileURLToPath(new URL('./child-append.ts', import.meta.url));
const KILL_COUNT = 20;

interface Acknowledged {
  readonly position: bigint;
  readonly id: string;
}

async function inFolder(run: (folder: string) => Promise<void>): Promise<void> {
  const folder = await scratchFolder();
  try {
    await run(folder);
  } finally {
    await removeFolder(folder);
  }
}

function parseAcknowledgements(lines: readonly string[]): Acknowledged[] {
  return lines
    .filter((line) => line.startsWith('ack '))
    .map((line) => {
      const [, , position, id] = line.split(' ');
      return { position: BigInt(position!), id: id! };
    });
}

function startChild(command: readonly string[], onLine: (line: string) => void): ChildProcess {
  const child = spawn(command[0]!, command.slice(1), {
    stdio: ['ignore', 'pipe', 'pipe'],
    // strace counts calls per thread; with a single pool thread, the count covers all of LevelDB's calls.
    env: command[0] === 'strace' ? { ...process.env, UV_THREADPOOL_SIZE: '1' } : process.env,
  });
  createInterface({ input: child.stdout! }).on('line', onLine);
  child.stderr!.resume();
  return child;
}

/** Runs a writer to completion under strace, and returns its output and the trace. */
async function runTraced(
  folder: string,
  traceOptions: readonly string[],
  count: number,
): Promise<{ lines: string[]; trace: string }> {
  const lines: string[] = [];
  await mkdir(folder, { recursive: true });
  const file = join(folder, 'trace');
  const strace = ['strace', '-f', '-y', '-o', file, ...traceOptions];
  const child = startChild([...strace, process.execPath, CHILD, folder, 'one', String(count)], (line) =>
    lines.push(line),
  );
  const [code] = (await once(child, 'close')) as [number];
  assert.equal(code, 0);
  return { lines, trace: await readFile(file, 'utf8') };
}

/** Asserts that the log is intact and has every acknowledged event at its position. Returns the number of events. */
async function assertLogContains(folder: string, acknowledged: readonly Acknowledged[]): Promise<number> {
  const log = await openLog(folder);
  try {
    assert.equal(log.status().reason, '');
    const { damage } = await log.scrub({ throttled: false });
    assert.equal(damage, null);
    const ids = (await collect(log.read(1n))).map((e) => e.id);
    for (const { position, id } of acknowledged)
      assert.equal(ids[Number(position) - 1], id, `event ${position}`);
    return ids.length;
  } finally {
    await log.close();
  }
}

describe('a writer killed at any moment', () => {
  it(`has every acknowledged event on disk after each of ${KILL_COUNT} kills`, () =>
    inFolder(async (folder) => {
      const acknowledged: Acknowledged[] = [];
      for (let round = 0; round < KILL_COUNT; round++) {
        const lines: string[] = [];
        // Vary the acknowledgement, so that the kill hits a different point in the write of the next group.
        const killAt = 1 + ((round * 37) % 90);
        let lineCount = 0;
        const child = startChild([process.execPath, CHILD, folder, 'many'], (line) => {
          lines.push(line);
          if (line.startsWith('ack ') && ++lineCount === killAt) child.kill('SIGKILL');
        });
        await once(child, 'close');
        assert.match(lines[0]!, /^open /);
        acknowledged.push(...parseAcknowledgements(lines));
        if (round % 5 === 4) await assertLogContains(folder, acknowledged);
      }
      assert.ok(acknowledged.length >= KILL_COUNT);
      assert.ok((await assertLogContains(folder, acknowledged)) >= acknowledged.length);
    }));
});

describe('an acknowledgement', () => {
  it('comes after LevelDB and the head file were synced (strace)', () =>
    inFolder(async (folder) => {
      const { lines, trace } = await runTraced(folder, ['-e', 'trace=fdatasync,fsync,write'], 20);
      assert.equal(parseAcknowledgements(lines).length, 20);
      for (let n = 1; n <= 20; n++) {
        const call = trace.indexOf(`"call ${n}\\n"`);
        const ack = trace.indexOf(`"ack ${n} `);
        assert.ok(call >= 0 && ack > call);
        const callsBetween = trace.slice(call, ack);
        assert.match(callsBetween, /f(data)?sync\(\d+<[^>]*\/log\/\d+\.log>/, `LevelDB, append ${n}`);
        assert.match(callsBetween, /f(data)?sync\(\d+<[^>]*\/head>/, `head file, append ${n}`);
        assert.doesNotMatch(callsBetween, /f(data)?sync\(.*= -1/);
      }
    }));
});

describe('a failing disk', () => {
  it('stops the log at the first failed sync (EIO): the append fails, is not retried, and shows in the status', () =>
    inFolder(async (folder) => {
      // LevelDB's first write-ahead log is number 3.
      for (const path of ['log/000003.log', 'head']) {
        const logFolder = join(folder, path.replace('/', '-'));
        const inject = ['-P', join(logFolder, path), '-e', 'inject=fdatasync,fsync:error=EIO:when=6+'];
        const { lines, trace } = await runTraced(logFolder, inject, 20);
        const acknowledgements = parseAcknowledgements(lines);
        const failures = lines.filter((line) => line.startsWith('fail ')).map((line) => line.split(' ')[2]);
        assert.ok(acknowledgements.length >= 4 && acknowledgements.length < 20, path);
        assert.equal(failures.length, 20 - acknowledgements.length);
        assert.equal(failures[0], 'unresolved');
        assert.ok(failures.slice(1).every((code) => code === 'log-damaged'));
        assert.match(
          lines.at(-1)!,
          new RegExp(`^status false ${acknowledgements.length} the disk of the event log failed`),
        );
        assert.equal((trace.match(/= -1 EIO/g) ?? []).length, 1, 'never tried again');
        const storedCount = await assertLogContains(logFolder, acknowledgements);
        assert.ok(
          storedCount === acknowledgements.length || storedCount === acknowledgements.length + 1,
          'only the interrupted append may be present or absent',
        );
      }
    }));

  it('returns an error when full, writes no partial event, and recovers without a restart', () =>
    inFolder(async (folder) => {
      const logFolder = join(folder, 'x');
      const inject = ['-P', join(logFolder, 'log/000003.log'), '-e', 'inject=write:error=ENOSPC:when=8..9'];
      const { lines } = await runTraced(logFolder, inject, 20);
      const acknowledgements = parseAcknowledgements(lines);
      const failures = lines.filter((line) => line.startsWith('fail '));
      assert.ok(failures.length >= 1 && failures.length <= 2, lines.join('\n'));
      assert.match(failures[0]!, /unresolved/);
      assert.equal(acknowledgements.length, 20 - failures.length);
      assert.match(lines.at(-1)!, /^status true /);
      await assertLogContains(logFolder, acknowledgements);
    }));

  it('rejects an append before writing anything when nearly full', () =>
    inFolder(async (folder) => {
      const log = await openLog(folder, { freeBytesMin: Number.MAX_SAFE_INTEGER });
      try {
        await assert.rejects(log.append([draft('thing/1')], { expect: 'any' }), { code: 'quota-full' });
        await assert.rejects(log.vault.put('x', Buffer.from('y')), { code: 'quota-full' });
        assert.equal(log.status().localHead, 0n);
      } finally {
        await log.close();
      }
    }));
});
