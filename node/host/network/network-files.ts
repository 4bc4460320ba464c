/** Generates the system files that make a network change persist across reboots. Pure. */
import type { LinkSettings, NetworkChange } from './network-change.ts';

const HEADER =
  '# Written by Sealgate (sealgate network). The next change on its admin page replaces this file.';

export const RESOLV_CONF = 'etc/resolv.conf';
export const RESOLVED_FILE = 'etc/systemd/resolved.conf.d/90-sealgate.conf';
/** systemd.network(5) applies the first file that matches an interface. */
export const linkFile = (name: string): string => `etc/systemd/network/00-sealgate-${name}.network`;

const renderFile = (...lines: string[]): string => `${[HEADER, ...lines].join('\n')}\n`;

/** Settings kept from the interface's previous file, which an address change should not discard. */
const CARRIED_OVER = /^(?:DNS|Domains|NTP|IPv6AcceptRA|LinkLocalAddressing) *=[^\\\n]*$/gm;

const renderLinkFile = ({ name, dhcp, addresses, routes }: LinkSettings, previous = ''): string =>
  renderFile(
    '[Match]',
    `Name=${name}`,
    '',
    '[Network]',
    `DHCP=${dhcp ? 'ipv4' : 'no'}`,
    ...(addresses.length > 0 ? ['ConfigureWithoutCarrier=yes'] : []),
    ...(previous.match(CARRIED_OVER) ?? []),
    ...addresses.map((address) => `Address=${address}`),
    ...routes.flatMap(({ to, via }) => [
      '',
      '[Route]',
      ...(to === 'default' ? [] : [`Destination=${to}`]),
      `Gateway=${via}`,
    ]),
  );

/** Debian maps the machine's own name to 127.0.1.1. */
function setHostsEntry(hosts: string, hostname: string): string {
  const line = `127.0.1.1\t${[...new Set([hostname, hostname.split('.')[0]])].join(' ')}`;
  const ownEntry = /^127\.0\.1\.1\s.*$/m;
  return ownEntry.test(hosts)
    ? hosts.replace(ownEntry, () => line)
    : `${hosts.replace(/\n*$/, '\n')}${line}\n`;
}

interface CurrentFiles {
  readonly hosts: string;
  /** Whether systemd-resolved is the machine's resolver. */
  readonly usesResolved: boolean;
  /** The current contents of each interface's file. */
  readonly links: ReadonlyMap<string, string>;
}

/** Returns file contents by path, relative to the root. */
export function renderNetworkFiles(
  { hostname, interfaces = [], dns, timeServers }: NetworkChange,
  { hosts, usesResolved, links }: CurrentFiles,
): Record<string, string> {
  const files = Object.fromEntries(
    interfaces.map((link) => [linkFile(link.name), renderLinkFile(link, links.get(link.name))]),
  );
  if (hostname) {
    files['etc/hostname'] = `${hostname}\n`;
    files['etc/hosts'] = setHostsEntry(hosts, hostname);
  }
  // `~.` routes every query to these servers, ahead of those from DHCP (resolved.conf(5)).
  if (dns && usesResolved)
    files[RESOLVED_FILE] = renderFile(
      '[Resolve]',
      'DNS=',
      `DNS=${dns.servers.join(' ')}`,
      'Domains=',
      `Domains=${[...dns.search, '~.'].join(' ')}`,
    );
  else if (dns)
    files[RESOLV_CONF] = renderFile(
      ...dns.servers.map((server) => `nameserver ${server}`),
      ...(dns.search.length > 0 ? [`search ${dns.search.join(' ')}`] : []),
    );
  if (timeServers)
    files['etc/systemd/timesyncd.conf.d/90-sealgate.conf'] = renderFile(
      '[Time]',
      'NTP=',
      ...timeServers.map((server) => `NTP=${server}`),
    );
  return files;
}
