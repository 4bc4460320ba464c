/**
 * Defines the certificates of this gateway's own processes: its TLS servers and its OCSP responder. A process supplies only
 * its public key, and never determines a certificate's contents. certificate-issuer.ts issues and renews them.
 */

import { X509Certificate as NodeCertificate } from 'node:crypto';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { issueResponderCertificate } from '#node/formats/crypto/x509/issue-responder-certificate.ts';
import { isHostName, issueServerCertificate } from '#node/formats/crypto/x509/issue-server-certificate.ts';
import type { ReadModels } from '#projections/read-models.ts';
import {
  type CertificateSpec,
  type IssuedCertificates,
  type IssuerDeps,
  startCertificateIssuer,
} from './certificate-issuer.ts';
import { createCaSigner, findIssuingCa, issuerUrls, readCa } from './own-ca.ts';
import { hasRevokedIssuer } from './own-issuer.ts';

const SERVER_VALIDITY_DAYS = 90; // Renewal is automatic, and a short lifetime limits the use of a stolen key.
const SERVER_RENEW_BEFORE_MS = 30 * DAY_MS; // Covers the longest time that a gateway could be down unnoticed.
const RESPONDER_VALIDITY_DAYS = 30;
const RESPONDER_RENEW_BEFORE_MS = 15 * DAY_MS; // Covers the longest time that the log could stay read-only unnoticed.

export interface ServerCertificatesOptions extends IssuerDeps {
  readonly hostname: string;
  /** The service name, if there is one. */
  readonly aliases?: readonly string[];
  readonly folders: readonly string[];
}

/** Returns a function that stops the renewal. */
export function startServerCertificates(options: ServerCertificatesOptions): () => void {
  const { hostname, folders, log } = options;
  if (!isHostName(hostname)) {
    log.warn({ hostname }, 'no STARTTLS certificate issued: invalid host name');
    return () => {};
  }
  const specs = folders.map(
    (folder): CertificateSpec => ({
      folder,
      renewBeforeMs: SERVER_RENEW_BEFORE_MS,
      matches: ([certificate]) => certificate !== undefined && matchesServer(options, certificate),
      issue: (publicKey) => issueForServer(options, publicKey),
    }),
  );
  return startCertificateIssuer(options, specs);
}

function matchesServer(
  { models, hostname, aliases = [] }: ServerCertificatesOptions,
  certificate: X509Certificate,
): boolean {
  if (isFromFormerRevokedCa(models, certificate)) return false;
  return [hostname, ...aliases].every(
    (name) => new NodeCertificate(certificate.der).checkHost(name) !== undefined,
  );
}

async function issueForServer(
  { ports, hostname, aliases = [], nowMs }: ServerCertificatesOptions,
  publicKey: Uint8Array,
): Promise<IssuedCertificates | null> {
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
}

/** While a revoked CA still issues, a new certificate would be no better. */
function isFromFormerRevokedCa(models: ReadModels, { sha256 }: X509Certificate): boolean {
  const record = models.certificates.get(sha256);
  return (
    record !== null && record.authorityId !== models.cas.issuing.servers && hasRevokedIssuer(models, record)
  );
}

/**
 * The responder gets one certificate from each of our CAs, all for the same key, because it must be certified directly by
 * a certificate's issuer (RFC 6960 §4.2.2.2). Returns a function that stops the renewal.
 */
export function startResponderCertificates(options: IssuerDeps & { readonly folder: string }): () => void {
  const spec: CertificateSpec = {
    folder: options.folder,
    renewBeforeMs: RESPONDER_RENEW_BEFORE_MS,
    matches: (certificates) => coversAllCas(options, certificates),
    issue: (publicKey) => issueForResponder(options, publicKey),
  };
  return startCertificateIssuer(options, [spec]);
}

function coversAllCas(deps: IssuerDeps, certificates: readonly X509Certificate[]): boolean {
  return listSigningCas(deps).every(({ facts }) => {
    const { subject } = readCertificateCached(fromBase64Url(facts.der));
    return certificates.some(({ issuer }) => issuer.key === subject.key);
  });
}

async function issueForResponder(
  deps: IssuerDeps,
  publicKey: Uint8Array,
): Promise<IssuedCertificates | null> {
  const { ports, node, nowMs } = deps;
  const certificates = [];
  for (const { facts } of listSigningCas(deps)) {
    const ca = await readCa(ports, facts.authorityId);
    if (!ca) continue;
    const request = {
      issuer: ca.certificate,
      commonName: `OCSP responder of ${node}`,
      publicKey,
      validityDays: RESPONDER_VALIDITY_DAYS,
      atMs: nowMs(),
    };
    const certificate = await issueResponderCertificate(request, createCaSigner(ports, ca));
    certificates.push({ certificate, authorityId: facts.authorityId });
  }
  return certificates.length === 0 ? null : { certificates, chain: [] };
}

/** Excludes an expired CA, an offline root, and a CA whose token is lost. */
function listSigningCas({ models, nowMs }: IssuerDeps) {
  return [...models.cas.listActive()].filter(
    ({ facts, isKeyOffline }) => facts.notAfter > nowMs() && !isKeyOffline && !isKeyLost(models, facts.keyId),
  );
}

/** Whether the key is in HSMs only, and all their gateways have left the cluster. */
function isKeyLost({ ownKeys, gateways }: ReadModels, keyId: string): boolean {
  const uriByGateway = ownKeys.get(keyId)?.facts.resident;
  const isMember = (node: string): boolean =>
    gateways.members.length === 0 || gateways.findMember(node) !== null;
  return uriByGateway !== undefined && !Object.keys(uriByGateway).some(isMember);
}
