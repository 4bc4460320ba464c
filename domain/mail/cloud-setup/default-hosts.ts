/** Where a cloud takes mail from a gateway, unless the provider has given the customer another host. */
import type { CloudKind } from '#domain/mail/cloud/cloud-server.ts';

/**
 * `host`: for mailboxes there; `relayHost`: for mail that the cloud sends on. For Exchange Online this is only a guess, which holds for
 * domains that were added to the tenant before July 2026. Null for a domain with a hyphen: Microsoft's name for it cannot be derived.
 */
export function defaultHosts(kind: CloudKind, domain: string): { host: string; relayHost: string } | null {
  if (kind === 'google-workspace') return { host: 'smtp.google.com', relayHost: 'smtp-relay.gmail.com' };
  if (domain.includes('-')) return null;
  const host = `${domain.replaceAll('.', '-')}.mail.protection.outlook.com`;
  return { host, relayHost: host };
}
