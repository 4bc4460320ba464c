/**
 * What OCSP responders say that certificates name (RFC 6960, appendix A).
 *
 * A response is refreshed after an hour, or at its nextUpdate if that is sooner. A revocation stands until a newer response
 * replaces it, also after a restart. A responder that fails is asked again after a minute, or as `Retry-After` says, whatever
 * the certificate.
 */

import { randomBytes } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { certificateIdOf, writeOcspRequest } from '#node/formats/crypto/x509/ocsp-request.ts';
import { type OcspVerdict, ocspVerdict, readOcspResponse } from '#node/formats/crypto/x509/ocsp-response.ts';
import { tryParse, X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { retryTime } from '#node/platform/fetch/retry-after.ts';
import { within } from '#node/platform/fetch/within.ts';
import type { ListFolder } from './crl-store.ts';

const WAIT_MS = 5_000; // A later response is cached for the next question.
const ANSWER_MS = 60_000;
const RECHECK_WAIT_MS = 300; // For a known revocation: less than any caller waits before it turns to a CRL.
const BYTES_MAX = 256 * 1024; // An answer with its certificates has 2 KB, one with post-quantum signatures 60.
const NONCE_BYTES = 32; // RFC 9654 §2.1
/** How responders without nonce support reject a request that has one (RFC 5019 §2.2.3, RFC 9654 §2.1). */
const NONCE_REJECTIONS: readonly string[] = ['unauthorized', 'malformed request'];
const REFRESH_MS = 3_600_000;
const WITHOUT_END_MS = 5 * 60_000; // "Newer information is there at any time" (§4.2.2.1).
const URLS_MAX = 3;
const ANSWERS_MAX = 20_000; // Partners of a large house; an answer is some hundred octets.

type Said = Exclude<OcspVerdict, { kind: 'none' }>;

interface Silence {
  readonly untilMs: number;
  readonly why: string;
}

export type ResponderAnswer =
  | (Said & { readonly untilMs: number })
  | { readonly kind: 'none'; readonly why: string };

export interface Responders {
  /** The first definite answer of those that the certificate names. Never rejects. */
  ask(certificate: X509Certificate, issuer: X509Certificate): Promise<ResponderAnswer>;
  /** The nextUpdate of the last response if that was "good", else 0. For use when no newer status is available. */
  goodUntil(certificate: X509Certificate, issuer: X509Certificate): number;
}

const keyOf = (certificate: X509Certificate, issuer: X509Certificate): string =>
  `ocsp ${issuer.publicKeySha256} ${certificate.serial}`;

export function responders(
  fetch: Pick<FetchPort, 'exchange'>,
  nowMs: () => number,
  folder?: ListFolder,
  waitMs = WAIT_MS,
): Responders {
  const answers = new LRUCache<string, Said & { readonly untilMs: number }>({ max: ANSWERS_MAX });
  const silent = new Map<string, Silence>();
  const underWay = new Map<string, Promise<ResponderAnswer>>();

  async function askAt(
    url: string,
    certificate: X509Certificate,
    issuer: X509Certificate,
    nonce: Uint8Array | null,
  ): Promise<ResponderAnswer> {
    const silence = silent.get(url);
    if (silence && silence.untilMs > nowMs()) return { kind: 'none', why: silence.why };
    const id = certificateIdOf(certificate, issuer);
    const end = await fetch.exchange({
      method: 'POST',
      url,
      redirects: 'any', // Responses are signed.
      headers: { 'content-type': 'application/ocsp-request', accept: 'application/ocsp-response' },
      body: writeOcspRequest(id, nonce),
      timeoutMs: ANSWER_MS,
      bytesMax: BYTES_MAX,
    });
    const postpone = (problem: string): ResponderAnswer => {
      const why = `${url}: ${problem}`;
      silent.set(url, { why, untilMs: retryTime(nowMs(), end.retryAtMs) });
      return { kind: 'none', why };
    };
    if (end.kind !== 'ok') return postpone(end.detail);
    if (end.status !== 200) return postpone(`status ${end.status}`);
    silent.delete(url);
    const response = tryParse(() => readOcspResponse(end.bytes));
    if (response instanceof X509Error)
      return { kind: 'none', why: `${url}: no OCSP response: ${response.message}` };
    if (typeof response === 'string') {
      if (nonce && NONCE_REJECTIONS.includes(response)) return askAt(url, certificate, issuer, null);
      const problem = `the responder refuses: ${response}`;
      return response === 'try later' ? postpone(problem) : { kind: 'none', why: `${url}: ${problem}` };
    }
    const verdict = ocspVerdict(response, { id, issuer, nonce, atMs: nowMs() });
    const key = keyOf(certificate, issuer);
    const before = answers.get(key);
    if (verdict.kind === 'none') {
      if (before?.kind === 'good') answers.delete(key);
      return { kind: 'none', why: `${url}: the answer ${verdict.why}` };
    }
    // A cache in front of the responder may still have a response from before the revocation.
    if (before?.kind === 'revoked' && verdict.thisUpdateMs < before.thisUpdateMs) return before;
    if (verdict.kind === 'revoked' || before?.kind === 'revoked') void folder?.write(key, end.bytes);
    return remember(key, verdict, nowMs());
  }

  function remember(key: string, said: Said, atMs: number): ResponderAnswer {
    const ageMs = said.nextUpdateMs === null ? WITHOUT_END_MS : REFRESH_MS;
    const answer = { ...said, untilMs: Math.min(atMs + ageMs, said.nextUpdateMs ?? Infinity) };
    answers.set(key, answer);
    return answer;
  }

  async function loadRevocation(certificate: X509Certificate, issuer: X509Certificate): Promise<void> {
    const key = keyOf(certificate, issuer);
    const stored = await folder?.read(key);
    if (!stored || answers.has(key)) return;
    const response = tryParse(() => readOcspResponse(stored.octets));
    if (response instanceof X509Error || typeof response === 'string') return;
    const id = certificateIdOf(certificate, issuer);
    const verdict = ocspVerdict(response, { id, issuer, nonce: null, atMs: stored.fetchedAtMs });
    if (verdict.kind === 'revoked') remember(key, verdict, 0);
  }

  async function askAll(certificate: X509Certificate, issuer: X509Certificate): Promise<ResponderAnswer> {
    const urls = certificate.extensions.ocspUrls.filter((url) => /^https?:/i.test(url)).slice(0, URLS_MAX);
    const whys: string[] = [];
    for (const url of urls) {
      const said = await within(waitMs, askAt(url, certificate, issuer, randomBytes(NONCE_BYTES)));
      if (said && said.kind !== 'none') return said;
      const why = said?.why ?? `${url}: no answer within ${waitMs} ms`;
      if (said === null) silent.set(url, { why, untilMs: retryTime(nowMs()) });
      whys.push(why);
    }
    return { kind: 'none', why: whys.join('; ') };
  }

  return {
    async ask(certificate, issuer) {
      const key = keyOf(certificate, issuer);
      if (!answers.has(key)) await loadRevocation(certificate, issuer);
      const known = answers.get(key);
      if (known && known.untilMs > nowMs()) return known;
      const asked = underWay.get(key) ?? askAll(certificate, issuer).finally(() => underWay.delete(key));
      underWay.set(key, asked);
      if (known?.kind !== 'revoked') return asked;
      const newer = await within(RECHECK_WAIT_MS, asked);
      return newer && newer.kind !== 'none' ? newer : known;
    },
    goodUntil(certificate, issuer) {
      const known = answers.get(keyOf(certificate, issuer));
      // A delegate that can be revoked needs a check of its own.
      const isUnconditional = known?.kind === 'good' && !known.delegate?.extensions.crlUrls.length;
      return isUnconditional ? (known.nextUpdateMs ?? 0) : 0;
    },
  };
}
