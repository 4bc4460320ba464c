/**
 * A join that fails after the cluster has admitted the machine says so, and completes when it is repeated.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { after, before, it } from 'node:test';
import { parse } from 'yaml';
import { nodeKeyFile } from '#node/pki/keys/process/node-key.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';

let cluster: ScratchCluster;

before(async () => {
  cluster = await ScratchCluster.start();
  await cluster.init();
});
after(() => cluster?.remove());

it('a gateway that repeats a failed join keeps the node key that the cluster has recorded', async () => {
  const joinArgs = await cluster.token();
  let admittedKey = '';
  const failAtLastStep = async (data: string, settingsFile: string): Promise<void> => {
    const { clusterFile, keys } = dataLayout(data);
    const obstacle = `${clusterFile}.new`;
    mkdirSync(obstacle, { recursive: true });
    assert.notEqual((await cli(settingsFile, 'cluster', 'join', ...joinArgs)).code, 0);
    admittedKey = readFileSync(nodeKeyFile(keys), 'utf8');
    rmSync(obstacle, { recursive: true });
  };
  const second = await cluster.joinWith(joinArgs, {}, failAtLastStep);
  assert.equal(readFileSync(nodeKeyFile(second.layout.keys), 'utf8'), admittedKey);
  await cluster.waitUntilHealthy(second);
});

it('a witness whose etcd cannot start does not claim to vote', async () => {
  const { settingsFile } = await cluster.createUnjoined({}, 'witness');
  const { clientPort } = parse(readFileSync(settingsFile, 'utf8')).cluster.etcd;
  const joinArgs = await cluster.token('witness');
  const portOccupant = createServer((socket) => socket.destroy());
  await once(portOccupant.listen(clientPort, '127.0.0.1'), 'listening');
  try {
    const joined = await cli(settingsFile, 'witness', 'join', ...joinArgs);
    assert.match(joined.error, /admitted this witness, but it does not vote: .*address already in use/);
    const started = await cli(settingsFile, 'witness', 'start', '--once');
    assert.equal(joined.code, 1, started.out);
    assert.equal(started.code, 1, started.out);
  } finally {
    portOccupant.close();
  }
  await succeeds(cli(settingsFile, 'witness', 'join', ...joinArgs));
  await cluster.voting(3);
});
