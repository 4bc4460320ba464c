/**
 * The ACME orders for the certificates that the gateway presents to cloud mail servers. They are run and renewed like those
 * of the shared server certificates.
 */

import {
  cloudKey,
  SHARED_CERTIFICATES_STREAM,
  sharedCertificatesDecider,
} from '#domain/admin/system/shared-certificates.ts';
import { mayUseCertificateNames } from '#domain/mail/cloud/cloud-server.ts';
import { buildAcmeTerms } from '#node/admin/features/system/server-certificates/acme-terms.ts';
import type { AcmeTermsRequest } from '#node/admin/features/system/server-certificates/server-certificates-types.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps, type WithOptionalTime } from '#node/admin/server/api/service-deps.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import { requireCloudServer } from './cloud-tests.ts';

type SharedCommand = WithOptionalTime<Parameters<typeof sharedCertificatesDecider.decide>[0]>;

export function createCertificateOrders(deps: ServiceDeps) {
  const { models } = deps;
  const getShared = (name: string) => models.sharedCertificates.get(cloudKey(name));

  async function runCommand(command: SharedCommand, actor: Actor): Promise<void> {
    await perform(deps, sharedCertificatesDecider, SHARED_CERTIFICATES_STREAM, command, actor);
  }

  /** If two cloud mail servers shared a certificate name, the provider would attribute the mail of both to one tenant. */
  function requireUnusedNames(name: string, names: readonly string[]): void {
    for (const other of models.cloudServers.all()) {
      if (other.name === name) continue;
      const usedNames = [...(other.certificate?.names ?? []), ...(getShared(other.name).order?.names ?? [])];
      const host = names.find((candidate) => usedNames.includes(candidate));
      if (host) throw new AdminRefusal('not-allowed', 'cloud.nameInUse', { host, name: other.name });
    }
  }

  return {
    /** Resolves once the order is saved. The current certificate stays until the new one is issued. */
    async order(request: AcmeTermsRequest & { name: string }, actor: Actor): Promise<void> {
      const { name, names } = request;
      const server = requireCloudServer(models, name);
      if (server.settings.kind !== 'exchange-online')
        throw new AdminRefusal('not-allowed', 'cloud.notExchangeOnline');
      if (!mayUseCertificateNames(server, names))
        throw new AdminRefusal('not-allowed', 'cloud.keepNames', {
          names: server.certificate?.names.join(', ') ?? '',
        });
      requireUnusedNames(name, names);
      const terms = await buildAcmeTerms(deps, request, getShared(name).order, actor.requestId);
      await runCommand({ type: 'Order', server: cloudKey(name), terms }, actor);
    },
    /** The current certificate stays in use. */
    async stop({ name }: { name: string }, actor: Actor): Promise<void> {
      requireCloudServer(models, name);
      await runCommand({ type: 'StopOrdering', server: cloudKey(name) }, actor);
    },
    /** Ends the order and forgets the issued certificate, which would otherwise be installed again. A step of the caller's request. */
    discard: (name: string, actor: Actor): Promise<void> =>
      runCommand({ type: 'Remove', server: cloudKey(name) }, { ...actor, ...metaForStep(actor, 'acme') }),
  };
}
