/** The hosts at which a cloud provider accepts mail from a gateway, unless it has assigned the customer different ones. */
import type { CloudKind } from '#domain/mail/cloud/cloud-server.ts';

/**
 * `host` accepts mail for the tenant's mailboxes, and `relayHost` accepts mail to be relayed. For Exchange Online this
 * is only a guess, which holds for domains added to the tenant before July 2026. Returns null for a domain with a
 * hyphen, because Microsoft's host name for it cannot be derived.
 */
export function defaultHosts(kind: CloudKind, domain: string): { host: string; relayHost: string } | null {
  if (kind === 'google-workspace') return { host: 'smtp.google.com', relayHost: 'smtp-relay.gmail.com' };
  if (domain.includes('-')) return null;
  const host = `${domain.replaceAll('.', '-')}.mail.protection.outlook.com`;
  return { host, relayHost: host };
}
