/** Generates the configuration of the load balancers, mail servers and DNS zones that lead to the gateways. */
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { generateHaproxyConfig, type HaproxyConfig } from './haproxy-config.ts';
import { type GatewaysDeps, listKnownGateways, queryEndpoints } from './known-gateways.ts';
import { buildMailServerSettings, type MailServerSettings } from './mail-server-settings.ts';

export function endpointsService(deps: GatewaysDeps & Pick<ServiceDeps, 'models'>) {
  const loadGateways = () =>
    queryEndpoints(deps)
      .then((reports) => listKnownGateways(deps, reports))
      .catch(throwRefusal);
  return {
    haproxy: async ({ bind }: { bind: readonly string[] }): Promise<HaproxyConfig> =>
      generateHaproxyConfig(await loadGateways(), bind),
    async mailSettings(): Promise<MailServerSettings> {
      const domains = [...deps.models.users.domains()].map(({ domain }) => domain);
      return buildMailServerSettings(await loadGateways(), domains, deps.settings.service.name);
    },
  };
}
