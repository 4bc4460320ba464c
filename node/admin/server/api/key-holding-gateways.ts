/** Lists the gateways that hold keys. */

import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { GatewayName } from '#node/cluster/requests/other-gateways.ts';
import type { ServiceDeps } from './service-deps.ts';

/** The gateways that hold keys, now or in a past view. Witnesses hold none. */
export async function listKeyHoldingGateways(
  deps: ServiceDeps & { readonly cluster: Pick<ClusterClient, 'view'> },
): Promise<readonly GatewayName[]> {
  const { pastView, models, ledger, settings, cluster } = deps;
  const { members } = pastView ? models.gateways : await cluster.view();
  if (!pastView || members.length > 0) return members.filter(({ role }) => role !== 'witness');
  // A standalone gateway is in no member list, but it signed every event.
  return (await ledger.read(models.position, 1)).map(({ node }) => {
    const currentGateways = pastView.currentModels.gateways;
    return {
      node,
      name:
        currentGateways.members.length === 0
          ? settings.node
          : (currentGateways.findMember(node)?.name ?? node),
    };
  });
}
