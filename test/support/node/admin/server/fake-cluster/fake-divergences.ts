/** The diverged events of the fake cluster's status. Each divergence has one key to merge. */
import type { ClusterStatus } from '#node/admin/features/system/cluster/cluster-types.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';

export function fakeDivergences(
  state: { cluster: ClusterStatus },
  done: (name: string, by: Actor) => void,
): AdminServices['divergences'] {
  const key = [{ kind: 'private-key', count: 1 }] as const;
  let isMerged = false;
  return {
    list: async () =>
      state.cluster.divergences.map(({ node, generation, from, events }) => ({
        id: `${node}-gen${generation}`,
        node,
        generation,
        from,
        events,
        gateway: 'gw-2',
        contents: { pending: isMerged ? [] : key, conflicts: [] },
      })),
    events: async () => ({
      total: 1,
      rows: [
        {
          position: '1201',
          stream: 'key/1',
          name: 'dora@example.org',
          version: 1,
          kind: 'KeyGenerated',
          atMs: 0,
          actor: 'system',
          reason: '',
          node: 'gw-2',
          hash: '',
          redactedBy: null,
          payload: '{}',
          state: isMerged ? 'merged' : 'pending',
        },
      ],
    }),
    async merge(_, by) {
      isMerged = true;
      done('merge', by);
      return { merged: key, pending: [], conflicts: [], problems: [] };
    },
    async dismiss({ force }, by) {
      state.cluster = { ...state.cluster, divergences: [] };
      done(force ? 'discard' : 'dismiss', by);
    },
    peerHandlers: [],
  };
}
