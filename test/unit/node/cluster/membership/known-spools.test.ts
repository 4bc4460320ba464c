/**
 * Spool claims carry over into a new generation, so a spool that was taken over stays taken over.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import {
  restoreSpoolClaims,
  saveSpoolClaims,
  saveSpoolsFromQuorum,
} from '#node/cluster/membership/generation/known-spools.ts';
import type { ClusterMember } from '#node/storage/ledger/cluster-port.ts';
import { FakeQuorum } from '#test/support/consensus/fake-quorum.ts';

const cluster = mkdtempSync(join(tmpdir(), 'sealgate-spools-'));
after(() => rmSync(cluster, { recursive: true }));

const member = (node: string, spoolEpoch: number, spoolOwner: string): ClusterMember => ({
  node,
  name: node,
  role: 'voter',
  site: '',
  peerAddress: '',
  alive: true,
  ackedPosition: null,
  twinHosts: [],
  version: '',
  maxLogFormat: 1,
  spoolEpoch,
  spoolOwner,
});

describe('the known spool claims', () => {
  it('are restored from the highest saved epoch, without overwriting a claim that etcd already has', async () => {
    const formerMember = { node: 'c', alive: false, spoolEpoch: 2, spoolOwner: 'a' };
    saveSpoolClaims(
      { cluster },
      { members: [member('a', 1, 'a'), member('b', 3, 'a')], formerMembers: [formerMember] },
    );
    // After a restart without a quorum, nothing has been reported yet.
    saveSpoolClaims({ cluster }, { members: [member('a', 1, 'a'), member('b', 1, 'b')], formerMembers: [] });
    const quorum = new FakeQuorum();
    const client = quorum.client();
    await client.txn({
      compare: [],
      success: [{ type: 'put', key: 'spool/c', value: Buffer.from('claimed') }],
    });
    await restoreSpoolClaims({ cluster }, client);
    const { values } = await client.range({ key: 'spool/', end: 'spool0' });
    assert.deepEqual(
      values.map(({ key, value }) => [key, Buffer.from(value).toString()]),
      [
        ['spool/b', '{"epoch":3,"owner":"a"}'],
        ['spool/c', 'claimed'],
      ],
    );
  });

  it('take the higher epoch when the old etcd data is read', async () => {
    const claims = { b: { epoch: 2, owner: 'old' }, d: { epoch: 4, owner: 'a' }, e: 'no claim' };
    const oldQuorum = new FakeQuorum().client();
    for (const [node, claim] of Object.entries(claims)) {
      const value = Buffer.from(JSON.stringify(claim));
      await oldQuorum.txn({ compare: [], success: [{ type: 'put', key: `spool/${node}`, value }] });
    }
    await saveSpoolsFromQuorum({ cluster }, oldQuorum);
    const newQuorum = new FakeQuorum().client();
    await restoreSpoolClaims({ cluster }, newQuorum);
    const { values } = await newQuorum.range({ key: 'spool/', end: 'spool0' });
    assert.deepEqual(
      values.map(({ key, value }) => [key, Buffer.from(value).toString()]),
      [
        ['spool/b', '{"epoch":3,"owner":"a"}'],
        ['spool/c', '{"epoch":2,"owner":"a"}'],
        ['spool/d', '{"epoch":4,"owner":"a"}'],
      ],
    );
  });
});
