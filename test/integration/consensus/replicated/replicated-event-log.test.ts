/**
 * Runs the event log contract against the replicated log, over the fake quorum.
 *
 * @story
 */
import { eventLogContract } from '#test/support/consensus/event-log-contract.ts';
import { ScratchCluster, SHORT_TIMING } from '#test/support/consensus/replicated/scratch-cluster.ts';

/** Production timeouts, so that a busy machine does not look like a lost quorum. */
const timing = { pollMs: SHORT_TIMING.pollMs, ackMs: SHORT_TIMING.ackMs };

eventLogContract('ReplicatedEventLog over a fake quorum', async () => {
  const cluster = await ScratchCluster.form();
  const gateway = await cluster.join({ timing });
  return {
    log: gateway.log,
    keys: cluster.keys,
    reopen: () => cluster.reopen(gateway, { timing }),
    dispose: () => cluster.dispose(),
  };
});
