/** Queries all running gateways for accepted messages that have no second copy. */

import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { describeUncopyable } from '#node/cluster/shadow/protocol/uncopied.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import type { UncopiedRow } from './cluster-types.ts';

export async function listUncopiedMessages(
  { mode, members, self, quorum }: ClusterView,
  peerProxy: Pick<PeerProxyClient, 'listUncopied'>,
): Promise<UncopiedRow[]> {
  if (mode === 'single') return [];
  const running = members.filter(
    ({ node, role, alive }) => node === self || (quorum && alive && role !== 'witness'),
  );
  const rows = await Promise.all(
    running.map(async ({ node, name }) => {
      const uncopied = await peerProxy.listUncopied(node);
      return uncopied && uncopied.count > 0 ? [{ node, name, ...uncopied }] : [];
    }),
  );
  return rows.flat();
}

/** For the plan of `cluster init`. */
export function queuedMessageWarnings(layout: Layout): string[] {
  const { length } = listQueue(layout).deferred;
  if (length === 0) return [];
  return [
    `warning: messages that are deferred now (${length}) get no second copy, and a drain waits until they have left: sealgate queue`,
  ];
}

/** For a removed gateway, which cannot know what the others have taken over. */
export const formatLeftBehindWarning = ({ name, count }: UncopiedRow): string =>
  `${name} still has ${count === 1 ? '1 message' : `${count} messages`}, which the cluster may have delivered already: stop it and run sealgate cluster join in the same data folder to hand back any that are missing`;

export function formatUncopiedWarning({ name, count, ids, withoutOriginal }: UncopiedRow): string {
  const messages = count === 1 ? '1 message is' : `${count} messages are`;
  const more = count > ids.length ? ` and ${count - ids.length} more` : '';
  const stuck = withoutOriginal === 0 ? '' : `; ${describeUncopyable(withoutOriginal)}`;
  return `${messages} on ${name} only, without a second copy: ${ids.join(', ')}${more}${stuck}`;
}
