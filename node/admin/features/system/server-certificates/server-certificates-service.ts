/** Replaces the certificates of the TLS servers: this gateway's own, the shared ones, and those for a single host name. */

import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import {
  hostKey,
  SHARED_CERTIFICATES_STREAM,
  sharedCertificatesDecider,
} from '#domain/admin/system/shared-certificates.ts';
import { findLogFormat, LOG_FORMAT_STREAM, logFormatDecider } from '#domain/kernel/log-format.ts';
import { recordAction } from '#node/admin/features/system/host/action-record.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { checkLogFormatFor } from '#node/admin/server/api/downgrade-guard.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import {
  perform,
  type ServiceDeps,
  throwRefusal,
  type WithOptionalTime,
} from '#node/admin/server/api/service-deps.ts';
import { parsePemCertificates } from '#node/pki/tls/certificate-folder.ts';
import type { SharedCertificateServer } from '#node/pki/tls/shared-certificate-file.ts';
import { readPemFile } from '#node/platform/config/read-text-file.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import { buildAcmeTerms } from './acme-terms.ts';
import { coversName, subjectAltNames } from './describe-certificate.ts';
import {
  installCertificate,
  installInternalCaCertificate,
  removeOwnCertificate,
} from './install-certificate.ts';
import type { HostInstaller } from './install-hosts.ts';
import { readAcmeOrder, saveAcmeOrder } from './order-by-acme.ts';
import { findActiveOrder } from './renew-by-acme.ts';
import type {
  AcmeRequest,
  InstallResult,
  ServerName,
  ServerRequest,
  UploadRequest,
} from './server-certificates-types.ts';
import {
  canShare,
  isInCluster,
  listServers,
  supportsOwnCa,
  toServerRow,
  toSharedRow,
} from './server-rows.ts';
import type { SharedKeys } from './shared-keys.ts';
import { type GatewayReports, toGatewayStates } from './shared-status.ts';
import { readServerIdentity } from './uploaded-files.ts';

interface UploadDeps extends ServiceDeps {
  readonly sharedKeys: SharedKeys;
  readonly loadReports: () => Promise<GatewayReports>;
}

export function serverCertificatesService(
  deps: ServiceDeps,
  sharedKeys: SharedKeys,
  loadReports: () => Promise<GatewayReports>,
  hosts: HostInstaller,
) {
  const uploadDeps = { ...deps, sharedKeys, loadReports };
  return {
    list: () => listServers(deps, loadReports, hosts),
    upload: (request: UploadRequest, actor: Actor) =>
      request.host === undefined
        ? uploadForServer(uploadDeps, request, actor)
        : uploadForHost(uploadDeps, request, request.host, actor),
    useOwnAuthority: ({ server }: { server: ServerName }, actor: Actor) => useOwnCa(deps, server, actor),
    /**
     * Resolves once the order is saved; poll `list` for progress. The current certificate stays until the new one is issued.
     * `plannedSettings` are settings that are about to enable the server.
     */
    order: (request: AcmeRequest, actor: Actor, plannedSettings?: Settings) =>
      request.host === undefined
        ? orderForServer(deps, request, actor, plannedSettings)
        : orderForHost(deps, request, request.host, actor),
    /** Stops renewing. The current certificate stays in use. */
    stopOrdering: (request: ServerRequest, actor: Actor) =>
      request.host === undefined
        ? stopOrderingForServer(deps, request, actor)
        : stopOrderingForHost(deps, request, request.host, actor),
    /** Removes the shared certificate from all gateways, or this gateway's override of it. Either ends its ACME order. */
    remove: (request: ServerRequest & { shared: boolean }, actor: Actor) =>
      request.host === undefined
        ? removeForServer(deps, request, actor)
        : removeForHost(deps, request, request.host, actor),
  };
}

async function uploadForServer(
  deps: UploadDeps,
  request: UploadRequest,
  actor: Actor,
): Promise<InstallResult> {
  const { server, otherName: allowsOtherName } = request;
  requireServer(deps.settings, server);
  const files = decodeFiles(request);
  const stored = getShared(deps, server).certificate;
  // Without the stored key, files that include their own key can still be installed.
  const sharedKey =
    stored && request.shared !== false ? await deps.sharedKeys.open(stored).catch(() => null) : null;
  const keysInUse = [readOwnKey(deps, server), sharedKey].filter((key) => key !== null);
  const chains = [...readOwnChain(deps, server), ...parseChain(stored?.chain ?? '')];
  const identity = readServerIdentity(files, request.password, keysInUse, deps.nowMs(), chains);
  if (!allowsOtherName) checkNames(deps, server, identity.certificate);
  const names = subjectAltNames(identity.certificate);
  if (!(await shouldShare(deps, request, names))) {
    checkLogFormatFor(deps, 'ServerCertificateSet');
    saveAcmeOrder(deps.layout, server, null);
    const installed = await installCertificate(deps, { server, source: 'uploaded' }, identity, actor);
    return request.shared === undefined && toServerRow(deps, server).mayShare
      ? { ...installed, mayShare: true }
      : installed;
  }
  const sharingServer = requireSharingServer(deps, server);
  const certificate = await deps.sharedKeys.seal(identity, 'uploaded').catch(throwRefusal);
  // Query the gateways first, so that a failure does not hide that the certificate was recorded.
  const gateways = toGatewayStates(await deps.loadReports(), sharingServer, { ...certificate, names });
  await changeShared(deps, { type: 'Upload', server, certificate }, actor);
  return { restarts: false, gateways };
}

async function uploadForHost(
  deps: UploadDeps,
  request: UploadRequest,
  host: string,
  actor: Actor,
): Promise<InstallResult> {
  const server = requireHostKey(request, host);
  const stored = getShared(deps, server).certificate;
  const storedKey = stored && (await deps.sharedKeys.open(stored).catch(() => null));
  const files = decodeFiles(request);
  const chain = parseChain(stored?.chain ?? '');
  const keysInUse = storedKey ? [storedKey] : [];
  const identity = readServerIdentity(files, request.password, keysInUse, deps.nowMs(), chain);
  if (identity.certificate.checkHost(host, { subject: 'never' }) === undefined) {
    const names =
      subjectAltNames(identity.certificate).join(', ') || refusalText('serverCertificates.noHostName');
    throw new AdminRefusal('not-allowed', 'serverCertificates.wrongHost', { names, host });
  }
  const certificate = await deps.sharedKeys.seal(identity, 'uploaded').catch(throwRefusal);
  await changeShared(deps, { type: 'Upload', server, certificate }, actor);
  return { restarts: false, gateways: [] };
}

async function useOwnCa(deps: ServiceDeps, server: ServerName, actor: Actor): Promise<InstallResult> {
  requireServer(deps.settings, server);
  if (!supportsOwnCa(server)) throw new AdminRefusal('not-allowed', 'serverCertificates.ownCaUntrusted');
  checkLogFormatFor(deps, 'ServerCertificateSet');
  const installed = await installInternalCaCertificate(deps, server, actor);
  saveAcmeOrder(deps.layout, server, null);
  return getShared(deps, server).certificate ? { ...installed, yieldsToShared: true } : installed;
}

async function orderForServer(
  deps: ServiceDeps,
  request: AcmeRequest,
  actor: Actor,
  plannedSettings: Settings = deps.settings,
): Promise<void> {
  const { layout, nowMs } = deps;
  const { server, directory, names } = request;
  requireServer(plannedSettings, server);
  if (await shouldShare(deps, request, names)) {
    const previous =
      getShared(deps, requireSharingServer(deps, server)).order ?? readAcmeOrder(layout, server);
    const terms = await buildAcmeTerms(deps, request, previous, actor.requestId);
    await changeShared(deps, { type: 'Order', server, terms }, actor);
    return;
  }
  const terms = await buildAcmeTerms(deps, request, readAcmeOrder(layout, server), actor.requestId);
  checkLogFormatFor(deps, 'ServerCertificateOrdered');
  saveAcmeOrder(layout, server, { ...terms, dueAtMs: nowMs(), hasIssued: false, failures: 0, problem: '' });
  await recordAction(deps, { type: 'ServerCertificateOrdered', server, directory, names }, actor);
}

async function orderForHost(
  deps: ServiceDeps,
  request: AcmeRequest,
  host: string,
  actor: Actor,
): Promise<void> {
  const server = requireHostKey(request, host);
  if (request.names.some((name) => name !== host))
    throw new AdminRefusal('malformed', 'serverCertificates.singleHostOnly', { host });
  const terms = await buildAcmeTerms(deps, request, getShared(deps, server).order, actor.requestId);
  await changeShared(deps, { type: 'Order', server, terms }, actor);
}

async function stopOrderingForServer(
  deps: ServiceDeps,
  { server, shared }: ServerRequest,
  actor: Actor,
): Promise<void> {
  const hasOwnOrder = readAcmeOrder(deps.layout, server) !== null;
  if (shared === undefined && hasOwnOrder && getShared(deps, server).order)
    throw new AdminRefusal('not-allowed', 'serverCertificates.sharedOrLocal');
  if (shared ?? !hasOwnOrder) {
    if (getShared(deps, server).order) await changeShared(deps, { type: 'StopOrdering', server }, actor);
  } else if (hasOwnOrder) {
    saveAcmeOrder(deps.layout, server, null);
    await recordAction(deps, { type: 'ServerCertificateOrderEnded', server }, actor);
  }
}

async function stopOrderingForHost(
  deps: ServiceDeps,
  request: ServerRequest,
  host: string,
  actor: Actor,
): Promise<void> {
  await changeShared(deps, { type: 'StopOrdering', server: requireHostKey(request, host) }, actor);
}

async function removeForServer(
  deps: ServiceDeps,
  { server, shared }: ServerRequest,
  actor: Actor,
): Promise<InstallResult> {
  const { certificate, order } = getShared(deps, requireSharingServer(deps, server));
  if (shared) {
    if (!certificate && !order) throw new AdminRefusal('unknown', 'serverCertificates.noShared', { server });
    await changeShared(deps, { type: 'Remove', server }, actor);
    return { restarts: false };
  }
  if (!certificate) throw new AdminRefusal('unknown', 'serverCertificates.noSharedFallback', { server });
  if (!deps.settings[server]?.tlsCertificate)
    throw new AdminRefusal('unknown', 'serverCertificates.noFile', { server });
  const installed = await removeOwnCertificate(deps, server, actor);
  saveAcmeOrder(deps.layout, server, null);
  return installed;
}

async function removeForHost(
  deps: ServiceDeps,
  request: ServerRequest,
  host: string,
  actor: Actor,
): Promise<InstallResult> {
  const server = requireHostKey(request, host);
  const { certificate, order } = getShared(deps, server);
  if (!certificate && !order) throw new AdminRefusal('unknown', 'serverCertificates.noneForHost', { host });
  await changeShared(deps, { type: 'Remove', server }, actor);
  return { restarts: false };
}

const getShared = ({ models }: ServiceDeps, server: string) => models.sharedCertificates.get(server);

const changeShared = (
  deps: ServiceDeps,
  command: WithOptionalTime<Parameters<typeof sharedCertificatesDecider.decide>[0]>,
  actor: Actor,
) => perform(deps, sharedCertificatesDecider, SHARED_CERTIFICATES_STREAM, command, actor);

const decodeFiles = ({ files }: UploadRequest): Buffer[] =>
  files.map(({ base64 }) => Buffer.from(base64, 'base64'));

function requireServer(settings: Settings, server: ServerName): void {
  if (!settings[server]) throw new AdminRefusal('unknown', 'serverCertificates.noServer', { server });
}

function requireHostKey({ server, shared }: ServerRequest, host: string): string {
  if (server !== 'portal' && server !== 'webmail')
    throw new AdminRefusal('not-allowed', 'serverCertificates.noHostCertificates');
  if (shared === false) throw new AdminRefusal('not-allowed', 'serverCertificates.alwaysShared');
  return hostKey(server, host);
}

function requireSharingServer(deps: ServiceDeps, server: ServerName): SharedCertificateServer {
  if (canShare(deps, server)) return server;
  throw new AdminRefusal('not-allowed', 'serverCertificates.externalWebmail');
}

/**
 * Without an explicit choice, a request replaces what the server uses now. In a cluster, a first certificate is
 * shared if it is for the service name. A certificate for names other than this gateway's is also shared,
 * unless sharing it would raise the log format and so prevent a downgrade.
 */
async function shouldShare(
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

/** With HSTS, a browser that knows this server allows no exception for a name mismatch (RFC 6797 §12.1). */
function checkNames(deps: ServiceDeps, server: ServerName, certificate: X509Certificate): void {
  const { hostname, service } = deps.settings;
  const { certificate: ownCertificate, shared } = toServerRow(deps, server);
  const usesHostname = server === 'web' || server === 'receive';
  const previousNames = [
    ...(ownCertificate?.names ?? []),
    ...(shared?.certificate?.names ?? []),
    ...(usesHostname ? [hostname] : []),
  ];
  const knownNames = [
    ...new Set([...previousNames, ...(service.name && previousNames.length > 0 ? [service.name] : [])]),
  ];
  const names = subjectAltNames(certificate);
  const matches = (name: string): boolean =>
    names.includes(name) ||
    (isIP(name) ? certificate.checkIP(name) : certificate.checkHost(name, { subject: 'never' })) !==
      undefined;
  if (knownNames.length === 0 || knownNames.some(matches)) return;
  throw new AdminRefusal('not-allowed', 'serverCertificates.nameMismatch', {
    names: names.join(', ') || refusalText('serverCertificates.noHostName'),
    expected: knownNames,
  });
}

/** Null if there is none or it cannot be read. */
function readOwnKey({ settings }: ServiceDeps, server: ServerName): KeyObject | null {
  try {
    return createPrivateKey(readPemFile(settings[server]?.tlsKey ?? ''));
  } catch {
    return null;
  }
}

const parseChain = (pem: string): X509Certificate[] =>
  parsePemCertificates(Buffer.from(pem)).map((der) => new X509Certificate(der));

/** Empty if there is none or it cannot be read. */
function readOwnChain({ settings }: ServiceDeps, server: ServerName): X509Certificate[] {
  try {
    return parseChain(readPemFile(settings[server]?.tlsCertificate ?? ''));
  } catch {
    return [];
  }
}
