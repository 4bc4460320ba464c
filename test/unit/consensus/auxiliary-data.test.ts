/** The data stored alongside the events: checkpoints by count and by time, the vault, and the scrub's detection of tampering. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { ClassicLevel } from 'classic-level';
import { buildRecord, encodeCanonical, sha256Digest } from '#consensus/event-codec.ts';
import type { StoredEvent } from '#consensus/event-log.ts';
import type { LevelEventLog } from '#consensus/level-event-log.ts';
import { eventKey, idKey } from '#consensus/level-keys.ts';
import { type SignedHead, verifySignedHead } from '#consensus/signed-head.ts';
import { createSigner } from '#consensus/signing.ts';
import {
  collect,
  draft,
  manualClock,
  openLog,
  removeFolder,
  scratchFolder,
  testKeys,
  testSigner,
  withLog,
} from '#test/support/consensus/scratch-log.ts';

async function runEventLoop(): Promise<void> {
  for (let i = 0; i < 20; i++) await new Promise((turn) => setImmediate(turn));
}

async function readCheckpoints(log: LevelEventLog, count: number): Promise<SignedHead[]> {
  for (;;) {
    const found = await log.checkpoints.list(1n, 100);
    if (found.length >= count) return found;
    await runEventLoop();
  }
}

describe('signed checkpoints', () => {
  it('are created a minute after a change, and only after a change', async () => {
    const folder = await scratchFolder();
    const clock = manualClock();
    try {
      let log = await openLog(folder, { clock });
      clock.advance(600_000);
      await runEventLoop();
      assert.deepEqual(await log.checkpoints.list(1n, 10), []);
      await log.append([draft('thing/1')], { expect: 'any' });
      await log.append([draft('thing/1')], { expect: 'any' });
      clock.advance(59_999);
      await runEventLoop();
      assert.deepEqual(await log.checkpoints.list(1n, 10), []);
      clock.advance(1);
      const [checkpoint] = await readCheckpoints(log, 1);
      assert.equal(checkpoint!.position, 2n);
      assert.equal(checkpoint!.atMs, clock.nowMs());
      assert.equal(verifySignedHead(checkpoint!, testKeys), true);
      clock.advance(600_000);
      await runEventLoop();
      assert.equal((await log.checkpoints.list(1n, 10)).length, 1);
      await log.append([draft('thing/1')], { expect: 'any' });
      await log.close();
      log = await openLog(folder, { clock }); // A change made before a restart counts.
      await runEventLoop();
      clock.advance(60_000);
      assert.deepEqual(
        (await readCheckpoints(log, 2)).map((c) => c.position),
        [2n, 3n],
      );
      assert.deepEqual(
        (await log.checkpoints.list(3n, 10)).map((c) => c.position),
        [3n],
      );
      await log.close();
    } finally {
      await removeFolder(folder);
    }
  });

  it('are created every 1,000 events', () =>
    withLog(async (log) => {
      for (let i = 0; i < 25; i++) {
        await log.append(
          Array.from({ length: 100 }, () => draft('thing/1')),
          { expect: 'any' },
        );
      }
      const [first, second] = await readCheckpoints(log, 2);
      assert.ok(first!.position >= 1000n && first!.position < 1200n);
      assert.ok(second!.position - first!.position >= 1000n);
      const { damage } = await log.scrub({ throttled: false });
      assert.equal(damage, null);
    }));

  it('are not valid for another log, position, time or purpose', () =>
    withLog(async (log) => {
      const signed = log.signExport();
      assert.equal(verifySignedHead(signed, testKeys), true);
      const changes: Partial<SignedHead>[] = [
        { purpose: 'checkpoint' },
        { clusterId: 'another' },
        { position: 7n },
        { generation: 2 },
        { atMs: 1 },
        { node: 'another' },
        { hash: Buffer.alloc(32, 1) },
      ];
      for (const change of changes)
        assert.equal(verifySignedHead({ ...signed, ...change }, testKeys), false, Object.keys(change).join());
    }));
});

describe('the vault', () => {
  it('replaces a value only if it is the expected one, and lists its entries', () =>
    withLog(async ({ vault }) => {
      await vault.put('data-key/ada', Buffer.from('one'));
      await vault.put('mac', Buffer.from('x'));
      assert.equal(await vault.replace('data-key/ada', Buffer.from('other'), Buffer.from('two')), false);
      assert.equal(await vault.replace('data-key/bob', Buffer.from('one'), Buffer.from('two')), false);
      assert.equal(await vault.replace('data-key/ada', Buffer.from('one'), Buffer.from('two')), true);
      assert.equal(await vault.replace('data-key/ada', Buffer.from('one'), Buffer.from('two')), true);
      assert.deepEqual(await vault.get('data-key/ada'), Buffer.from('two'));
      assert.deepEqual(await vault.names('data-key/'), ['data-key/ada']);
    }));

  it('keeps values across a restart, and keeps the first of two concurrent puts', async () => {
    const folder = await scratchFolder();
    try {
      let log = await openLog(folder);
      const [a, b] = await Promise.all(
        ['one', 'two'].map((v) => log.vault.put('cluster-key/a', Buffer.from(v), { onlyIfAbsent: true })),
      );
      assert.deepEqual(a, b);
      await log.vault.put('x', Buffer.from('old'));
      await log.vault.put('x', Buffer.from('new'));
      await log.close();
      log = await openLog(folder);
      assert.equal(log.status().reason, '');
      assert.deepEqual(await log.vault.get('cluster-key/a'), Buffer.from('one'));
      assert.deepEqual(await log.vault.get('x'), Buffer.from('new'));
      await log.close();
    } finally {
      await removeFolder(folder);
    }
  });

  it('leaves no trace of a removed value in any file', async () => {
    const folder = await scratchFolder();
    try {
      const log = await openLog(folder);
      const secret = Buffer.from('9f3b7c61d2e84a05b6c7d8e9f0a1b2c3', 'hex');
      await log.vault.put('data-key/ada', secret);
      await log.vault.put('data-key/bob', Buffer.alloc(16, 7));
      await log.vault.delete('data-key/ada');
      await log.vault.delete('data-key/never-was');
      assert.equal(await log.vault.get('data-key/ada'), null);
      for (const name of await readdir(join(folder, 'log'))) {
        const bytes = await readFile(join(folder, 'log', name));
        assert.equal(bytes.includes(secret), false, name);
      }
      assert.ok(await log.vault.get('data-key/bob'));
      await log.close();
      // The same holds for a value that has been compacted into an older table.
      let reopened = await openLog(folder);
      const compactedSecret = Buffer.from('57c6a1908b3d4e2f6a7b8c9d0e1f2a3b', 'hex');
      await reopened.vault.put('data-key/eve', compactedSecret);
      for (let round = 0; round < 3; round++) {
        await reopened.append([draft('thing/1', { payload: Buffer.alloc(1000, round) })], { expect: 'any' });
        await reopened.close();
        reopened = await openLog(folder);
      }
      await reopened.vault.delete('data-key/eve');
      for (const name of await readdir(join(folder, 'log'))) {
        assert.equal((await readFile(join(folder, 'log', name))).includes(compactedSecret), false, name);
      }
      assert.equal((await reopened.scrub({ throttled: false })).damage, null);
      await reopened.close();
    } finally {
      await removeFolder(folder);
    }
  });

  it('rejects invalid names and values', () =>
    withLog(async ({ vault }) => {
      await assert.rejects(async () => vault.put('', Buffer.alloc(1)), TypeError);
      await assert.rejects(async () => vault.put('x'.repeat(600), Buffer.alloc(1)), { code: 'too-large' });
      await assert.rejects(async () => vault.put('x', Buffer.alloc(100_000)), { code: 'too-large' });
    }));
});

describe('a scrub', () => {
  /** Simulates someone who has write access to the files and knows the format. */
  async function tamper(
    change: (db: ClassicLevel<Buffer, Buffer>, events: readonly StoredEvent[]) => Promise<void>,
  ): Promise<{ reason: string; position: bigint | null }> {
    const folder = await scratchFolder();
    try {
      const log = await openLog(folder);
      for (let i = 0; i < 30; i++) await log.append([draft(`thing/${i % 4}`)], { expect: 'any' });
      const events = await collect(log.read(1n));
      await log.close();
      const db = new ClassicLevel<Buffer, Buffer>(join(folder, 'log'), {
        keyEncoding: 'buffer',
        valueEncoding: 'buffer',
      });
      await change(db, events);
      await db.close();
      const reopened = await openLog(folder);
      const { damage } = await reopened.scrub({ throttled: false });
      assert.equal(reopened.status().writable, false);
      assert.equal(reopened.status().damagedAt, damage!.position);
      await reopened.close();
      return damage!;
    } finally {
      await removeFolder(folder);
    }
  }

  it('reports an event that is signed with the wrong key', async () => {
    const { privateKey } = generateKeyPairSync('ed25519');
    const mallory = createSigner(testSigner.node, privateKey);
    const { reason, position } = await tamper(async (db, events) => {
      const canonical = encodeCanonical(events[16]!);
      const hash = sha256Digest(canonical);
      await db.put(eventKey(17n), buildRecord(canonical, hash, mallory.sign(hash)));
    });
    assert.equal(position, 17n);
    assert.match(reason, /not signed/);
  });

  it('reports an event that was removed, altered or dropped from an index', async () => {
    const removed = await tamper((db) => db.del(eventKey(5n)));
    assert.equal(removed.position, 5n);
    const altered = await tamper(async (db, events) => {
      const canonical = encodeCanonical({ ...events[8]!, actor: 'operator/mallory' });
      const hash = sha256Digest(canonical);
      await db.put(eventKey(9n), buildRecord(canonical, hash, testSigner.sign(hash)));
    });
    assert.ok(altered.position === 9n || altered.position === 10n);
    const unindexed = await tamper((db, events) => db.del(idKey(events[20]!.id)));
    assert.equal(unindexed.position, 21n);
    assert.match(unindexed.reason, /indexes/);
  });

  it('reports the first of several damaged events, as the check at startup does', async () => {
    const garbage = Buffer.alloc(200);
    for (const newer of ['garbled', 'removed']) {
      for (const older of ['garbled', 'removed']) {
        const { position } = await tamper(async (db) => {
          await (older === 'garbled' ? db.put(eventKey(7n), garbage) : db.del(eventKey(7n)));
          await (newer === 'garbled' ? db.put(eventKey(22n), garbage) : db.del(eventKey(22n)));
        });
        assert.equal(position, 7n, `${older}, then ${newer}`);
      }
    }
  });

  it('detects an added vault entry', async () => {
    const { reason } = await tamper((db) => db.put(Buffer.from('vdata-key/x'), Buffer.alloc(80)));
    assert.match(reason, /altered|vault/);
  });

  it('repairs a corrupt head file if the log is intact', () =>
    withLog(async (log, folder) => {
      await log.append([draft('thing/1')], { expect: 'any' });
      const path = join(folder, 'head');
      const intactHead = await readFile(path);
      const corruptHead = Buffer.from(intactHead);
      corruptHead[600]! ^= 1;
      await writeFile(path, corruptHead);
      const { damage, repaired } = await log.scrub({ throttled: false });
      assert.equal(damage, null);
      assert.match(repaired, /slot 2/);
      assert.equal((await log.scrub({ throttled: false })).repaired, '');
      await log.append([draft('thing/1')], { expect: 'any' });
    }));
});
