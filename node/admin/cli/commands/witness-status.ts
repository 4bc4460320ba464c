/** What the status commands show on a witness, where no gateway is running. */
import { CommandFailed, ON_WITNESS } from '#node/admin/client/admin-client.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { WitnessState } from '#node/cluster/membership/etcd/witness-state.ts';
import type { CommandContext } from '../core/command.ts';

const STATE_TEXTS: Readonly<Record<WitnessState, string>> = {
  votes: 'it votes, and the cluster has a majority',
  'no-majority':
    '!! Its etcd is running but cannot reach a majority. Start the gateways or repair the network.',
  stopped: '!! Its etcd is not running, so it does not vote. Command: sealgate witness start',
};

/** For `catch`, in the status commands: on a witness, prints its state and returns whether it votes. */
export async function showWitnessStatus(
  { layout, settings, print }: CommandContext,
  error: unknown,
): Promise<boolean> {
  const file = error instanceof CommandFailed && error.refusal === ON_WITNESS && readClusterFile(layout);
  if (!file) throw error;
  const { getWitnessState } = await import('#node/cluster/membership/etcd/witness-state.ts');
  const state = await getWitnessState(layout, file);
  const gateways = file.members.filter(({ role }) => role !== 'witness').map(({ name }) => name);
  print(
    { role: 'witness', node: settings.node, state },
    `${settings.node} is a witness: it holds no mail or keys`,
    STATE_TEXTS[state],
    `for the state of the cluster, run sealgate cluster on a gateway: ${gateways.join(', ')}`,
  );
  return state === 'votes';
}
