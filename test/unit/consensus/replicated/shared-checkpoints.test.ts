/** Publishing checkpoints to the other members of a cluster. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { QuorumError } from '#consensus/key-value-quorum.ts';
import { checkpointKey } from '#consensus/replicated/quorum-keys.ts';
import { decodeCheckpoint, SharedCheckpoints } from '#consensus/replicated/shared-checkpoints.ts';
import { FakeQuorum } from '#test/support/consensus/fake-quorum.ts';
import { CLUSTER, testKeys, testSigner } from '#test/support/consensus/scratch-log.ts';

const eventAt = (position) => ({ position, stream: 'test', generation: 1, hash: Buffer.alloc(32), atMs: 1 });

it('keeps a checkpoint that could not be published while calls of write() overlapped', async () => {
  const quorum = new FakeQuorum();
  const client = quorum.client();
  const txn = client.txn.bind(client);
  let isFailing = true;
  client.txn = async (request, options) => {
    if (isFailing && request.success[0].key === checkpointKey(20n))
      throw new QuorumError('unavailable', 'no leader');
    return txn(request, options);
  };
  const ports = { clusterId: CLUSTER, keys: testKeys };
  const checkpoints = new SharedCheckpoints({
    ...ports,
    quorum: client,
    signer: testSigner,
    intervalEvents: 10,
    timeoutMs: 1000,
  });
  const positions = [10n, 20n, 30n, 40n];
  checkpoints.onStored(positions.map(eventAt));

  await Promise.all([checkpoints.write(), checkpoints.write(), checkpoints.write()]);
  isFailing = false;
  await checkpoints.write();

  const published = positions.filter((position) => {
    const [found] = quorum.store.range({ key: checkpointKey(position) }).values;
    return found !== undefined && decodeCheckpoint(found.value, position, ports).has(testSigner.node);
  });
  assert.deepEqual(published, positions);
});
