/** `sealgate cluster haproxy` and `mail-settings`: configuration for the systems in front of the gateways. */
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { type Commands, command, option } from '../core/command.ts';
import { indent, printable } from '../core/output.ts';
import { list, oneOf } from '../core/values.ts';

const HEADINGS = {
  postfix: 'Postfix: run as root',
  exchange: 'Exchange Server: run in the Exchange Management Shell',
  'exchange-online': 'Exchange Online: run in Exchange Online PowerShell, after the cloud setup',
  google: 'Google Workspace: edit the route under Apps > Google Workspace > Gmail > Hosts',
  dns: 'DNS: MX and SPF records',
  other: 'Mail servers and devices that take only one host',
} as const;

function printWarnings(warnings: readonly string[]): void {
  for (const warning of warnings) console.error(`warning: ${printable(warning)}`);
}

export const endpointCommands: Commands = {
  'cluster haproxy': command({
    summary: 'Print an HAProxy configuration for all gateways and services',
    details: 'Settings that the gateways still need are reported on standard error.',
    options: {
      bind: option(list('ADDRESS'), 'IP addresses that HAProxy listens on (default: all IPv4 addresses)'),
    },
    async run({ api, print }, { bind = [] }) {
      const config = await api.endpoints.haproxy.query({ bind });
      print(config, config.text.trimEnd());
      printWarnings(config.warnings);
    },
  }),

  'cluster mail-settings': command({
    summary: 'Print the mail server and DNS settings that name every gateway',
    options: {
      for: option(
        oneOf(Object.keys(HEADINGS) as (keyof typeof HEADINGS)[]),
        'Print only these settings, without a heading',
      ),
    },
    async run({ api, print }, { for: selectedProduct }) {
      const { products: allProducts, warnings } = await api.endpoints.mailSettings.query();
      const products = allProducts.filter(
        ({ product }) => selectedProduct === undefined || product === selectedProduct,
      );
      const sections = products.map(({ product, text }) =>
        selectedProduct ? text : [HEADINGS[product], ...indent('  ', text.split('\n'))].join('\n'),
      );
      printWarnings(warnings);
      if (products.length === 0)
        throw new CommandFailed(
          selectedProduct === 'other'
            ? 'This needs service.name and an inside listener.'
            : 'No gateway has the listener or host name that this needs.',
        );
      print({ products, warnings }, sections.join('\n\n'));
    },
  }),
};
