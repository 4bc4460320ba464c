/**
 * Fetches issuer certificates from a certificate's caIssuers URLs (RFC 5280 §4.2.2.1): a single one in DER or PEM, or
 * several in a P7C. They are only candidates for path building, never trusted, since the certificate's sender chose the
 * URL.
 */

import { LRUCache } from 'lru-cache';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { parseReadableCertificates } from '#node/formats/crypto/x509/certificate-bundle.ts';
import { isCa } from '#node/formats/crypto/x509/mail-usage.ts';
import { tryParse, X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import type { FetchFailure, FetchPort } from '#node/platform/fetch/port.ts';
import { computeRetryTime } from '#node/platform/fetch/retry-after.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { decodeDerOrPem } from './der-or-pem.ts';
import { ISSUER_UNAVAILABLE } from './port.ts';

const WAIT_MS = 5_000; // A later response is cached for the next call.
const FETCH_MS = 60_000;
const BYTES_MAX = 256 * 1024; // Enough for a bridge CA's P7C with all its cross-certificates.
const CACHE_MS = DAY_MS; // CA certificates change rarely.
const URLS_MAX = 3;
const ISSUERS_MAX = 20;
const CACHE_ENTRIES_MAX = 500; // The CAs of all partners, at a few KB each.

/** A string describes why the fetch failed. */
type Issuers = readonly X509Certificate[] | string;

interface CacheEntry {
  readonly untilMs: number;
  readonly issuers: Promise<Issuers>;
}

/** Returns the certificates from the first URL that has any. Rejects with ISSUER_UNAVAILABLE if a later attempt may succeed. */
export type FetchIssuers = (certificate: Uint8Array) => Promise<readonly Uint8Array[]>;

export function createIssuerCache(
  fetch: Pick<FetchPort, 'get'>,
  nowMs: () => number,
  waitMs = WAIT_MS,
): FetchIssuers {
  const byUrl = new LRUCache<string, CacheEntry>({ max: CACHE_ENTRIES_MAX });

  async function fetchFrom(url: string): Promise<Issuers> {
    const response = await fetch.get({ url, timeoutMs: FETCH_MS, bytesMax: BYTES_MAX });
    const found = response.kind === 'ok' ? parseCaCertificates(response.bytes) : [];
    if (found.length > 0) {
      byUrl.set(url, { untilMs: nowMs() + CACHE_MS, issuers: Promise.resolve(found) });
      return found;
    }
    const failure = response.kind !== 'ok' && isTemporary(url, response) ? response : null;
    const result = failure ? `${url}: ${failure.detail}` : found;
    byUrl.set(url, {
      untilMs: computeRetryTime(nowMs(), failure?.retryAtMs),
      issuers: Promise.resolve(result),
    });
    return result;
  }

  function getIssuers(url: string): Promise<Issuers> {
    const cached = byUrl.get(url);
    if (cached && cached.untilMs > nowMs()) return cached.issuers;
    const issuers = withTimeout(fetchFrom(url), waitMs).then(
      (found) => found ?? `${url}: no answer within ${waitMs} ms`,
    );
    byUrl.set(url, { untilMs: nowMs() + CACHE_MS, issuers });
    return issuers;
  }

  return async (der) => {
    const { issuerUrls } = readCertificate(der).extensions;
    const problems: string[] = [];
    for (const url of issuerUrls.slice(0, URLS_MAX)) {
      const issuers = await getIssuers(url);
      if (typeof issuers === 'string') problems.push(issuers);
      else if (issuers.length > 0) return issuers.map((item) => item.der);
    }
    if (problems.length > 0)
      throw Object.assign(new Error(problems.join('; ')), { code: ISSUER_UNAVAILABLE });
    return [];
  };
}

/** Besides server errors: a busy server, or a filter in front of it. */
const TEMPORARY_STATUSES = [202, 403, 405, 406, 408, 429];

/** A missing file is permanent, as is an intranet address, which company CAs often use. */
function isTemporary(url: string, { kind, isHostNotFound, status }: FetchFailure): boolean {
  if (status !== undefined) return status >= 500 || TEMPORARY_STATUSES.includes(status);
  return kind === 'timeout' || (kind === 'failed' && !isHostNotFound && /^https?:/i.test(url));
}

function parseCaCertificates(bytes: Uint8Array): X509Certificate[] {
  const found = tryParse(() => parseReadableCertificates(decodeDerOrPem(bytes)));
  return found instanceof X509Error ? [] : found.filter(isCa).slice(0, ISSUERS_MAX);
}
