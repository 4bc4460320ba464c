/** Which mail servers in clouds a mail goes to: into a mailbox there, or by way of one to the world. */

import type { CloudOrigin, Zone } from '#domain/formats/smtp/envelope.ts';
import type { CloudRouting } from '#domain/mail/cloud/cloud-routes.ts';
import type { CloudServersProjection } from '#projections/cloud-servers.ts';
import type { ReadModels } from '#projections/read-models.ts';

type Models = Pick<ReadModels, 'cloudServers' | 'people'>;

interface Mail {
  readonly zone: Zone;
  readonly cloud?: CloudOrigin;
  readonly sender: string | null;
  readonly recipients: readonly string[];
}

/** Undefined: to none. */
export function cloudRoutingOf(
  servers: CloudServersProjection,
  { zone, cloud, sender, recipients }: Mail,
): CloudRouting | undefined {
  if (!servers.takesMail) return undefined;
  // Reports and notices go to the sender.
  const mailboxes = [...recipients, ...(sender === null ? [] : [sender])].flatMap(
    (address): [string, string][] => {
      const server = servers.mailboxesOf(address);
      return server === null ? [] : [[address, server]];
    },
  );
  const origin = zone === 'inside' && cloud ? servers.get(cloud.server) : null;
  const out = origin?.returns && origin.settings.wayOut === 'tenant' ? origin.name : null;
  return mailboxes.length === 0 && out === null ? undefined : { in: Object.fromEntries(mailboxes), out };
}

/** The organisation whose mail server it is. */
export function organisationOfCloud(models: Models, { server }: CloudOrigin): string | null {
  const domain = models.cloudServers.get(server)?.settings.domains[0];
  return domain === undefined ? null : models.people.organisationOf(`x@${domain}`);
}

/** Who sends by one customer of a cloud is not believed to be of another. */
export function isUserOfCloud(models: Models, cloud: CloudOrigin | undefined): (address: string) => boolean {
  if (!cloud) return () => true;
  const domains = models.cloudServers.get(cloud.server)?.settings.domains ?? [];
  return (address) => domains.includes(address.slice(address.lastIndexOf('@') + 1).toLowerCase());
}
