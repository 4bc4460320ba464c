/** A claim on the spool of a gateway whose first claimant has also died. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import pino from 'pino';
import { Takeover } from '#node/cluster/shadow/holder/takeover.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';

it("a claim is recorded with the previous owner, even if etcd's response is lost", async () => {
  let owner = 'b';
  const recorded: unknown[] = [];
  const deadMembers = ['a', 'b'].map((node) => ({ node, alive: false, spoolEpoch: 2, spoolOwner: 'b' }));
  const takeover = new Takeover({
    cluster: {
      async claimSpool() {
        owner = 'c';
        throw new Error('disconnected');
      },
    },
    store: { owners: () => ['a'], listEpochs: () => [{ epoch: 1, ids: new Set(['a.1.01']) }] },
    promises: { grant: assert.fail, canClaim: () => true },
    adopt: async () => {},
    recordPreviousClaimant: async (spool, epoch, previousClaimant) =>
      void recorded.push({ spool, epoch, previousClaimant }),
    log: pino({ level: 'silent' }),
  });
  await takeover.poll({
    self: 'c',
    quorum: true,
    members: deadMembers,
    formerMembers: [],
  } as unknown as ClusterView);
  assert.equal(owner, 'c');
  assert.deepEqual(recorded, [{ spool: 'a', epoch: 3, previousClaimant: 'b' }]);
});
