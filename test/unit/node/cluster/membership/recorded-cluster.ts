/** A standalone gateway's real log that describes a cluster, for testing reactions to cluster events. */
import assert from 'node:assert/strict';
import { CLUSTER_STREAM, type Cluster, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterCommand, MemberDetails } from '#domain/cluster/cluster-messages.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { collect, openLog, removeFolder, scratchFolder } from '#test/support/consensus/scratch-log.ts';

const ca = { series: 1, certificate: 'Z3c' };
const authorities = { gateway: ca, peer: ca, client: ca };
export const REASON = 'old machine';

const buildMemberDetails = (node: string): MemberDetails => ({
  node,
  name: node,
  publicKey: node,
  nodeKey: node,
  site: '',
  peerAddress: `${node}:1`,
  etcdClient: `https://${node}:2`,
  etcdPeer: `https://${node}:3`,
});

export interface RecordedCluster {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  /** Executes a command as an operator. */
  change(command: ClusterCommand): Promise<Extract<Cluster, { status: 'formed' }>>;
  /** The kinds of the events that the test has added to a stream. */
  kinds(stream: string): Promise<string[]>;
  close(): Promise<void>;
}

/** The first node votes and the others follow. Their node IDs are also their names. */
export async function recordedCluster(...nodes: readonly string[]): Promise<RecordedCluster> {
  const folder = await scratchFolder();
  const log = await openLog(folder);
  const ledger: RecordedCluster['ledger'] = {
    readStream: (stream) => collect(log.readStream(stream)),
    append: (batch, expect) => log.append(batch, { expect }),
  };
  let requests = 0;
  const change: RecordedCluster['change'] = async (command) => {
    requests += 1;
    const meta = { requestId: String(requests), actor: 'operator/ada', reason: REASON, atMs: command.at };
    const result = await execute(ledger, clusterDecider, CLUSTER_STREAM, command, meta);
    assert.ok(result.kind === 'done' && result.state.status === 'formed');
    return result.state;
  };
  const [founder = 'a', ...others] = nodes;
  const forming = {
    clusterId: 'id',
    founder: buildMemberDetails(founder),
    authorities,
    external: false,
    at: 1,
  };
  await change({ type: 'FormCluster', ...forming });
  for (const node of others)
    await change({ type: 'AdmitMember', member: buildMemberDetails(node), role: 'gateway', at: 1 });
  const setupEventCount = (await ledger.readStream(CLUSTER_STREAM)).length;
  return {
    ledger,
    change,
    async kinds(stream) {
      const events = await ledger.readStream(stream);
      return events.slice(stream === CLUSTER_STREAM ? setupEventCount : 0).map(({ kind }) => kind);
    },
    async close() {
      await log.close();
      await removeFolder(folder);
    },
  };
}
