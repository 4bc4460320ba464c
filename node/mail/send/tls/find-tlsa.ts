/**
 * Which TLSA records hold for a mail server, and for which names its certificate may be (RFC 7672 §2.2.2, §2.2.3, §3.2.2).
 *
 * Errors: rejects with `DnsFault` when a look-up fails. The server then counts as one that cannot be reached: whoever can
 * suppress an answer could otherwise switch the protection off.
 */

import { isIP } from 'node:net';
import { isAllowedMx, type StsPolicy } from '#node/mail/smtp-client/tls/sts-policy.ts';
import {
  type DaneRequirement,
  NO_REQUIREMENT,
  type TlsRequirement,
} from '#node/mail/smtp-client/tls/tls-requirement.ts';
import { isUsable, type Tlsa } from '#node/mail/smtp-client/tls/tlsa.ts';
import type { SecureDns } from '#node/platform/fetch/secure-dns.ts';

const TLSA_MAX = 50; // Far more than any roll-over needs.

/** `nextHop`: the domain of the mail and what it is an alias of. Null: the server promises nothing. */
async function findTlsa(
  dns: SecureDns,
  host: string,
  port: number,
  nextHop: readonly string[],
): Promise<DaneRequirement | null> {
  if (isIP(host) !== 0) return null;
  for (const base of await basesOf(dns, host)) {
    const { records, isSecure } = await dns(`_${port}._tcp.${base}`, 'TLSA');
    if (!isSecure || records.length === 0) continue;
    const found = records.slice(0, TLSA_MAX).map(tlsaIn);
    const names = [...new Set([base, ...nextHop])];
    return { kind: 'dane', records: found, usable: found.filter(isUsable), host: base, names };
  }
  return null;
}

/** Where to look: behind the aliases first. An unsigned zone is not asked, since some of them answer wrongly. */
async function basesOf(dns: SecureDns, host: string): Promise<string[]> {
  const [v4, v6] = await Promise.all([dns(host, 'A'), dns(host, 'AAAA')]);
  const { owner } = v4.records.length > 0 ? v4 : v6;
  if (v4.isSecure && v6.isSecure) return [...new Set([owner, host])];
  if (owner === host.toLowerCase()) return [];
  const alias = await dns(host, 'CNAME');
  return alias.isSecure ? [host] : [];
}

function tlsaIn(data: unknown): Tlsa {
  const { usage, selector, matchingType, certificate } = data as {
    usage: number;
    selector: number;
    matchingType: number;
    certificate: Uint8Array;
  };
  return { usage, selector, matching: matchingType, data: certificate };
}

export interface RequirementSources {
  readonly port: number;
  readonly policy: StsPolicy | null;
  /** Null: DANE is not looked for. */
  readonly dns: SecureDns | null;
}

/**
 * What the domain of a mail demands of a connection to one of its mail servers.
 * `nextHop`: the domain and what it is an alias of; null when the way from there to the host is not signed. Null: nothing
 * may go there. Rejects with `DnsFault` when the lookup fails.
 */
export async function requirementAt(
  host: string,
  nextHop: readonly string[] | null,
  { port, policy, dns }: RequirementSources,
): Promise<TlsRequirement | null> {
  const dane = dns && nextHop ? await findTlsa(dns, host, port, nextHop) : null;
  if (dane !== null) return dane; // Whatever the policy says: these names are proven by DNSSEC.
  if (policy === null) return NO_REQUIREMENT;
  return policy.mode !== 'enforce' || isAllowedMx(policy, host) ? { kind: 'mta-sts', policy } : null;
}
