/** Decides which LDAP referrals a search may follow. */
import type { DirectorySearch } from './port.ts';

const PORTS = { 'ldap:': '389', 'ldaps:': '636' };

/** Active Directory refers to these partitions in every response. They contain no users. */
const SYSTEM_PARTITIONS = /^(?:CN=Configuration|CN=Schema|DC=ForestDnsZones|DC=DomainDnsZones),/i;

export interface ReferredServers {
  readonly follow: readonly { readonly server: string; readonly base: string }[];
  /** The `host` or `host:port` of servers that may not be contacted. */
  readonly skipped: readonly string[];
}

/**
 * Selects the LDAP referrals to follow (RFC 4511 §4.5.3). A referral is untrusted, so only hosts listed in the request
 * are contacted, and always with the first connection's protocol.
 */
export function selectReferrals(
  { server, follow: allowed = [], base }: Pick<DirectorySearch, 'server' | 'follow' | 'base'>,
  references: readonly string[],
): ReferredServers {
  const { protocol } = new URL(server) as URL & { protocol: keyof typeof PORTS };
  const hosts = new Set(allowed.map((host) => host.toLowerCase()));
  const follow: { server: string; base: string }[] = [];
  const skipped: string[] = [];
  for (const text of references) {
    const url = URL.parse(text);
    if (!url || !(url.protocol in PORTS) || url.hostname === '') continue;
    if (SYSTEM_PARTITIONS.test(decodeBaseDn(url.pathname))) continue;
    // A port given for another protocol does not apply to ours.
    const port = url.protocol === protocol && url.port !== PORTS[protocol] ? url.port : '';
    const host = `${url.hostname}${port && `:${port}`}`.toLowerCase();
    if (hosts.has(host))
      follow.push({ server: `${protocol}//${host}`, base: decodeBaseDn(url.pathname) || base });
    else skipped.push(host);
  }
  return { follow, skipped };
}

function decodeBaseDn(path: string): string {
  try {
    return decodeURIComponent(path.slice(1));
  } catch {
    return '';
  }
}
