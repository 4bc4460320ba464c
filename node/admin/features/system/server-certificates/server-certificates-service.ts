/** The certificates of this host's TLS servers: their sources and their replacement. */
import { createPrivateKey, generateKeyPairSync, type KeyObject, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { type RecordDeps, recordAction } from '#node/admin/features/system/host/action-record.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { sealPassword } from '#node/admin/server/api/server-passwords.ts';
import { throwRefusal } from '#node/admin/server/api/service-deps.ts';
import { certificatesInFile } from '#node/formats/crypto/key-file.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { certificatePath, certificatesIn } from '#node/pki/tls/certificate-folder.ts';
import { readPemFile } from '#node/platform/config/read-text-file.ts';
import {
  fingerprintOf,
  installCertificate,
  installOwnAuthority,
  usesManagedFile,
} from './install-certificate.ts';
import { type AcmeOrder, readAcmeOrder, saveAcmeOrder } from './order-by-acme.ts';
import { activeOrder } from './renew-by-acme.ts';
import {
  type AcmeRequest,
  type Installed,
  SERVERS,
  type ServerName,
  type ServerRow,
  type ShownCertificate,
  type UploadRequest,
} from './server-certificates-types.ts';
import { identityIn } from './uploaded-files.ts';

interface ServerDeps extends RecordDeps {
  readonly keys: Pick<KeysPort, 'sealToken'>;
  readonly nowMs: () => number;
}

/** The portal and webmail are not listed, because external users' browsers do not trust our CA. */
const OWN_CA_FOLDERS = { web: 'webTls', publish: 'publishTls', receive: 'receiveTls' } as const;
const supportsOwnCa = (server: ServerName): server is keyof typeof OWN_CA_FOLDERS => server in OWN_CA_FOLDERS;

const namesOf = ({ subjectAltName = '' }: X509Certificate): string[] =>
  [...subjectAltName.matchAll(/(?:^|, )(?:DNS|IP Address):([^,"]+)/g)].map(([, name = '']) => name);

/** If the file cannot be read, its server has already reported that. */
function orNull<T>(read: () => T): T | null {
  try {
    return read();
  } catch {
    return null;
  }
}

function describeCertificate(path: string): ShownCertificate {
  const pem = Buffer.from(readPemFile(path));
  const certificate = new X509Certificate(pem);
  return {
    names: namesOf(certificate),
    issuer: certificate.issuer.replaceAll('\n', ', '),
    notAfterMs: certificate.validToDate.getTime(),
    sha256: fingerprintOf(certificate),
    intermediates: Math.max(0, certificatesIn(pem).length - 1),
  };
}

function rowOf(deps: ServerDeps, server: ServerName): ServerRow {
  const { settings, layout } = deps;
  const file = settings[server]?.tlsCertificate;
  const ownCaPath =
    supportsOwnCa(server) && settings[server]?.tls === 'own-ca'
      ? certificatePath(layout[OWN_CA_FOLDERS[server]])
      : undefined;
  const order = activeOrder(deps, server);
  const managedSource = order?.hasIssued ? 'acme' : 'uploaded';
  const fileSource = usesManagedFile(settings, layout, server) ? managedSource : 'files';
  const path = file ?? ownCaPath;
  return {
    server,
    source: file ? fileSource : ownCaPath ? 'own-ca' : 'none',
    certificate: path ? orNull(() => describeCertificate(path)) : null,
    mayUseOwnAuthority: supportsOwnCa(server),
    acme: order && {
      directory: order.directory,
      names: order.names,
      contact: order.contact,
      challengePort: order.challengePort,
      dueAtMs: order.dueAtMs,
      isUnderWay: order.dueAtMs <= deps.nowMs(),
      problem: order.problem,
    },
  };
}

/** With HSTS, a browser that knows this server allows no exception for a name mismatch (RFC 6797 §12.1). */
function checkNames(deps: ServerDeps, server: ServerName, certificate: X509Certificate): void {
  const before = rowOf(deps, server).certificate?.names ?? [];
  const isOwnName = server === 'web' || server === 'receive';
  const known = [...new Set([...before, ...(isOwnName ? [deps.settings.hostname] : [])])];
  const names = namesOf(certificate);
  const matches = (name: string): boolean =>
    names.includes(name) ||
    (isIP(name) ? certificate.checkIP(name) : certificate.checkHost(name, { subject: 'never' })) !==
      undefined;
  if (known.length === 0 || known.some(matches)) return;
  throw new AdminRefusal(
    'not-allowed',
    `The certificate is for ${names.join(', ') || 'no host name'}, not for ${known.join(', ')}. To use it with a different server name, confirm with --allow-name-mismatch.`,
  );
}

async function orderOf(
  { keys, layout, nowMs }: ServerDeps,
  request: AcmeRequest,
  id: string,
): Promise<AcmeOrder> {
  const { server, trusted, account, ...options } = request;
  const sealSecret = (secret: string): Promise<string> => sealPassword(keys, secret).catch(throwRefusal);
  const trustedCas = trusted && certificatesInFile(Buffer.from(trusted.base64, 'base64'));
  if (trustedCas?.length === 0)
    throw new AdminRefusal('malformed', 'The trusted CA file contains no certificate.');
  // Keep the account and its settings if the CA is unchanged.
  const before = readAcmeOrder(layout, server);
  const previousOrder = before?.directory === options.directory ? before : null;
  const newKey = (): object =>
    generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ format: 'jwk' });
  const trust = trustedCas?.map(({ der }) => new X509Certificate(der).toString()).join('');
  return {
    ...options,
    id,
    trust: trust ?? previousOrder?.trust ?? null,
    key: previousOrder?.key ?? (await sealSecret(JSON.stringify(newKey()))),
    user: account
      ? { name: account.id, password: await sealSecret(account.key) }
      : (previousOrder?.user ?? null),
    dueAtMs: nowMs(),
    hasIssued: false,
    failures: 0,
    problem: '',
  };
}

export function serverCertificatesService(deps: ServerDeps) {
  const { settings, layout, nowMs } = deps;
  function requireServer(server: ServerName): void {
    if (!settings[server])
      throw new AdminRefusal('unknown', `This gateway has no ${server}: add it to its settings first.`);
  }
  function keyInUse(server: ServerName): KeyObject | null {
    const path = settings[server]?.tlsKey;
    return path ? orNull(() => createPrivateKey(readPemFile(path))) : null;
  }
  return {
    list: async (): Promise<{ readonly hostname: string; readonly rows: readonly ServerRow[] }> => ({
      hostname: settings.hostname,
      rows: SERVERS.filter((server) => settings[server]).map((server) => rowOf(deps, server)),
    }),
    async upload({ server, files, password, otherName }: UploadRequest, by: Actor): Promise<Installed> {
      requireServer(server);
      const bytes = files.map(({ base64 }) => Buffer.from(base64, 'base64'));
      const identity = identityIn(bytes, password, keyInUse(server), nowMs());
      if (!otherName) checkNames(deps, server, identity.certificate);
      saveAcmeOrder(layout, server, null);
      return installCertificate(deps, { server, source: 'uploaded' }, identity, by);
    },
    async useOwnAuthority({ server }: { server: ServerName }, by: Actor): Promise<Installed> {
      requireServer(server);
      if (!supportsOwnCa(server))
        throw new AdminRefusal(
          'not-allowed',
          "External users' browsers do not trust your own CA. Upload a certificate or use ACME.",
        );
      const installed = await installOwnAuthority(deps, server, by);
      saveAcmeOrder(layout, server, null);
      return installed;
    },
    /** Resolves once the order is saved; poll `list` for progress. The current certificate stays until the new one is issued. */
    async order(request: AcmeRequest, by: Actor) {
      const { server, directory, names } = request;
      requireServer(server);
      saveAcmeOrder(layout, server, await orderOf(deps, request, by.requestId));
      await recordAction(deps, { type: 'ServerCertificateOrdered', server, directory, names }, by);
    },
    /** Stops renewing. The current certificate stays in use. */
    async stopOrdering({ server }: { server: ServerName }, by: Actor) {
      if (readAcmeOrder(layout, server) === null) return;
      saveAcmeOrder(layout, server, null);
      await recordAction(deps, { type: 'ServerCertificateOrderEnded', server }, by);
    },
  };
}
