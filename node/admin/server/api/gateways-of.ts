/** The gateways that hold keys, now or in a past view. Witnesses hold none. */
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { ServiceDeps } from './service-deps.ts';

export async function gatewaysOf(
  deps: ServiceDeps & { readonly cluster: Pick<ClusterClient, 'view'> },
): Promise<readonly { readonly node: string; readonly name: string }[]> {
  const { past, models, ledger, settings, cluster } = deps;
  const { members } = past ? models.gateways : await cluster.view();
  if (!past || members.length > 0) return members.filter(({ role }) => role !== 'witness');
  // A standalone gateway is in no member list, but it signed every event.
  return (await ledger.read(models.position, 1)).map(({ node }) => {
    const { members: today } = past.today.gateways;
    return {
      node,
      name: today.length === 0 ? settings.node : (past.today.gateways.member(node)?.name ?? node),
    };
  });
}
