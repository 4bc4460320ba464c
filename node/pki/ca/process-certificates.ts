/**
 * Issues, records and renews the certificates that our own processes request (node/pki/tls/certificate-folder.ts).
 *
 * The request never determines a certificate's contents. A compromised process could only keep requesting, so each
 * folder gets at most ISSUED_PER_DAY_MAX certificates a day.
 */

import { createPublicKey, X509Certificate as NodeCertificate } from 'node:crypto';
import { rmSync } from 'node:fs';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { issueResponderCertificate } from '#node/formats/crypto/x509/issue-responder-certificate.ts';
import { isHostName, issueServerCertificate } from '#node/formats/crypto/x509/issue-server-certificate.ts';
import { certificatePath, parsePemCertificates, publicKeyPath } from '#node/pki/tls/certificate-folder.ts';
import { EXAMPLE_HOSTNAME } from '#node/platform/config/setting-defaults.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { WORLD_READABLE_MODE } from '#node/platform/files/modes.ts';
import { readIfExists } from '#node/platform/files/read-if-exists.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { CaPorts } from './ca-ports.ts';
import { createCaSigner, findIssuingCa, issuerUrls, readCa } from './own-ca.ts';
import { hasRevokedIssuer } from './own-issuer.ts';

const ISSUED_PER_DAY_MAX = 5;
const POLL_MS = 1_000; // A new gateway offers STARTTLS within a second of its CA being created.

interface RequestedCertificate {
  readonly folder: string;
  readonly renewBeforeMs: number;
  /** Whether the existing certificates for the requested key still have the right contents. */
  matches(certificates: readonly X509Certificate[]): boolean;
  /** Issues for this key (SubjectPublicKeyInfo, DER). Returns null if there is no CA yet. */
  issue(publicKey: Uint8Array): Promise<IssuedCertificates | null>;
}

interface IssuedCertificates {
  readonly certificates: readonly { readonly certificate: X509Certificate; readonly authorityId: string }[];
  /** Issuer certificates to append to the file. */
  readonly chain: readonly X509Certificate[];
}

interface CertificateIssuerPorts {
  readonly ports: CaPorts;
  readonly models: ReadModels;
  /** `node/<id>` in the log. */
  readonly node: string;
  readonly log: Log;
  readonly nowMs: () => number;
  /** Whether the event log accepts changes. Assumed if absent. */
  readonly isWritable?: () => Promise<boolean>;
}

/** Returns a function that stops the issuer. */
function startCertificateIssuer(
  ports: CertificateIssuerPorts,
  requested: readonly RequestedCertificate[],
): () => void {
  const { log, nowMs } = ports;
  const issueTimesByFolder = new Map<string, number[]>();

  async function poll(): Promise<void> {
    for (const spec of requested) {
      const { folder } = spec;
      const publicKeyPem = readIfExists(publicKeyPath(folder));
      if (!publicKeyPem) continue;
      const state = checkCertificateState(ports, spec, publicKeyPem);
      if (state === 'valid') continue;
      // A key that is replaced now would get no certificate, and its server could not restart.
      if ((await ports.isWritable?.()) === false) return;
      if (state === 'expiring') {
        rmSync(publicKeyPath(folder), { force: true }); // The process then generates a new key and requests a certificate for it.
        continue;
      }
      const recentIssues = (issueTimesByFolder.get(folder) ?? []).filter((at) => at > nowMs() - DAY_MS);
      if (recentIssues.length >= ISSUED_PER_DAY_MAX) continue;
      if (await issueCertificate(ports, spec, publicKeyPem))
        issueTimesByFolder.set(folder, [...recentIssues, nowMs()]);
    }
  }

  return startJobs(log, [{ name: 'process-certificates', intervalMs: POLL_MS, run: poll, detached: true }])
    .stop;
}

/** `none` means that this key has no certificate with the right contents. */
function checkCertificateState(
  { models, nowMs }: CertificateIssuerPorts,
  { folder, matches, renewBeforeMs }: RequestedCertificate,
  publicKeyPem: Buffer,
): 'valid' | 'expiring' | 'none' {
  const pem = readIfExists(certificatePath(folder));
  const spki = pemToSpki(publicKeyPem);
  const matching = (pem ? parsePemCertificates(pem) : [])
    .map((der) => readCertificate(der))
    .filter((certificate) => spki.equals(certificate.spki));
  if (matching.length === 0 || !matches(matching)) return 'none';
  const isExpiring = ({ sha256, notAfterMs }: X509Certificate): boolean =>
    notAfterMs < nowMs() + renewBeforeMs || models.certificates.get(sha256)?.status === 'revoked';
  return matching.some(isExpiring) ? 'expiring' : 'valid';
}

const pemToSpki = (pem: Buffer): Buffer => createPublicKey(pem).export({ type: 'spki', format: 'der' });

async function issueCertificate(
  issuerPorts: CertificateIssuerPorts,
  { folder, issue }: RequestedCertificate,
  publicKeyPem: Buffer,
): Promise<boolean> {
  const { ports, node, nowMs } = issuerPorts;
  const issued = await issue(pemToSpki(publicKeyPem));
  if (!issued) return false; // The first start has not finished.
  // Record first, so that no certificate is in use without being in the log.
  for (const { certificate, authorityId } of issued.certificates) {
    const { sha256 } = certificate;
    const facts = toCertificateDetails(certificate, null);
    const atMs = nowMs();
    const command = { type: 'RecordIssuedCertificate', authorityId, ...facts, at: atMs } as const;
    const reason = 'gateway server certificate';
    const meta = { requestId: sha256, actor: `node/${node}`, reason, atMs };
    await execute(ports.ledger, certificateDecider, certificateStream(sha256), command, meta);
  }
  const bundle = [...issued.certificates.map(({ certificate }) => certificate), ...issued.chain];
  const pem = bundle.map(({ der }) => new NodeCertificate(der).toString()).join('');
  const replaced = readIfExists(certificatePath(folder));
  replaceFile(certificatePath(folder), pem, WORLD_READABLE_MODE);
  const [sampleCertificate] =
    replaced && isForExampleHost(replaced) && !isForExampleHost(pem) ? parsePemCertificates(replaced) : [];
  if (sampleCertificate) await eraseSampleCertificate(issuerPorts, sampleCertificate);
  return true;
}

/** It may have been issued moments before the setup changed the host name, too late to be removed with the sample data. */
async function eraseSampleCertificate(
  { ports, node, nowMs }: CertificateIssuerPorts,
  der: Uint8Array,
): Promise<void> {
  const { sha256 } = readCertificate(der);
  const meta = {
    requestId: `erase|${sha256}`,
    actor: `node/${node}`,
    reason: 'the host name was set',
    atMs: nowMs(),
  };
  const command = { type: 'EraseCertificate', at: meta.atMs } as const;
  await execute(ports.ledger, certificateDecider, certificateStream(sha256), command, meta);
}

const isForExampleHost = (pem: Buffer | string): boolean =>
  parsePemCertificates(Buffer.from(pem))
    .slice(0, 1)
    .some((der) => new NodeCertificate(der).checkHost(EXAMPLE_HOSTNAME) !== undefined);

// Certificates for our own TLS servers. They always carry this gateway's names, whatever a server requests.

const SERVER_VALIDITY_DAYS = 90; // Renewal is automatic, and a short lifetime limits the use of a stolen key.
const SERVER_RENEW_BEFORE_MS = 30 * DAY_MS; // Covers the longest time that a gateway could be down unnoticed.

export interface ServerCertificatesOptions extends CertificateIssuerPorts {
  readonly hostname: string;
  /** The service name, if there is one. */
  readonly aliases?: readonly string[];
  readonly folders: readonly string[];
}

/** Returns a function that stops the renewal. */
export function startServerCertificates(options: ServerCertificatesOptions): () => void {
  const { ports, models, hostname, aliases = [], folders, log, nowMs } = options;
  if (!isHostName(hostname)) {
    log.warn({ hostname }, 'no STARTTLS certificate issued: invalid host name');
    return () => {};
  }
  const requested = folders.map((folder) => ({
    folder,
    renewBeforeMs: SERVER_RENEW_BEFORE_MS,
    matches: ([certificate]: readonly X509Certificate[]) =>
      certificate !== undefined &&
      !isFromFormerRevokedCa(models, certificate) &&
      [hostname, ...aliases].every(
        (name) => new NodeCertificate(certificate.der).checkHost(name) !== undefined,
      ),
    async issue(publicKey: Uint8Array) {
      const ca = await findIssuingCa(ports, 'servers');
      if (!ca) return null;
      const { certificate: issuer, facts } = ca;
      const request = { issuer, hostname, publicKey, validityDays: SERVER_VALIDITY_DAYS, atMs: nowMs() };
      const certificate = await issueServerCertificate(
        { ...request, aliases, ...issuerUrls(ca) },
        createCaSigner(ports, ca),
      );
      return {
        certificates: [{ certificate, authorityId: facts.authorityId }],
        chain: issuer.isSelfIssued ? [] : [issuer],
      };
    },
  }));
  return startCertificateIssuer(options, requested);
}

/** While a revoked CA still issues, a new certificate would be no better. */
function isFromFormerRevokedCa(models: ReadModels, { sha256 }: X509Certificate): boolean {
  const record = models.certificates.get(sha256);
  return (
    record !== null && record.authorityId !== models.cas.issuing.servers && hasRevokedIssuer(models, record)
  );
}

// This gateway's OCSP responder certificates: one from each of our CAs, all for the same key, because a responder must
// be certified directly by the certificate's issuer (RFC 6960 §4.2.2.2).

const RESPONDER_VALIDITY_DAYS = 30;
const RESPONDER_RENEW_BEFORE_MS = 15 * DAY_MS; // Covers the longest time that the log could stay read-only unnoticed.

/** Returns a function that stops the renewal. */
export function startResponderCertificates(
  options: CertificateIssuerPorts & { readonly folder: string },
): () => void {
  const { ports, models, node, folder, nowMs } = options;
  /** Excludes an offline root, and a CA whose token is lost. */
  const activeCas = () =>
    [...models.cas.listActive()].filter(
      ({ facts, isKeyOffline }) =>
        facts.notAfter > nowMs() && !isKeyOffline && !isKeyLost(models, facts.keyId),
    );
  const responder: RequestedCertificate = {
    folder,
    renewBeforeMs: RESPONDER_RENEW_BEFORE_MS,
    matches: (certificates) =>
      activeCas().every(({ facts }) => {
        const { subject } = readCertificateCached(fromBase64Url(facts.der));
        return certificates.some(({ issuer }) => issuer.key === subject.key);
      }),
    async issue(publicKey) {
      const certificates = [];
      for (const { facts } of activeCas()) {
        const ca = await readCa(ports, facts.authorityId);
        if (!ca) continue;
        const commonName = `OCSP responder of ${node}`;
        const validity = { validityDays: RESPONDER_VALIDITY_DAYS, atMs: nowMs() };
        const request = { issuer: ca.certificate, commonName, publicKey, ...validity };
        const certificate = await issueResponderCertificate(request, createCaSigner(ports, ca));
        certificates.push({ certificate, authorityId: facts.authorityId });
      }
      return certificates.length === 0 ? null : { certificates, chain: [] };
    },
  };
  return startCertificateIssuer(options, [responder]);
}

function isKeyLost({ ownKeys, gateways }: ReadModels, keyId: string): boolean {
  const resident = ownKeys.get(keyId)?.facts.resident;
  const isCurrent = (node: string): boolean =>
    gateways.members.length === 0 || gateways.findMember(node) !== null;
  return resident !== undefined && !Object.keys(resident).some(isCurrent);
}
