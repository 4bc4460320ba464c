/**
 * A limited number of old etcd data folders is kept, including at least the newest of each generation.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { archiveEtcdData, latestArchivedEtcdFolder } from '#node/cluster/membership/etcd/archive-data.ts';
import { dataLayout } from '#node/platform/config/layout.ts';

const root = mkdtempSync(join(tmpdir(), 'sealgate-aside-'));
const layout = dataLayout(root);
after(() => rmSync(root, { recursive: true }));

const createFolder = (name: string): void => void mkdirSync(join(layout.etcd, name), { recursive: true });

describe('etcd data that was set aside', () => {
  it('is initially empty', () => {
    assert.equal(archiveEtcdData(layout, 1), null);
    assert.equal(latestArchivedEtcdFolder(layout, 1), null);
  });

  it('from the previous generation is not evicted by attempts in the current one', () => {
    createFolder('left-gen1-1000');
    for (let attempt = 0; attempt < 8; attempt++) createFolder(`left-gen2-${2000 + attempt}`);
    createFolder('gen2');
    const newest = archiveEtcdData(layout, 2);
    const remaining = readdirSync(layout.etcd);
    assert.ok(remaining.includes('left-gen1-1000'));
    assert.ok(!remaining.includes('left-gen2-2002'), 'the oldest attempts are gone');
    assert.ok(remaining.includes('left-gen2-2007'));
    assert.equal(latestArchivedEtcdFolder(layout, 2), newest);
    assert.equal(latestArchivedEtcdFolder(layout, 1), join(layout.etcd, 'left-gen1-1000'));
  });
});
