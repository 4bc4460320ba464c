/** The settings that make mail servers and DNS use every gateway. Pure. */

import { isIPv6 } from 'node:net';
import { googleHostFields } from '#domain/mail/cloud-setup/google-steps.ts';
import { powerShellValue } from '#domain/mail/cloud-setup/powershell-value.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import { isWildcard } from '#node/platform/config/wildcard-address.ts';
import {
  assumedListenerWarnings,
  type Gateway,
  isDnsName,
  isHost,
  uniqueHostnames,
} from './gateway-endpoints.ts';

export interface Hop {
  readonly host: string;
  readonly port: number;
}

export const MAIL_PRODUCTS = ['postfix', 'exchange', 'exchange-online', 'google', 'dns', 'other'] as const;

export interface MailServerSettings {
  /** Commands or values to copy. A product is missing if no gateway has the listener or name that it needs. */
  readonly products: readonly { readonly product: (typeof MAIL_PRODUCTS)[number]; readonly text: string }[];
  readonly warnings: readonly string[];
}

/** The first inside listener of each gateway, as the internal mail server addresses it. */
export function insideHops(gateways: readonly Gateway[]): Hop[] {
  const hops = gateways.flatMap(({ hostname, host: peerHost, listeners }) => {
    const listener = listeners.find(({ service }) => service === 'inside');
    if (!listener) return [];
    const isShared = gateways.filter((other) => other.hostname === hostname).length > 1;
    const gatewayHost = isShared ? peerHost : hostname;
    const host = isWildcard(listener.address) ? gatewayHost : listener.address;
    return isHost(host) ? [{ host, port: listener.port }] : [];
  });
  return [...new Map(hops.map((hop) => [`${hop.host} ${hop.port}`, hop])).values()];
}

/**
 * postconf(5): relayhost, smtp_fallback_relay. As in Postfix's TUNING_README, the short timeouts are on a transport of
 * their own, since they are too short for other servers. `extraParameters` are set as well.
 */
export function postfixCommands(hops: readonly Hop[], ...extraParameters: string[]): string {
  const hosts = hops.map(({ host, port }) => `[${isIPv6(host) ? 'ipv6:' : ''}${host}]:${port}`);
  const toPostconf = (parameter: string): string => `postconf -e '${parameter}'`;
  const failover = [
    '# Before Postfix 3.5, relayhost takes one host. Put the others in smtp_fallback_relay.',
    '# A transport for the gateways, which tries the next one after seconds if one is down or hangs:',
    "postconf -M 'sealgate/unix = sealgate unix - - n - - smtp -o smtp_connect_timeout=5s -o smtp_helo_timeout=10s'",
    toPostconf('default_transport = sealgate'),
  ];
  return [
    toPostconf(`relayhost = ${hosts.join(', ')}`),
    ...(hosts.length > 1 ? failover : []),
    ...extraParameters.map(toPostconf),
    'postfix reload',
  ].join('\n');
}

/** A send connector has one port for all its smart hosts. */
export function exchangeCommands(hops: readonly Hop[]): string {
  const port = hops[0]?.port;
  const hosts = hops.filter((hop) => hop.port === port).map(({ host }) => powerShellValue(host));
  const target = `-SmartHosts ${hosts.join(',')} -Port ${port}`;
  return [
    `New-SendConnector -Name 'Sealgate' -Usage Custom -AddressSpaces 'SMTP:*;1' -DNSRoutingEnabled $false ${target} -SmartHostAuthMechanism None`,
    `# If the connector already exists: Set-SendConnector -Identity 'Sealgate' ${target}`,
    ...hops
      .filter((hop) => hop.port !== port)
      .map(
        (hop) =>
          `# ${hop.host} is left out: its inside listener is on port ${hop.port}, and a connector has only one port.`,
      ),
    '# Mail can bypass the gateway through any other connector in this list. Disable those that you do not need:',
    'Get-SendConnector | Format-Table Name, AddressSpaces, Enabled',
  ].join('\n');
}

/**
 * The one name that Exchange Online expects in every gateway's certificate. It connects to each gateway by its host name,
 * and so gets the certificate for that name, which need not have the service name. A wildcard for the gateways' domain
 * accepts every such certificate. Without a common domain, they must all include one further name.
 */
export function sharedTlsName(hosts: readonly string[], serviceName: string | undefined): string {
  const [first = ''] = hosts;
  if (hosts.length <= 1) return first;
  const [parent = '', ...otherParents] = new Set(hosts.map((host) => host.slice(host.indexOf('.') + 1)));
  return otherParents.length === 0 && parent.includes('.') ? `*.${parent}` : (serviceName ?? first);
}

function exchangeOnlineCommands(hosts: readonly string[], serviceName: string | undefined): string {
  const tlsName = sharedTlsName(hosts, serviceName);
  return [
    `# Each gateway needs a certificate from a public CA for its own host name. That certificate must have a name that matches ${tlsName}.`,
    `Get-OutboundConnector | Where-Object Name -like 'Sealgate *: to gateway' | ForEach-Object { Set-OutboundConnector -Identity $_.Name -SmartHosts ${powerShellValue(hosts)} -TlsDomain ${powerShellValue(tlsName)} }`,
    '# The inbound connector identifies the gateways by the certificate that they share, and needs no change.',
  ].join('\n');
}

function googleSettings(hosts: readonly string[]): string {
  return [
    ...googleHostFields(hosts).map(({ label, value }) => `${label}: ${value}`),
    `Inbound gateway and SMTP relay service: the public addresses of ${hosts.join(', ')}`,
    'Each gateway needs a certificate from a public CA that matches its own host name.',
  ].join('\n');
}

function dnsRecords(hosts: readonly string[], domains: readonly string[]): string {
  return [
    '; Each host must accept connections from the Internet on port 25.',
    ...(domains.length > 0 ? domains.filter(isDnsName).map((domain) => `${domain}.`) : ['@']).flatMap(
      (owner) => hosts.map((host) => `${owner} IN MX 10 ${host}.`),
    ),
    "; If the gateways deliver directly, add this to each domain's SPF record, before its 'all':",
    `; ${hosts.map((host) => `a:${host}`).join(' ')}`,
    '; If a gateway sends from another address, as behind NAT, add that one with ip4: or ip6:.',
  ].join('\n');
}

function gatewayWarnings(
  { name, hostname, host, listeners }: Gateway,
  gateways: readonly Gateway[],
): string[] {
  const firstWithHostname = gateways.find((other) => other.hostname === hostname);
  const warnings: string[] = [];
  if (!isDnsName(hostname))
    warnings.push(
      `The host name of ${name} is unknown or invalid, so the DNS and cloud settings leave it out.`,
    );
  if (firstWithHostname?.name !== name)
    warnings.push(
      `${name} has the same hostname as ${firstWithHostname?.name}. Give each its own, or add both addresses to that name in DNS.`,
    );
  for (const zone of ['inside', 'outside']) {
    const listener = listeners.find(({ service }) => service === zone);
    if (!listener) warnings.push(`${name} has no ${zone} listener.`);
    else if (isLoopback(listener.address) && !isLoopback(host))
      warnings.push(
        `The ${zone} listener of ${name} is on ${listener.address}, which other machines cannot reach.`,
      );
  }
  return warnings;
}

export function buildMailServerSettings(
  gateways: readonly Gateway[],
  domains: readonly string[],
  serviceName: string | undefined,
): MailServerSettings {
  const hops = insideHops(gateways);
  const hosts = uniqueHostnames(gateways);
  const texts = {
    postfix: hops[0] && postfixCommands(hops),
    exchange: hops[0] && exchangeCommands(hops),
    'exchange-online': hosts[0] && exchangeOnlineCommands(hosts, serviceName),
    google: hosts[0] && googleSettings(hosts),
    dns: hosts[0] && dnsRecords(hosts, domains),
    other: hops[0] && serviceName && `${serviceName}:${hops[0].port}`,
  };
  return {
    products: MAIL_PRODUCTS.flatMap((product) => (texts[product] ? [{ product, text: texts[product] }] : [])),
    warnings: [
      ...assumedListenerWarnings(gateways),
      ...gateways.flatMap((gateway) => gatewayWarnings(gateway, gateways)),
    ],
  };
}
