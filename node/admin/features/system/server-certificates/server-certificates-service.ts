/** The certificates of the TLS servers, this gateway's own and the shared ones: their sources and their replacement. */

import { createPrivateKey, generateKeyPairSync, type KeyObject, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import {
  type AcmeTerms,
  HOST_SERVERS,
  hostKey,
  SHARED_CERTIFICATES_STREAM,
  sharedCertificatesDecider,
} from '#domain/admin/system/shared-certificates.ts';
import { formatOf, LOG_FORMAT_STREAM, logFormatDecider } from '#domain/kernel/log-format.ts';
import { recordAction } from '#node/admin/features/system/host/action-record.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { willRecord } from '#node/admin/server/api/downgrade-guard.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import { sealPassword } from '#node/admin/server/api/server-passwords.ts';
import {
  perform,
  type ServiceDeps,
  throwRefusal,
  type Undated,
} from '#node/admin/server/api/service-deps.ts';
import { certificatesInFile } from '#node/formats/crypto/key-file.ts';
import { certificatePath, certificatesIn } from '#node/pki/tls/certificate-folder.ts';
import { hasOwnCertificate, type SharingServer, usesTls } from '#node/pki/tls/shared-certificate-file.ts';
import { readPemFile } from '#node/platform/config/read-text-file.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import { covers, describeCertificate, describeFile, namesOf } from './describe-certificate.ts';
import {
  installCertificate,
  installOwnAuthority,
  removeOwnCertificate,
  usesManagedFile,
} from './install-certificate.ts';
import type { HostInstaller } from './install-hosts.ts';
import { readAcmeOrder, saveAcmeOrder } from './order-by-acme.ts';
import { activeOrder } from './renew-by-acme.ts';
import { isDue, isRunning, problemOf } from './renew-shared.ts';
import {
  type AcmeRequest,
  type AcmeRow,
  type HostRow,
  type Installed,
  SERVERS,
  type ServerList,
  type ServerName,
  type ServerRequest,
  type ServerRow,
  type SharedRow,
  type UploadRequest,
} from './server-certificates-types.ts';
import { isKeyExposed, type SharedKeys } from './shared-keys.ts';
import { type GatewayReports, statesOf } from './shared-status.ts';
import { identityIn } from './uploaded-files.ts';

/** The portal and webmail are not listed, because external users' browsers do not trust our CA. */
const OWN_CA_FOLDERS = { web: 'webTls', publish: 'publishTls', receive: 'receiveTls' } as const;
const supportsOwnCa = (server: ServerName): server is keyof typeof OWN_CA_FOLDERS => server in OWN_CA_FOLDERS;

const isInCluster = ({ models }: ServiceDeps): boolean => models.gateways.members.length > 0;

const canShare = ({ settings }: ServiceDeps, server: ServerName): boolean =>
  server !== 'webmail' || settings.webmail?.builtIn === true;

const termsShown = ({
  directory,
  names,
  contact,
  challengePort,
  dueAtMs,
}: AcmeTerms & Pick<AcmeRow, 'dueAtMs'>) => ({ directory, names, contact, challengePort, dueAtMs });

function sharedRowOf(
  { models, nowMs }: ServiceDeps,
  server: string,
  reports: GatewayReports,
): SharedRow | null {
  const { certificate, order } = models.sharedCertificates.of(server);
  if (!certificate && !order) return null;
  const shown = certificate && describeCertificate(certificate.chain);
  const storedSource = order && certificate?.source === 'acme' ? 'acme' : 'uploaded';
  return {
    source: certificate ? storedSource : 'none',
    certificate: shown,
    acme: order && {
      ...termsShown(order),
      isUnderWay: isRunning(order, nowMs()) || isDue(models, server, nowMs()),
      problem: problemOf(order, nowMs()),
    },
    isKeyExposed: isKeyExposed(models, certificate),
    gateways: shown ? statesOf(reports, server, shown) : [],
  };
}

function rowOf(deps: ServiceDeps, server: ServerName, reports: GatewayReports = []): ServerRow {
  const { settings, layout } = deps;
  const file = settings[server]?.tlsCertificate;
  const ownCaPath =
    supportsOwnCa(server) && settings[server]?.tls === 'own-ca'
      ? certificatePath(layout[OWN_CA_FOLDERS[server]])
      : undefined;
  const order = activeOrder(deps, server);
  const managedSource = order?.hasIssued ? 'acme' : 'uploaded';
  const fileSource = usesManagedFile(settings, layout, server) ? managedSource : 'files';
  return {
    server,
    source: file ? fileSource : ownCaPath ? 'own-ca' : 'none',
    certificate: describeFile(file ?? ownCaPath),
    mayUseOwnAuthority: supportsOwnCa(server),
    acme: order && {
      ...termsShown(order),
      isUnderWay: order.dueAtMs <= deps.nowMs(),
      problem: order.problem,
    },
    mayShare: canShare(deps, server) && isInCluster(deps),
    shared: canShare(deps, server) ? sharedRowOf(deps, server, reports) : null,
  };
}

function hostRowsOf(deps: ServiceDeps, reports: GatewayReports, installer: HostInstaller): HostRow[] {
  const { pdf, sharedCertificates } = deps.models;
  return HOST_SERVERS.flatMap((server) => {
    const used = [...pdf.templates()].flatMap(([domain, template]) => {
      const url = template[`${server}Url`];
      return url ? [{ domain, host: new URL(url).hostname }] : [];
    });
    const stored = sharedCertificates.hosts().filter((row) => row.server === server);
    return [...new Set([...used, ...stored].map(({ host }) => host))].sort().map((host) => {
      const domains = used.filter((row) => row.host === host).map(({ domain }) => domain);
      const shared = sharedRowOf(deps, hostKey(server, host), reports);
      const isRemote = server === 'webmail' && shared?.certificate;
      return {
        server,
        host,
        domains,
        shared: isRemote ? { ...shared, gateways: installer.onWebmailServers() } : shared,
      };
    });
  });
}

function keyOfHost({ server, shared }: ServerRequest, host: string): string {
  if (server !== 'portal' && server !== 'webmail')
    throw new AdminRefusal('not-allowed', 'serverCertificates.noHostCertificates');
  if (shared === false) throw new AdminRefusal('not-allowed', 'serverCertificates.alwaysShared');
  return hostKey(server, host);
}

function sharing(deps: ServiceDeps, server: ServerName): SharingServer {
  if (canShare(deps, server)) return server;
  throw new AdminRefusal('not-allowed', 'serverCertificates.externalWebmail');
}

/**
 * Without an explicit choice, a request replaces what the server uses now. In a cluster, a first certificate is
 * shared if it is for the service name. One for other names than this gateway's is shared too, unless that would end the
 * option to downgrade.
 */
async function isForAll(
  deps: ServiceDeps,
  { server, shared }: ServerRequest,
  names: readonly string[],
): Promise<boolean> {
  const { settings, ledger } = deps;
  if (shared !== undefined) return shared;
  if (!canShare(deps, server) || settings[server]?.tlsCertificate || activeOrder(deps, server)) return false;
  const current = sharedRowOf(deps, server, []);
  const sharedNames = [
    settings.service.name,
    ...(current?.certificate?.names ?? []),
    ...(current?.acme?.names ?? []),
  ];
  if (names.every((name) => name === settings.hostname && !sharedNames.includes(name))) return false;
  if (current) return true;
  if (!isInCluster(deps)) return false;
  if (names.some((name) => covers(name, settings.service.name ?? ''))) return true;
  const format = await loadState(ledger, logFormatDecider, LOG_FORMAT_STREAM).catch(throwRefusal);
  return format >= (formatOf({ kind: 'SharedCertificateUploaded', schema: 1 }) ?? Infinity);
}

/** With HSTS, a browser that knows this server allows no exception for a name mismatch (RFC 6797 §12.1). */
function checkNames(deps: ServiceDeps, server: ServerName, certificate: X509Certificate): void {
  const { hostname, service } = deps.settings;
  const { certificate: own, shared } = rowOf(deps, server);
  const isOwnName = server === 'web' || server === 'receive';
  const before = [
    ...(own?.names ?? []),
    ...(shared?.certificate?.names ?? []),
    ...(isOwnName ? [hostname] : []),
  ];
  const known = [...new Set([...before, ...(service.name && before.length > 0 ? [service.name] : [])])];
  const names = namesOf(certificate);
  const matches = (name: string): boolean =>
    names.includes(name) ||
    (isIP(name) ? certificate.checkIP(name) : certificate.checkHost(name, { subject: 'never' })) !==
      undefined;
  if (known.length === 0 || known.some(matches)) return;
  throw new AdminRefusal('not-allowed', 'serverCertificates.nameMismatch', {
    names: names.join(', ') || refusalText('serverCertificates.noHostName'),
    expected: known,
  });
}

async function termsOf(
  { keys }: ServiceDeps,
  request: AcmeRequest,
  before: AcmeTerms | null,
  id: string,
): Promise<AcmeTerms> {
  const { trusted, account, directory, names, contact, challengePort, challengeAddress } = request;
  const sealSecret = (secret: string): Promise<string> => sealPassword(keys, secret).catch(throwRefusal);
  const trustedCas = trusted && certificatesInFile(Buffer.from(trusted.base64, 'base64'));
  if (trustedCas?.length === 0) throw new AdminRefusal('malformed', 'serverCertificates.emptyCaFile');
  // Keep the account and its settings if the CA is unchanged.
  const previousOrder = before?.directory === directory ? before : null;
  const newKey = (): object =>
    generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ format: 'jwk' });
  const trust = trustedCas?.map(({ der }) => new X509Certificate(der).toString()).join('');
  return {
    ...{ id, directory, names, contact, challengePort, challengeAddress },
    trust: trust ?? previousOrder?.trust ?? null,
    key: previousOrder?.key ?? (await sealSecret(JSON.stringify(newKey()))),
    user: account
      ? { name: account.id, password: await sealSecret(account.key) }
      : (previousOrder?.user ?? null),
  };
}

/** Null if there is none or it cannot be read. */
function ownKey({ settings }: ServiceDeps, server: ServerName): KeyObject | null {
  try {
    return createPrivateKey(readPemFile(settings[server]?.tlsKey ?? ''));
  } catch {
    return null;
  }
}

const chainIn = (pem: string): X509Certificate[] =>
  certificatesIn(Buffer.from(pem)).map((der) => new X509Certificate(der));

/** Empty if there is none or it cannot be read. */
function ownChain({ settings }: ServiceDeps, server: ServerName): X509Certificate[] {
  try {
    return chainIn(readPemFile(settings[server]?.tlsCertificate ?? ''));
  } catch {
    return [];
  }
}

export function serverCertificatesService(
  deps: ServiceDeps,
  keys: SharedKeys,
  reports: () => Promise<GatewayReports>,
  hosts: HostInstaller,
) {
  const { settings, layout, models, nowMs } = deps;
  const record = (command: Undated<Parameters<typeof sharedCertificatesDecider.decide>[0]>, by: Actor) =>
    perform(deps, sharedCertificatesDecider, SHARED_CERTIFICATES_STREAM, command, by);
  const sharedOf = (server: string) => models.sharedCertificates.of(server);
  function requireServer(server: ServerName, among: Settings = settings): void {
    if (!among[server]) throw new AdminRefusal('unknown', 'serverCertificates.noServer', { server });
  }
  async function uploadForHost(request: UploadRequest, host: string, by: Actor): Promise<Installed> {
    const server = keyOfHost(request, host);
    const stored = sharedOf(server).certificate;
    const storedKey = stored && (await keys.open(stored).catch(() => null));
    const bytes = request.files.map(({ base64 }) => Buffer.from(base64, 'base64'));
    const chain = chainIn(stored?.chain ?? '');
    const identity = identityIn(bytes, request.password, storedKey ? [storedKey] : [], nowMs(), chain);
    if (identity.certificate.checkHost(host, { subject: 'never' }) === undefined) {
      const names = namesOf(identity.certificate).join(', ') || refusalText('serverCertificates.noHostName');
      throw new AdminRefusal('not-allowed', 'serverCertificates.wrongHost', { names, host });
    }
    const certificate = await keys.seal(identity, 'uploaded').catch(throwRefusal);
    await record({ type: 'Upload', server, certificate }, by);
    return { restarts: false, gateways: [] };
  }
  async function orderForHost(request: AcmeRequest, host: string, by: Actor): Promise<void> {
    const server = keyOfHost(request, host);
    if (request.names.some((name) => name !== host))
      throw new AdminRefusal('malformed', 'serverCertificates.singleHostOnly', { host });
    const terms = await termsOf(deps, request, sharedOf(server).order, by.requestId);
    await record({ type: 'Order', server, terms }, by);
  }
  return {
    async list(): Promise<ServerList> {
      const hasShared =
        SERVERS.some((server) => sharedOf(server).certificate) ||
        models.sharedCertificates.hosts().length > 0;
      const all = hasShared ? await reports() : [];
      return {
        hostname: settings.hostname,
        serviceName: settings.service.name ?? null,
        rows: SERVERS.filter((server) => settings[server]).map((server) => rowOf(deps, server, all)),
        hosts: hostRowsOf(deps, all, hosts),
      };
    },
    async upload(request: UploadRequest, by: Actor): Promise<Installed> {
      const { server, host, files, password, otherName } = request;
      if (host !== undefined) return uploadForHost(request, host, by);
      requireServer(server);
      const bytes = files.map(({ base64 }) => Buffer.from(base64, 'base64'));
      const stored = sharedOf(server).certificate;
      // Without the stored key, files that bring their own can still be installed.
      const sharedKey = stored && request.shared !== false ? await keys.open(stored).catch(() => null) : null;
      const inUse = [ownKey(deps, server), sharedKey].filter((key) => key !== null);
      const chains = [...ownChain(deps, server), ...chainIn(stored?.chain ?? '')];
      const identity = identityIn(bytes, password, inUse, nowMs(), chains);
      if (!otherName) checkNames(deps, server, identity.certificate);
      const names = namesOf(identity.certificate);
      if (!(await isForAll(deps, request, names))) {
        willRecord(deps, 'ServerCertificateSet');
        saveAcmeOrder(layout, server, null);
        const installed = await installCertificate(deps, { server, source: 'uploaded' }, identity, by);
        return request.shared === undefined && rowOf(deps, server).mayShare
          ? { ...installed, mayShare: true }
          : installed;
      }
      const restarts = sharing(deps, server) === 'web' && !usesTls(settings, layout, 'web');
      const certificate = await keys.seal(identity, 'uploaded').catch(throwRefusal);
      // Asked first, because this process may be restarted once the certificate is recorded.
      const gateways = statesOf(await reports(), sharing(deps, server), { ...certificate, names });
      await record({ type: 'Upload', server, certificate }, by);
      return { restarts, gateways };
    },
    async useOwnAuthority({ server }: { server: ServerName }, by: Actor): Promise<Installed> {
      requireServer(server);
      if (!supportsOwnCa(server)) throw new AdminRefusal('not-allowed', 'serverCertificates.ownCaUntrusted');
      willRecord(deps, 'ServerCertificateSet');
      const installed = await installOwnAuthority(deps, server, by);
      saveAcmeOrder(layout, server, null);
      return sharedOf(server).certificate ? { ...installed, yieldsToShared: true } : installed;
    },
    /**
     * Resolves once the order is saved; poll `list` for progress. The current certificate stays until the new one is issued.
     * `planned` are settings that are about to enable the server.
     */
    async order(request: AcmeRequest, by: Actor, planned?: Settings): Promise<void> {
      const { server, host, directory, names } = request;
      if (host !== undefined) return orderForHost(request, host, by);
      requireServer(server, planned);
      if (await isForAll(deps, request, names)) {
        const before = sharedOf(sharing(deps, server)).order ?? readAcmeOrder(layout, server);
        await record(
          { type: 'Order', server, terms: await termsOf(deps, request, before, by.requestId) },
          by,
        );
        return;
      }
      const terms = await termsOf(deps, request, readAcmeOrder(layout, server), by.requestId);
      willRecord(deps, 'ServerCertificateOrdered');
      saveAcmeOrder(layout, server, {
        ...terms,
        dueAtMs: nowMs(),
        hasIssued: false,
        failures: 0,
        problem: '',
      });
      await recordAction(deps, { type: 'ServerCertificateOrdered', server, directory, names }, by);
    },
    /** Stops renewing. The current certificate stays in use. */
    async stopOrdering({ server, shared, host }: ServerRequest, by: Actor) {
      if (host !== undefined) {
        await record({ type: 'StopOrdering', server: keyOfHost({ server, shared }, host) }, by);
        return;
      }
      const hasOwn = readAcmeOrder(layout, server) !== null;
      if (shared === undefined && hasOwn && sharedOf(server).order)
        throw new AdminRefusal('not-allowed', 'serverCertificates.sharedOrLocal');
      if (shared ?? !hasOwn) {
        if (sharedOf(server).order) await record({ type: 'StopOrdering', server }, by);
      } else if (hasOwn) {
        saveAcmeOrder(layout, server, null);
        await recordAction(deps, { type: 'ServerCertificateOrderEnded', server }, by);
      }
    },
    /** Removes the shared certificate from all gateways, or this gateway's override of it. Either ends its ACME order. */
    async remove(
      { server, shared, host }: ServerRequest & { shared: boolean },
      by: Actor,
    ): Promise<Installed> {
      if (host !== undefined) {
        const key = keyOfHost({ server, shared }, host);
        if (!sharedOf(key).certificate && !sharedOf(key).order)
          throw new AdminRefusal('unknown', 'serverCertificates.noneForHost', { host });
        await record({ type: 'Remove', server: key }, by);
        return { restarts: false };
      }
      const { certificate, order } = sharedOf(sharing(deps, server));
      if (!certificate && !(shared && order))
        throw new AdminRefusal(
          'unknown',
          shared ? 'serverCertificates.noShared' : 'serverCertificates.noSharedFallback',
          { server },
        );
      if (shared) {
        await record({ type: 'Remove', server }, by);
        return { restarts: server === 'web' && certificate !== null && !hasOwnCertificate(settings, server) };
      }
      if (!settings[server]?.tlsCertificate)
        throw new AdminRefusal('unknown', 'serverCertificates.noFile', { server });
      const installed = await removeOwnCertificate(deps, server, by);
      saveAcmeOrder(layout, server, null);
      return installed;
    },
  };
}
