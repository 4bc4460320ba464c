/**
 * Where a directory refers to for the rest of an answer (RFC 4511 §4.5.3). Followed only to hosts that the request names, and with
 * the protection of the first connection, whatever the address of the reference says: it may come from anywhere.
 */
import type { DirectorySearch } from './port.ts';

const PORTS = { 'ldap:': '389', 'ldaps:': '636' };

/** Active Directory refers to these in each answer: settings and DNS, nobody's entry. */
const OF_EVERY_DOMAIN = /^(?:CN=Configuration|CN=Schema|DC=ForestDnsZones|DC=DomainDnsZones),/i;

export interface ReferredServers {
  readonly follow: readonly { readonly server: string; readonly base: string }[];
  /** `host` or `host:port` of those that may not be asked. */
  readonly leave: readonly string[];
}

export function referredServers(
  { server, follow: allowed = [], base }: Pick<DirectorySearch, 'server' | 'follow' | 'base'>,
  references: readonly string[],
): ReferredServers {
  const { protocol } = new URL(server) as URL & { protocol: keyof typeof PORTS };
  const hosts = new Set(allowed.map((host) => host.toLowerCase()));
  const follow: { server: string; base: string }[] = [];
  const leave: string[] = [];
  for (const text of references) {
    const url = URL.parse(text);
    if (!url || !(url.protocol in PORTS) || url.hostname === '') continue;
    if (OF_EVERY_DOMAIN.test(placeOf(url.pathname))) continue;
    // By another protocol, its port is not the one of ours.
    const port = url.protocol === protocol && url.port !== PORTS[protocol] ? url.port : '';
    const host = `${url.hostname}${port && `:${port}`}`.toLowerCase();
    if (hosts.has(host)) follow.push({ server: `${protocol}//${host}`, base: placeOf(url.pathname) || base });
    else leave.push(host);
  }
  return { follow, leave };
}

function placeOf(path: string): string {
  try {
    return decodeURIComponent(path.slice(1));
  } catch {
    return '';
  }
}
