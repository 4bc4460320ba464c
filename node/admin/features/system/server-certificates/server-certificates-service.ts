/** The certificates of the TLS servers, this gateway's own and the shared ones: their sources and their replacement. */

import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import {
  HOST_SERVERS,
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
import { certificatePath, parsePemCertificates } from '#node/pki/tls/certificate-folder.ts';
import type { SharedCertificateServer } from '#node/pki/tls/shared-certificate-file.ts';
import { readPemFile } from '#node/platform/config/read-text-file.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import { buildAcmeTerms, toAcmeSummary, toSharedAcmeRow } from './acme-terms.ts';
import { coversName, describeCertificate, describeFile, subjectAltNames } from './describe-certificate.ts';
import {
  installCertificate,
  installInternalCaCertificate,
  removeOwnCertificate,
  usesManagedFile,
} from './install-certificate.ts';
import type { HostInstaller } from './install-hosts.ts';
import { readAcmeOrder, saveAcmeOrder } from './order-by-acme.ts';
import { findActiveOrder } from './renew-by-acme.ts';
import {
  type AcmeRequest,
  type HostRow,
  type InstallResult,
  SERVERS,
  type ServerList,
  type ServerName,
  type ServerRequest,
  type ServerRow,
  type SharedRow,
  type UploadRequest,
} from './server-certificates-types.ts';
import { isKeyExposed, type SharedKeys } from './shared-keys.ts';
import { type GatewayReports, toGatewayStates } from './shared-status.ts';
import { readServerIdentity } from './uploaded-files.ts';

/** The portal and webmail are not listed, because external users' browsers do not trust our CA. */
const OWN_CA_FOLDERS = { web: 'webTls', publish: 'publishTls', receive: 'receiveTls' } as const;
const supportsOwnCa = (server: ServerName): server is keyof typeof OWN_CA_FOLDERS => server in OWN_CA_FOLDERS;

const isInCluster = ({ models }: ServiceDeps): boolean => models.gateways.members.length > 0;

const canShare = ({ settings }: ServiceDeps, server: ServerName): boolean =>
  server !== 'webmail' || settings.webmail?.builtIn === true;

function toSharedRow(
  { models, nowMs }: ServiceDeps,
  server: string,
  reports: GatewayReports,
): SharedRow | null {
  const { certificate, order } = models.sharedCertificates.get(server);
  if (!certificate && !order) return null;
  const summary = certificate && describeCertificate(certificate.chain);
  const storedSource = order && certificate?.source === 'acme' ? 'acme' : 'uploaded';
  return {
    source: certificate ? storedSource : 'none',
    certificate: summary,
    acme: toSharedAcmeRow(models, server, nowMs()),
    isKeyExposed: isKeyExposed(models, certificate),
    gateways: summary ? toGatewayStates(reports, server, summary) : [],
  };
}

function toServerRow(deps: ServiceDeps, server: ServerName, reports: GatewayReports = []): ServerRow {
  const { settings, layout } = deps;
  const file = settings[server]?.tlsCertificate;
  const ownCaPath =
    supportsOwnCa(server) && settings[server]?.tls === 'own-ca'
      ? certificatePath(layout[OWN_CA_FOLDERS[server]])
      : undefined;
  const order = findActiveOrder(deps, server);
  const fallbackSource = ownCaPath ? 'own-ca' : 'none';
  const managedSource = order?.hasIssued ? 'acme' : 'uploaded';
  const fileSource = usesManagedFile(settings, layout, server) ? managedSource : 'files';
  return {
    server,
    source: file ? fileSource : fallbackSource,
    certificate: describeFile(file ?? ownCaPath),
    mayUseOwnAuthority: supportsOwnCa(server),
    acme: order && {
      ...toAcmeSummary(order),
      isUnderWay: order.dueAtMs <= deps.nowMs(),
      problem: order.problem,
    },
    mayShare: canShare(deps, server) && isInCluster(deps),
    shared: canShare(deps, server) ? toSharedRow(deps, server, reports) : null,
  };
}

function toHostRows(deps: ServiceDeps, reports: GatewayReports, installer: HostInstaller): HostRow[] {
  const { pdf, sharedCertificates } = deps.models;
  return HOST_SERVERS.flatMap((server) => {
    const templateHosts = [...pdf.templates()].flatMap(([domain, template]) => {
      const url = template[`${server}Url`];
      return url ? [{ domain, host: new URL(url).hostname }] : [];
    });
    const stored = sharedCertificates.hosts().filter((row) => row.server === server);
    return [...new Set([...templateHosts, ...stored].map(({ host }) => host))].sort().map((host) => {
      const domains = templateHosts.filter((row) => row.host === host).map(({ domain }) => domain);
      const shared = toSharedRow(deps, hostKey(server, host), reports);
      const runsOnWebmailServers = server === 'webmail' && shared?.certificate;
      return {
        server,
        host,
        domains,
        shared: runsOnWebmailServers ? { ...shared, gateways: installer.webmailServerStates() } : shared,
      };
    });
  });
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

export function serverCertificatesService(
  deps: ServiceDeps,
  keys: SharedKeys,
  loadReports: () => Promise<GatewayReports>,
  hosts: HostInstaller,
) {
  const { settings, layout, models, nowMs } = deps;
  const executeCommand = (
    command: WithOptionalTime<Parameters<typeof sharedCertificatesDecider.decide>[0]>,
    actor: Actor,
  ) => perform(deps, sharedCertificatesDecider, SHARED_CERTIFICATES_STREAM, command, actor);
  const getShared = (server: string) => models.sharedCertificates.get(server);
  function requireServer(server: ServerName, source: Settings = settings): void {
    if (!source[server]) throw new AdminRefusal('unknown', 'serverCertificates.noServer', { server });
  }
  async function uploadForHost(request: UploadRequest, host: string, actor: Actor): Promise<InstallResult> {
    const server = requireHostKey(request, host);
    const stored = getShared(server).certificate;
    const storedKey = stored && (await keys.open(stored).catch(() => null));
    const bytes = request.files.map(({ base64 }) => Buffer.from(base64, 'base64'));
    const chain = parseChain(stored?.chain ?? '');
    const identity = readServerIdentity(
      bytes,
      request.password,
      storedKey ? [storedKey] : [],
      nowMs(),
      chain,
    );
    if (identity.certificate.checkHost(host, { subject: 'never' }) === undefined) {
      const names =
        subjectAltNames(identity.certificate).join(', ') || refusalText('serverCertificates.noHostName');
      throw new AdminRefusal('not-allowed', 'serverCertificates.wrongHost', { names, host });
    }
    const certificate = await keys.seal(identity, 'uploaded').catch(throwRefusal);
    await executeCommand({ type: 'Upload', server, certificate }, actor);
    return { restarts: false, gateways: [] };
  }
  async function orderForHost(request: AcmeRequest, host: string, actor: Actor): Promise<void> {
    const server = requireHostKey(request, host);
    if (request.names.some((name) => name !== host))
      throw new AdminRefusal('malformed', 'serverCertificates.singleHostOnly', { host });
    const terms = await buildAcmeTerms(deps, request, getShared(server).order, actor.requestId);
    await executeCommand({ type: 'Order', server, terms }, actor);
  }
  return {
    async list(): Promise<ServerList> {
      const hasShared =
        SERVERS.some((server) => getShared(server).certificate) ||
        models.sharedCertificates.hosts().length > 0;
      const gatewayReports = hasShared ? await loadReports() : [];
      return {
        hostname: settings.hostname,
        serviceName: settings.service.name ?? null,
        rows: SERVERS.filter((server) => settings[server]).map((server) =>
          toServerRow(deps, server, gatewayReports),
        ),
        hosts: toHostRows(deps, gatewayReports, hosts),
      };
    },
    async upload(request: UploadRequest, actor: Actor): Promise<InstallResult> {
      const { server, host, files, password, otherName } = request;
      if (host !== undefined) return uploadForHost(request, host, actor);
      requireServer(server);
      const bytes = files.map(({ base64 }) => Buffer.from(base64, 'base64'));
      const stored = getShared(server).certificate;
      // Without the stored key, files that include their own key can still be installed.
      const sharedKey = stored && request.shared !== false ? await keys.open(stored).catch(() => null) : null;
      const keysInUse = [readOwnKey(deps, server), sharedKey].filter((key) => key !== null);
      const chains = [...readOwnChain(deps, server), ...parseChain(stored?.chain ?? '')];
      const identity = readServerIdentity(bytes, password, keysInUse, nowMs(), chains);
      if (!otherName) checkNames(deps, server, identity.certificate);
      const names = subjectAltNames(identity.certificate);
      if (!(await shouldShare(deps, request, names))) {
        checkLogFormatFor(deps, 'ServerCertificateSet');
        saveAcmeOrder(layout, server, null);
        const installed = await installCertificate(deps, { server, source: 'uploaded' }, identity, actor);
        return request.shared === undefined && toServerRow(deps, server).mayShare
          ? { ...installed, mayShare: true }
          : installed;
      }
      const sharingServer = requireSharingServer(deps, server);
      const certificate = await keys.seal(identity, 'uploaded').catch(throwRefusal);
      // Query the gateways first, so that a failure does not hide that the certificate was recorded.
      const gateways = toGatewayStates(await loadReports(), sharingServer, {
        ...certificate,
        names,
      });
      await executeCommand({ type: 'Upload', server, certificate }, actor);
      return { restarts: false, gateways };
    },
    async useOwnAuthority({ server }: { server: ServerName }, actor: Actor): Promise<InstallResult> {
      requireServer(server);
      if (!supportsOwnCa(server)) throw new AdminRefusal('not-allowed', 'serverCertificates.ownCaUntrusted');
      checkLogFormatFor(deps, 'ServerCertificateSet');
      const installed = await installInternalCaCertificate(deps, server, actor);
      saveAcmeOrder(layout, server, null);
      return getShared(server).certificate ? { ...installed, yieldsToShared: true } : installed;
    },
    /**
     * Resolves once the order is saved; poll `list` for progress. The current certificate stays until the new one is issued.
     * `plannedSettings` are settings that are about to enable the server.
     */
    async order(request: AcmeRequest, actor: Actor, plannedSettings?: Settings): Promise<void> {
      const { server, host, directory, names } = request;
      if (host !== undefined) return orderForHost(request, host, actor);
      requireServer(server, plannedSettings);
      if (await shouldShare(deps, request, names)) {
        const previous = getShared(requireSharingServer(deps, server)).order ?? readAcmeOrder(layout, server);
        await executeCommand(
          { type: 'Order', server, terms: await buildAcmeTerms(deps, request, previous, actor.requestId) },
          actor,
        );
        return;
      }
      const terms = await buildAcmeTerms(deps, request, readAcmeOrder(layout, server), actor.requestId);
      checkLogFormatFor(deps, 'ServerCertificateOrdered');
      saveAcmeOrder(layout, server, {
        ...terms,
        dueAtMs: nowMs(),
        hasIssued: false,
        failures: 0,
        problem: '',
      });
      await recordAction(deps, { type: 'ServerCertificateOrdered', server, directory, names }, actor);
    },
    /** Stops renewing. The current certificate stays in use. */
    async stopOrdering({ server, shared, host }: ServerRequest, actor: Actor) {
      if (host !== undefined) {
        await executeCommand(
          { type: 'StopOrdering', server: requireHostKey({ server, shared }, host) },
          actor,
        );
        return;
      }
      const hasOwnOrder = readAcmeOrder(layout, server) !== null;
      if (shared === undefined && hasOwnOrder && getShared(server).order)
        throw new AdminRefusal('not-allowed', 'serverCertificates.sharedOrLocal');
      if (shared ?? !hasOwnOrder) {
        if (getShared(server).order) await executeCommand({ type: 'StopOrdering', server }, actor);
      } else if (hasOwnOrder) {
        saveAcmeOrder(layout, server, null);
        await recordAction(deps, { type: 'ServerCertificateOrderEnded', server }, actor);
      }
    },
    /** Removes the shared certificate from all gateways, or this gateway's override of it. Either ends its ACME order. */
    async remove(
      { server, shared, host }: ServerRequest & { shared: boolean },
      actor: Actor,
    ): Promise<InstallResult> {
      if (host !== undefined) {
        const key = requireHostKey({ server, shared }, host);
        if (!getShared(key).certificate && !getShared(key).order)
          throw new AdminRefusal('unknown', 'serverCertificates.noneForHost', { host });
        await executeCommand({ type: 'Remove', server: key }, actor);
        return { restarts: false };
      }
      const { certificate, order } = getShared(requireSharingServer(deps, server));
      if (!certificate && !(shared && order))
        throw new AdminRefusal(
          'unknown',
          shared ? 'serverCertificates.noShared' : 'serverCertificates.noSharedFallback',
          { server },
        );
      if (shared) {
        await executeCommand({ type: 'Remove', server }, actor);
        return { restarts: false };
      }
      if (!settings[server]?.tlsCertificate)
        throw new AdminRefusal('unknown', 'serverCertificates.noFile', { server });
      const installed = await removeOwnCertificate(deps, server, actor);
      saveAcmeOrder(layout, server, null);
      return installed;
    },
  };
}
