/**
 * Determines a certificate's revocation status from every source: the log for our own CAs, CRLs in a local folder, and
 * the OCSP responders and CRLs that the certificate names.
 *
 * OCSP is tried first, because its response is small and fresh. CRLs are fetched if it is slow or inconclusive.
 * "Revoked" from any source wins, and a missing response never counts as "good".
 */

import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { type CrlVerdict, checkCrlStatus } from '#node/formats/crypto/x509/crl-verdict.ts';
import { tryParse, X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { type CrlSignerPorts, type IssuerContext, signerCrlUrls, verifyCrl } from './crl-signer.ts';
import type { FetchIssuers } from './issuer-cache.ts';
import type { OcspClient } from './ocsp-client.ts';
import type { CertificateStatus, ValidatePort } from './port.ts';

/** The sources of revocation status. */
export interface StatusPorts extends CrlSignerPorts {
  readonly responders: OcspClient;
}

interface StatusRequest extends IssuerContext {
  readonly certificate: X509Certificate;
}

const HEAD_START_MS = 2_000; // OCSP's lead over CRLs. A healthy responder replies within a few hundred milliseconds.
const REFRESH_TIMEOUT_MS = 3_000;
const LDAP_GRACE_MS = 1_000;

type DefiniteStatus = Exclude<CertificateStatus, { kind: 'unknown' }>;

/** Never rejects for server errors. Fetches still running after `timeoutMs` benefit the next call. */
export async function checkCertificateStatus(
  ports: StatusPorts,
  request: StatusRequest,
  timeoutMs: number,
): Promise<CertificateStatus> {
  const { certificate, issuer } = request;
  const internalStatus = ports.knownCas.getStatus(certificate, issuer, ports.nowMs());
  if (internalStatus) return internalStatus;
  const local = checkLocalCrls(ports, request);
  if (local.kind !== 'unknown') return local;
  const urls = allCrlUrls(certificate);
  const { ocspUrls } = certificate.extensions;
  if (urls.length + ocspUrls.length === 0) {
    const reason = 'the certificate has no CRL or OCSP URL';
    const hasCrl = ports.local.findByIssuer(issuer.subject.key).length > 0;
    return { kind: 'unknown', why: reason, noSource: true, ...(!hasCrl && { isIssuerWide: true }) };
  }
  return checkRemoteSources(ports, request, urls, timeoutMs);
}

/** Consults the certificate's OCSP responders and the CRLs at `urls`, and falls back on their cached responses. */
async function checkRemoteSources(
  ports: StatusPorts,
  request: StatusRequest,
  urls: readonly string[],
  timeoutMs: number,
): Promise<CertificateStatus> {
  const { certificate, issuer } = request;
  let cached = checkCachedCrls(ports, request, urls);
  if (cached.kind === 'revoked' && cached.reason === 'certificateHold') {
    // A later CRL may have lifted the hold (RFC 5280 §5.3.1).
    await withTimeout(checkFetchedCrls(ports, request, urls), Math.min(timeoutMs, REFRESH_TIMEOUT_MS));
    cached = checkCachedCrls(ports, request, urls);
  }
  if (cached.kind === 'revoked') return cached;
  const ocspProblems: string[] = [];
  const pending = queryServers(
    ports,
    request,
    (problem) => ocspProblems.push(problem),
    Math.min(HEAD_START_MS, timeoutMs / 2),
  );
  // While a cached CRL is current, wait only briefly for a newer one.
  const waitMs = cached.kind === 'good' ? Math.min(timeoutMs, REFRESH_TIMEOUT_MS) : timeoutMs;
  const definite = await withTimeout(pending, waitMs);
  if (definite) return definite;
  const afterwards = checkCachedCrls(ports, request, urls);
  if (afterwards.kind !== 'unknown') return afterwards;
  const untilMs = ports.responders.goodUntil(certificate, issuer);
  if (untilMs > ports.nowMs()) return { kind: 'good', untilMs };
  const problems = [...ocspProblems, ...ports.crls.problems(urls)];
  const reason = problems.join('; ') || 'no current CRL covers the certificate';
  return { kind: 'unknown', why: reason, noSource: false };
}

const allCrlUrls = ({ extensions }: X509Certificate): string[] => [
  ...new Set([...extensions.crlUrls, ...extensions.deltaUrls]),
];

async function queryServers(
  ports: StatusPorts,
  request: StatusRequest,
  onOcspProblem: (problem: string) => void,
  headStartMs: number,
): Promise<DefiniteStatus | null> {
  const { certificate } = request;
  const hasResponder = certificate.extensions.ocspUrls.length > 0;
  const ocspResult = hasResponder ? checkOcsp(ports, request, onOcspProblem) : Promise.resolve(null);
  const earlyResult = await withTimeout(ocspResult, headStartMs);
  if (earlyResult) return earlyResult;
  return firstDefinite([ocspResult, checkFetchedCrls(ports, request, allCrlUrls(certificate))]);
}

/** Resolves with the first non-null result, or null if there is none. */
function firstDefinite(pending: readonly Promise<DefiniteStatus | null>[]): Promise<DefiniteStatus | null> {
  const definite = pending.map(async (item) => (await item) ?? Promise.reject(new Error('nothing definite')));
  return Promise.any(definite).catch(() => null);
}

async function checkOcsp(
  ports: StatusPorts,
  { certificate, issuer, anchor, otherCertificates }: StatusRequest,
  onOcspProblem: (problem: string) => void,
): Promise<DefiniteStatus | null> {
  const result = await ports.responders.query(certificate, issuer);
  if (result.kind === 'none') {
    onOcspProblem(result.detail);
    return null;
  }
  if (result.delegate) {
    const { crlUrls } = result.delegate.extensions;
    const delegateRequest = { certificate: result.delegate, issuer, anchor, otherCertificates };
    const delegateStatus =
      crlUrls.length === 0 ? null : await checkFetchedCrls(ports, delegateRequest, crlUrls);
    // A responder certificate that names no CRL is accepted on account of its short life (RFC 6960 §4.2.2.2.1).
    if (crlUrls.length > 0 && delegateStatus?.kind !== 'good') {
      onOcspProblem('the revocation status of the OCSP responder certificate is unknown');
      return null;
    }
  }
  if (result.kind === 'good') return { kind: 'good', untilMs: result.untilMs };
  const { kind, atMs, reason, invalidFromMs } = result;
  return { kind, atMs, reason, ...(invalidFromMs !== undefined && { invalidFromMs }) };
}

const isHttp = (url: string): boolean => /^https?:/i.test(url);

/** Many CAs publish each CRL by HTTP and by LDAP, which firewalls often drop. After an HTTP response, LDAP gets only a short grace period. */
async function checkFetchedCrls(
  ports: StatusPorts,
  request: StatusRequest,
  urls: readonly string[],
): Promise<DefiniteStatus | null> {
  const fromAnyUrl = refreshAndCheck(ports, request, urls, () => true);
  if (urls.every(isHttp) || !urls.some(isHttp)) return fromAnyUrl;
  const fromHttp = await refreshAndCheck(ports, request, urls, isHttp);
  return fromHttp ? ((await withTimeout(fromAnyUrl, LDAP_GRACE_MS)) ?? fromHttp) : fromAnyUrl;
}

async function refreshAndCheck(
  ports: StatusPorts,
  request: StatusRequest,
  urls: readonly string[],
  shouldFetch: (url: string) => boolean,
): Promise<DefiniteStatus | null> {
  await ports.crls.refresh(urls.filter(shouldFetch));
  // CRLs point to their delta CRLs, and a delegated signer may itself be revoked.
  const found = ports.crls.getCached(urls);
  const relatedUrls = found.flatMap(({ crl }) => [...crl.deltaUrls, ...signerCrlUrls(ports, request, crl)]);
  await ports.crls.refresh(relatedUrls.filter(shouldFetch));
  const result = checkCachedCrls(ports, request, urls);
  return result.kind === 'unknown' ? null : result;
}

/** CRLs in the local folder stand in for those at the certificate's distribution points. */
function checkLocalCrls(ports: StatusPorts, request: StatusRequest): CrlVerdict {
  const { issuer, extensions } = request.certificate;
  const [url = ''] = extensions.crlUrls;
  const signed = ports.local
    .findByIssuer(issuer.key)
    .flatMap((crl) => verifyCrl(ports, request, url, crl) ?? []);
  return checkCrlStatus(signed, request.certificate, ports.nowMs());
}

/** Uses only CRLs that have already been fetched. */
function checkCachedCrls(ports: StatusPorts, request: StatusRequest, urls: readonly string[]): CrlVerdict {
  const found = ports.crls.getCached(urls);
  const deltas = ports.crls.getCached(found.flatMap(({ crl }) => crl.deltaUrls));
  const signed = [...found, ...deltas].flatMap(({ url, crl }) => verifyCrl(ports, request, url, crl) ?? []);
  return checkCrlStatus(signed, request.certificate, ports.nowMs());
}

/** Implements ValidatePort from local state and remote servers. */
export function createValidateService(ports: StatusPorts, fetchIssuers: FetchIssuers): ValidatePort {
  return {
    fetchIssuerCertificates: ({ certificate }) => fetchIssuers(certificate),
    async getPathStatuses({ path, otherCertificates, timeoutMs }) {
      const certificates = path.map((der) => readCertificate(der));
      const anchor = certificates.at(-1);
      if (!anchor) return [];
      const common = { anchor, otherCertificates: otherCertificates.flatMap(parseOrSkip) };
      const statuses = certificates.slice(0, -1).map((certificate, index) => {
        const issuer = certificates[index + 1] ?? anchor;
        return checkCertificateStatus(ports, { certificate, issuer, ...common }, timeoutMs);
      });
      return Promise.all(statuses);
    },
  };
}

/** These certificates are untrusted input, so unparsable ones are ignored. */
function parseOrSkip(der: Uint8Array): X509Certificate[] {
  const certificate = tryParse(() => readCertificate(der));
  return certificate instanceof X509Error ? [] : [certificate];
}
