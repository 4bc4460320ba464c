/** The endpoints of two gateways, and the configuration generated from them. */
import {
  describeOwnEndpoints,
  type Gateway,
} from '#node/admin/features/system/endpoints/gateway-endpoints.ts';
import { generateHaproxyConfig } from '#node/admin/features/system/endpoints/haproxy-config.ts';
import { buildMailServerSettings } from '#node/admin/features/system/endpoints/mail-server-settings.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';

const open = { address: '0.0.0.0', proxyProtocol: ['10.1.0.5'] };

/** Gateway number `n`, with its SMTP listeners open to a load balancer. `settings` replace whole sections. */
export function buildGateway(n: number, settings: object = {}): Gateway {
  const listeners = [
    { name: 'inside', zone: 'inside', port: 2525, peers: ['10.1.0.25'], ...open },
    { name: 'outside', zone: 'outside', port: 25, ...open },
  ];
  const parsed = settingsSchema.parse({
    hostname: `gw${n}.example.org`,
    receive: { listeners },
    ...settings,
  });
  return {
    ...describeOwnEndpoints({ settings: parsed, layout: dataLayout('/nonexistent') }),
    name: `gateway-${n}`,
    host: `10.1.0.1${n}`,
    isAssumed: false,
  };
}

const PAIR = [buildGateway(1), buildGateway(2)];

export const fakeEndpoints: AdminServices['endpoints'] = {
  haproxy: async ({ bind }) => generateHaproxyConfig(PAIR, bind),
  mailSettings: async () => buildMailServerSettings(PAIR, ['example.org'], 'mail.example.org'),
};
