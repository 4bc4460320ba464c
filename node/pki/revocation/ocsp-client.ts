/**
 * Queries the OCSP responders that certificates name (RFC 6960, appendix A).
 *
 * A response is refreshed after an hour, or at its nextUpdate if that is sooner. A revocation stands until a newer
 * response replaces it, even after a restart. A responder that fails gets no requests, for any certificate, for a
 * minute or until its `Retry-After`.
 */

import { randomBytes } from 'node:crypto';
import { HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { createCertificateId, writeOcspRequest } from '#node/formats/crypto/x509/ocsp-request.ts';
import {
  type OcspVerdict,
  readOcspResponse,
  validateOcspResponse,
} from '#node/formats/crypto/x509/ocsp-response.ts';
import { tryParse, X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { computeRetryTime } from '#node/platform/fetch/retry-after.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { CrlStore } from './crl-store.ts';

const WAIT_MS = 5_000; // A later response is cached for the next call.
const RESPONSE_TIMEOUT_MS = 60_000;
const RECHECK_WAIT_MS = 300; // For a known revocation: less than any caller waits before it turns to a CRL.
const BYTES_MAX = 256 * 1024; // A response with its certificates is about 2 KB, or 60 KB with post-quantum signatures.
const NONCE_BYTES = 32; // RFC 9654 §2.1
/** How responders without nonce support reject a request that has one (RFC 5019 §2.2.3, RFC 9654 §2.1). */
const NONCE_REJECTIONS: readonly string[] = ['unauthorized', 'malformed request'];
const REFRESH_MS = HOUR_MS;
const NO_NEXT_UPDATE_MS = 5 * MINUTE_MS; // Without nextUpdate, newer information is available at any time (§4.2.2.1).
const URLS_MAX = 3;
const CACHE_MAX = 20_000; // The external users of a large company, at a few hundred bytes each.

type DefiniteVerdict = Exclude<OcspVerdict, { kind: 'none' }>;

interface Backoff {
  readonly untilMs: number;
  readonly reason: string;
}

export type OcspResult =
  (DefiniteVerdict & { readonly untilMs: number }) | { readonly kind: 'none'; readonly detail: string };

export interface OcspClient {
  /** The first definite response from the responders that the certificate names. Never rejects. */
  query(certificate: X509Certificate, issuer: X509Certificate): Promise<OcspResult>;
  /** The nextUpdate of the last response if that was "good", else 0. For use when no newer status is available. */
  goodUntil(certificate: X509Certificate, issuer: X509Certificate): number;
}

const cacheKey = (certificate: X509Certificate, issuer: X509Certificate): string =>
  `ocsp ${issuer.publicKeySha256} ${certificate.serial}`;

export function createOcspClient(
  fetch: Pick<FetchPort, 'exchange'>,
  nowMs: () => number,
  store?: CrlStore,
  waitMs = WAIT_MS,
): OcspClient {
  return new CachingOcspClient(fetch, nowMs, store, waitMs);
}

class CachingOcspClient implements OcspClient {
  readonly #fetch: Pick<FetchPort, 'exchange'>;
  readonly #nowMs: () => number;
  readonly #store: CrlStore | undefined;
  readonly #waitMs: number;
  readonly #cache = boundedCache<DefiniteVerdict & { readonly untilMs: number }>(CACHE_MAX);
  readonly #backoffs = new Map<string, Backoff>();
  readonly #inFlight = new Map<string, Promise<OcspResult>>();

  constructor(
    fetch: Pick<FetchPort, 'exchange'>,
    nowMs: () => number,
    store: CrlStore | undefined,
    waitMs: number,
  ) {
    this.#fetch = fetch;
    this.#nowMs = nowMs;
    this.#store = store;
    this.#waitMs = waitMs;
  }

  async query(certificate: X509Certificate, issuer: X509Certificate): Promise<OcspResult> {
    const key = cacheKey(certificate, issuer);
    if (!this.#cache.has(key)) await this.#loadRevocation(certificate, issuer);
    const cached = this.#cache.get(key);
    if (cached && cached.untilMs > this.#nowMs()) return cached;
    const pending =
      this.#inFlight.get(key) ??
      this.#queryAll(certificate, issuer).finally(() => this.#inFlight.delete(key));
    this.#inFlight.set(key, pending);
    if (cached?.kind !== 'revoked') return pending;
    const newer = await withTimeout(pending, RECHECK_WAIT_MS);
    return newer && newer.kind !== 'none' ? newer : cached;
  }

  goodUntil(certificate: X509Certificate, issuer: X509Certificate): number {
    const cached = this.#cache.get(cacheKey(certificate, issuer));
    // A delegate that can be revoked needs a check of its own.
    const isUnconditional = cached?.kind === 'good' && !cached.delegate?.extensions.crlUrls.length;
    return isUnconditional ? (cached.nextUpdateMs ?? 0) : 0;
  }

  async #queryResponder(
    url: string,
    certificate: X509Certificate,
    issuer: X509Certificate,
    nonce: Uint8Array | null,
  ): Promise<OcspResult> {
    const backoff = this.#backoffs.get(url);
    if (backoff && backoff.untilMs > this.#nowMs()) return { kind: 'none', detail: backoff.reason };
    const id = createCertificateId(certificate, issuer);
    const result = await this.#fetch.exchange({
      method: 'POST',
      url,
      redirects: 'any', // Responses are signed.
      headers: { 'content-type': 'application/ocsp-request', accept: 'application/ocsp-response' },
      body: writeOcspRequest(id, nonce),
      timeoutMs: RESPONSE_TIMEOUT_MS,
      bytesMax: BYTES_MAX,
    });
    const postpone = (problem: string): OcspResult => {
      const reason = `${url}: ${problem}`;
      this.#backoffs.set(url, { reason, untilMs: computeRetryTime(this.#nowMs(), result.retryAtMs) });
      return { kind: 'none', detail: reason };
    };
    if (result.kind !== 'ok') return postpone(result.detail);
    if (result.status !== 200) return postpone(`status ${result.status}`);
    this.#backoffs.delete(url);
    const response = tryParse(() => readOcspResponse(result.bytes));
    if (response instanceof X509Error)
      return { kind: 'none', detail: `${url}: not an OCSP response: ${response.message}` };
    if (typeof response === 'string') {
      if (nonce && NONCE_REJECTIONS.includes(response))
        return this.#queryResponder(url, certificate, issuer, null);
      const problem = `the responder rejected the request: ${response}`;
      return response === 'try later' ? postpone(problem) : { kind: 'none', detail: `${url}: ${problem}` };
    }
    const verdict = validateOcspResponse(response, { id, issuer, nonce, atMs: this.#nowMs() });
    return this.#acceptVerdict(cacheKey(certificate, issuer), verdict, { url, bytes: result.bytes });
  }

  /** Caches a definite verdict, and stores the response if the certificate is or was revoked. */
  #acceptVerdict(
    key: string,
    verdict: OcspVerdict,
    { url, bytes }: { url: string; bytes: Uint8Array },
  ): OcspResult {
    const previous = this.#cache.get(key);
    if (verdict.kind === 'none') {
      if (previous?.kind === 'good') this.#cache.delete(key);
      return { kind: 'none', detail: `${url}: the response ${verdict.problem}` };
    }
    // A cache in front of the responder may still have a response from before the revocation.
    if (previous?.kind === 'revoked' && verdict.thisUpdateMs < previous.thisUpdateMs) return previous;
    if (verdict.kind === 'revoked' || previous?.kind === 'revoked') void this.#store?.write(key, bytes);
    return this.#cacheVerdict(key, verdict, this.#nowMs());
  }

  #cacheVerdict(key: string, result: DefiniteVerdict, atMs: number): OcspResult {
    const ageMs = result.nextUpdateMs === null ? NO_NEXT_UPDATE_MS : REFRESH_MS;
    const response = { ...result, untilMs: Math.min(atMs + ageMs, result.nextUpdateMs ?? Infinity) };
    this.#cache.set(key, response);
    return response;
  }

  async #loadRevocation(certificate: X509Certificate, issuer: X509Certificate): Promise<void> {
    const key = cacheKey(certificate, issuer);
    const stored = await this.#store?.read(key);
    if (!stored || this.#cache.has(key)) return;
    const response = tryParse(() => readOcspResponse(stored.octets));
    if (response instanceof X509Error || typeof response === 'string') return;
    const id = createCertificateId(certificate, issuer);
    const verdict = validateOcspResponse(response, { id, issuer, nonce: null, atMs: stored.fetchedAtMs });
    if (verdict.kind === 'revoked') this.#cacheVerdict(key, verdict, 0);
  }

  async #queryAll(certificate: X509Certificate, issuer: X509Certificate): Promise<OcspResult> {
    const urls = certificate.extensions.ocspUrls.filter((url) => /^https?:/i.test(url)).slice(0, URLS_MAX);
    const reasons: string[] = [];
    for (const url of urls) {
      const result = await withTimeout(
        this.#queryResponder(url, certificate, issuer, randomBytes(NONCE_BYTES)),
        this.#waitMs,
      );
      if (result && result.kind !== 'none') return result;
      const reason = result?.detail ?? `${url}: no answer within ${this.#waitMs} ms`;
      if (result === null) this.#backoffs.set(url, { reason, untilMs: computeRetryTime(this.#nowMs()) });
      reasons.push(reason);
    }
    return { kind: 'none', detail: reasons.join('; ') };
  }
}
