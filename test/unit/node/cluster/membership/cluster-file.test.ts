/**
 * Reading and writing `cluster.json`.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import {
  CLUSTER_FILE_DEFAULTS,
  type ClusterFile,
  readClusterFile,
  writeClusterFile,
} from '#node/cluster/membership/cluster-file.ts';
import { dataLayout } from '#node/platform/config/layout.ts';

const root = mkdtempSync(join(tmpdir(), 'sealgate-cluster-'));
const layout = dataLayout(root);
after(() => rmSync(root, { recursive: true }));

const content: ClusterFile = {
  format: 1,
  clusterId: '5f0c6f3a-9d1c-4d7f-8c1e-0a6f3b8b6d11',
  generation: 1,
  node: 'gw-1-00000001',
  engine: 'own',
  founder: { node: 'gw-1-00000001', publicKey: 'AAAA' },
  admittedAt: '12',
  forming: true,
  members: [],
  ...CLUSTER_FILE_DEFAULTS,
};

describe('cluster.json', () => {
  it('is absent on a standalone gateway, and round-trips', () => {
    assert.equal(readClusterFile(layout), null);
    writeClusterFile(layout, content);
    assert.deepEqual(readClusterFile(layout), content);
  });

  it('prevents the start if it is corrupt, instead of letting the gateway run standalone', () => {
    writeFileSync(layout.clusterFile, '{"format":1');
    assert.throws(() => readClusterFile(layout), /damaged/);
  });
});
