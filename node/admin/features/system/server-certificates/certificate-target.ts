/** Resolves the certificate that a request refers to: this gateway's own, the shared one, or that of a host name. */

import {
  hostKey,
  SHARED_CERTIFICATES_STREAM,
  sharedCertificatesDecider,
} from '#domain/admin/system/shared-certificates.ts';
import { findLogFormat, LOG_FORMAT_STREAM, logFormatDecider } from '#domain/kernel/log-format.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps, type WithOptionalTime } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { SharedCertificateServer } from '#node/pki/tls/shared-certificate-file.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import { coversName } from './describe-certificate.ts';
import { findActiveOrder } from './renew-by-acme.ts';
import type { ServerName, ServerRequest } from './server-certificates-types.ts';
import { canShare, isInCluster, toSharedRow } from './server-rows.ts';

export const getShared = ({ models }: ServiceDeps, server: string) => models.sharedCertificates.get(server);

export const changeShared = (
  deps: ServiceDeps,
  command: WithOptionalTime<Parameters<typeof sharedCertificatesDecider.decide>[0]>,
  actor: Actor,
) => perform(deps, sharedCertificatesDecider, SHARED_CERTIFICATES_STREAM, command, actor);

export function requireServer(settings: Settings, server: ServerName): void {
  if (!settings[server]) throw new AdminRefusal('unknown', 'serverCertificates.noServer', { server });
}

export function requireHostKey({ server, shared }: ServerRequest, host: string): string {
  if (server !== 'portal' && server !== 'webmail')
    throw new AdminRefusal('not-allowed', 'serverCertificates.noHostCertificates');
  if (shared === false) throw new AdminRefusal('not-allowed', 'serverCertificates.alwaysShared');
  return hostKey(server, host);
}

export function requireSharingServer(deps: ServiceDeps, server: ServerName): SharedCertificateServer {
  if (canShare(deps, server)) return server;
  throw new AdminRefusal('not-allowed', 'serverCertificates.externalWebmail');
}

/**
 * Without an explicit choice, a request replaces what the server uses now. In a cluster, a first certificate is
 * shared if it is for the service name. A certificate for names other than this gateway's is also shared,
 * unless sharing it would raise the log format and so prevent a downgrade.
 */
export async function shouldShare(
  deps: ServiceDeps,
  { server, shared }: ServerRequest,
  names: readonly string[],
): Promise<boolean> {
  const { settings, ledger } = deps;
  if (shared !== undefined) return shared;
  if (!canShare(deps, server) || settings[server]?.tlsCertificate || findActiveOrder(deps, server))
    return false;
  const current = toSharedRow(deps, server, []);
  const sharedNames = [
    settings.service.name,
    ...(current?.certificate?.names ?? []),
    ...(current?.acme?.names ?? []),
  ];
  if (names.every((name) => name === settings.hostname && !sharedNames.includes(name))) return false;
  if (current) return true;
  if (!isInCluster(deps)) return false;
  if (names.some((name) => coversName(name, settings.service.name ?? ''))) return true;
  const format = await loadState(ledger, logFormatDecider, LOG_FORMAT_STREAM).catch(throwRefusal);
  return format >= (findLogFormat({ kind: 'SharedCertificateUploaded', schema: 1 }) ?? Infinity);
}
