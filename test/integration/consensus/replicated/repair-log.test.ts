/** A damaged log in a cluster is repaired from the other gateways, at open and by the scrub. */
import assert from 'node:assert/strict';
import { readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import type { StoredEvent } from '#consensus/event-log.ts';
import type { PeerLog } from '#consensus/peer-log.ts';
import { trimLog } from '#consensus/replicated/trim-log.ts';
import {
  eventually,
  ScratchCluster,
  type ScratchGateway,
  SHORT_TIMING,
} from '#test/support/consensus/replicated/scratch-cluster.ts';
import { CLUSTER, collect, draft } from '#test/support/consensus/scratch-log.ts';

const EVENT_COUNT = 60;
const unreachablePeers: PeerLog = {
  segments() {
    throw new Error('no gateway is reachable');
  },
};

describe('a damaged log in a cluster', () => {
  let cluster: ScratchCluster;
  let first: ScratchGateway;
  let second: ScratchGateway;
  let events: StoredEvent[];
  const options = { timing: { ...SHORT_TIMING, checkpointEvents: 10 } };

  beforeEach(async () => {
    cluster = await ScratchCluster.form();
    first = await cluster.join(options);
    second = await cluster.join(options);
    for (let n = 0; n < EVENT_COUNT; n++)
      await first.log.append([draft(`thing/${n % 7}`)], { expect: 'any' });
    for (const name of ['a', 'b', 'c']) await first.log.vault.put(`data-key/${name}`, Buffer.alloc(60, name));
    await eventually('both gateways have all events and vault entries', async () => {
      const { position } = await first.log.head('quorum');
      return (
        second.log.status().localHead === position && (await second.log.vault.get('data-key/c')) !== null
      );
    });
    events = await collect(first.log.read(1n));
    await second.log.close();
  });
  afterEach(() => cluster.dispose());

  /** The quorum keeps the newest events only: the rest must come from the other gateway. */
  const trimQuorum = (): Promise<void> =>
    eventually('the quorum is trimmed up to the checkpoint at 50', async () => {
      const { floor } = await trimLog({
        quorum: cluster.quorum.client(),
        clusterId: CLUSTER,
        keys: cluster.keys,
        compact: false,
        gateways: [first.signer.node],
        nowMs: Date.now(),
        retainedEvents: 10n,
        timeoutMs: 1000,
      });
      return floor === 50n;
    });

  const logFiles = async (extension: string): Promise<string[]> => {
    const folder = join(second.folder, 'log');
    return (await readdir(folder))
      .filter((name) => name.endsWith(extension))
      .map((name) => join(folder, name));
  };

  const assertRepaired = async (): Promise<void> => {
    await eventually('the log has all events', () => second.log.status().localHead === BigInt(EVENT_COUNT));
    assert.equal(second.log.status().reason, '');
    assert.match(second.log.notices.join(), /rebuilt/);
    assert.deepEqual(await collect(second.log.read(1n)), events);
    for (const name of ['a', 'b', 'c']) {
      assert.deepEqual(await second.log.vault.get(`data-key/${name}`), Buffer.alloc(60, name));
    }
    assert.equal((await second.log.scrub({ throttled: false })).damage, null);
    await second.log.append([draft('thing/after')], { expect: 'any' });
    assert.deepEqual((await readdir(second.folder)).sort(), ['head', 'log', 'open']);
  };

  it('is repaired at open if its write-ahead log is truncated', async () => {
    await trimQuorum();
    const [file] = await logFiles('.log');
    await truncate(file!, 2000);
    second.log = await cluster.open(second, options);
    await assertRepaired();
  });

  it('is repaired at open if its write-ahead log has a flipped byte', async () => {
    await trimQuorum();
    const [file] = await logFiles('.log');
    const bytes = await readFile(file!);
    bytes[9000]! ^= 1;
    await writeFile(file!, bytes);
    second.log = await cluster.open(second, options);
    await assertRepaired();
  });

  it('is repaired from the quorum alone if that still has the events', async () => {
    const [file] = await logFiles('.log');
    await truncate(file!, 2000);
    second.log = await cluster.open(second, { ...options, peers: unreachablePeers });
    await assertRepaired();
  });

  it('is fetched again if its LevelDB is missing', async () => {
    await trimQuorum();
    await rm(join(second.folder, 'log'), { recursive: true });
    second.log = await cluster.open(second, options);
    await assertRepaired();
  });

  it('is fetched again if LevelDB and the head file are corrupt', async () => {
    await trimQuorum();
    await writeFile(join(second.folder, 'head'), Buffer.alloc(1024, 7));
    for (const file of await logFiles('')) await writeFile(file, Buffer.alloc(100, 7));
    second.log = await cluster.open(second, options);
    await assertRepaired();
  });

  it('is left unchanged while no other gateway is reachable, serves the intact part, and reports what is missing', async () => {
    await trimQuorum();
    const [file] = await logFiles('.log');
    await truncate(file!, 2000);
    second.log = await cluster.open(second, { ...options, peers: unreachablePeers });
    const { writable, reason } = second.log.status();
    assert.equal(writable, false);
    assert.match(reason, /are missing/);
    await assert.rejects(second.log.append([draft('thing/1')], { expect: 'any' }), { code: 'log-damaged' });
    const { localHead } = second.log.status();
    assert.deepEqual(await collect(second.log.read(1n)), events.slice(0, Number(localHead)));
    await cluster.reopen(second, options);
    await assertRepaired();
  });

  it('is repaired at run time when the scrub finds a flipped byte in a table', async () => {
    await trimQuorum();
    second.log = await cluster.open(second, options);
    await cluster.reopen(second, options); // The contents of the write-ahead log are now in a table.
    const [table] = await logFiles('.ldb');
    const bytes = await readFile(table!);
    bytes[Math.floor(bytes.length / 3)]! ^= 1;
    await writeFile(table!, bytes);
    const report = await second.log.scrub({ throttled: false });
    assert.equal(report.damage, null);
    assert.match(report.repaired, /rebuilt/);
    await assertRepaired();
  });
});
