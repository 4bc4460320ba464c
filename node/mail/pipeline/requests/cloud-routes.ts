/** Decides whether a message goes to a cloud mail server, either to a mailbox there or for onward delivery. */

import type { CloudOrigin, Zone } from '#domain/formats/smtp/envelope.ts';
import type { CloudRouting } from '#domain/mail/cloud/cloud-routes.ts';
import type { CloudServersProjection } from '#projections/cloud-servers.ts';
import type { ReadModels } from '#projections/read-models.ts';

type Models = Pick<ReadModels, 'cloudServers' | 'users'>;

interface RoutedMessage {
  readonly zone: Zone;
  readonly cloud?: CloudOrigin;
  readonly sender: string | null;
  readonly recipients: readonly string[];
}

/** Returns undefined if no cloud mail server is involved. */
export function resolveCloudRouting(
  servers: CloudServersProjection,
  { zone, cloud, sender, recipients }: RoutedMessage,
): CloudRouting | undefined {
  if (!servers.hasReturnRoutes) return undefined;
  // The sender is included because it receives reports and notices.
  const mailboxes = [...recipients, ...(sender === null ? [] : [sender])].flatMap(
    (address): [string, string][] => {
      const server = servers.findMailboxServer(address);
      return server === null ? [] : [[address, server]];
    },
  );
  const origin = zone === 'inside' && cloud ? servers.get(cloud.server) : null;
  // `returns`: it has a return route. `wayOut`: the route of its outgoing mail.
  const outboundServer = origin?.returns && origin.settings.wayOut === 'tenant' ? origin.name : null;
  return mailboxes.length === 0 && outboundServer === null
    ? undefined
    : { in: Object.fromEntries(mailboxes), out: outboundServer };
}

/** The organisation that owns the cloud mail server. The lookup takes an address, but uses only its domain. */
export function findCloudOrganisation(models: Models, { server }: CloudOrigin): string | null {
  const domain = models.cloudServers.get(server)?.settings.domains[0];
  return domain === undefined ? null : models.users.findOrganisation(`x@${domain}`);
}

/** A message from one cloud tenant cannot claim a sender of another tenant. */
export function createTenantUserFilter(
  models: Models,
  cloud: CloudOrigin | undefined,
): (address: string) => boolean {
  if (!cloud) return () => true;
  const domains = models.cloudServers.get(cloud.server)?.settings.domains ?? [];
  return (address) => domains.includes(address.slice(address.lastIndexOf('@') + 1).toLowerCase());
}
