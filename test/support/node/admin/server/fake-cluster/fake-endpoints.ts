/** The endpoints of two gateways, and the configuration generated from them. */
import { type Gateway, ownEndpoints } from '#node/admin/features/system/endpoints/gateway-endpoints.ts';
import { haproxyConfig } from '#node/admin/features/system/endpoints/haproxy-config.ts';
import { mailServerSettings } from '#node/admin/features/system/endpoints/mail-server-settings.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';
import { layoutOf } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';

const open = { address: '0.0.0.0', proxyProtocol: ['10.1.0.5'] };

/** Gateway number `n`, with its SMTP listeners open to a load balancer. `settings` replace whole sections. */
export function gatewayOf(n: number, settings: object = {}): Gateway {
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
    ...ownEndpoints({ settings: parsed, layout: layoutOf('/nonexistent') }),
    name: `gateway-${n}`,
    host: `10.1.0.1${n}`,
    isAssumed: false,
  };
}

const PAIR = [gatewayOf(1), gatewayOf(2)];

export const fakeEndpoints: AdminServices['endpoints'] = {
  haproxy: async ({ bind }) => haproxyConfig(PAIR, bind),
  mailSettings: async () => mailServerSettings(PAIR, ['example.org'], 'mail.example.org'),
};
