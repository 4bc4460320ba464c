/** Entries that a member had written but did not know to be committed are present when a copy of its data is read. */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { buildCommitRecord } from '#consensus/etcd/write-ahead-log.ts';
import { EtcdMembers } from '#test/support/consensus/etcd/etcd-members.ts';
import { until } from '#test/support/gateway/until.ts';

const WITHIN_MS = 60_000;
const ATTEMPTS_MAX = 10;

describe('the write-ahead log of a member', () => {
  let etcd: EtcdMembers;
  before(async () => {
    // An isolated leader steps down after ten heartbeats, which is long enough to accept one more write.
    etcd = await EtcdMembers.start({ count: 3, heartbeatMs: 500 });
  });
  after(() => etcd.remove());

  function newestSegment(i: number): string {
    const folder = join(etcd.members[i]!.start.dataFolder, 'member', 'wal');
    const names = readdirSync(folder).filter((name) => name.endsWith('.wal'));
    return join(folder, names.sort().at(-1)!);
  }

  /** Returns a leader and a key that only it has written, because the other members are paused. */
  async function writeUncommitted(): Promise<[leader: number, key: string]> {
    for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
      const leader = await etcd.leader();
      const others = [0, 1, 2].filter((i) => i !== leader);
      const quorum = etcd.quorum({ first: leader });
      const putKey = (key: string) =>
        quorum.txn({ compare: [], success: [{ type: 'put', key, value: Buffer.from('v') }] });
      await putKey('before');
      const key = `written-${attempt}`;
      for (const i of others) etcd.pause(i);
      let hasFailed = false;
      putKey(key).catch(() => {
        hasFailed = true;
      });
      const isWritten = (): boolean => readFileSync(newestSegment(leader)).includes(key);
      await until(
        () => isWritten() || hasFailed,
        WITHIN_MS,
        () => 'neither written nor refused',
      );
      if (isWritten()) return [leader, key];
      for (const i of others) etcd.resume(i); // It stepped down before the request arrived.
      await etcd.ready();
    }
    throw new Error('no leader took a change without the others');
  }

  it('keeps an uncommitted entry in a forced new cluster once a commit record is appended', async () => {
    const [leader, key] = await writeUncommitted();
    const { start } = etcd.members[leader]!;
    for (const i of [0, 1, 2]) await etcd.kill(i);

    const copy = `${start.dataFolder}-copy`;
    cpSync(start.dataFolder, copy, { recursive: true });
    const readKeysAsSoleMember = async (): Promise<string[]> => {
      etcd.run(leader, '--force-new-cluster');
      await etcd.ready();
      const { values } = await etcd.quorum({ first: leader }).range({ key: 'a', end: 'z' });
      await etcd.kill(leader);
      return values.map(({ key }) => key);
    };
    assert.deepEqual(
      await readKeysAsSoleMember(),
      ['before'],
      'control case: forcing a new cluster alone drops the entry',
    );
    cpSync(copy, start.dataFolder, { recursive: true, force: true });
    const segment = newestSegment(leader);
    const found = buildCommitRecord(readFileSync(segment));
    assert.ok(found);
    assert.ok(found.entries >= 1n);
    truncateSync(segment, found.offset);
    writeFileSync(segment, found.bytes, { flag: 'a' });
    assert.equal(buildCommitRecord(readFileSync(segment)), null, 'nothing is left to be committed');
    assert.deepEqual(await readKeysAsSoleMember(), ['before', key]);
  });

  it('gets no commit record if it is blank or is not an etcd log', () => {
    assert.equal(buildCommitRecord(Buffer.alloc(4096)), null);
    assert.equal(buildCommitRecord(Buffer.from('no log of etcd')), null);
  });
});
