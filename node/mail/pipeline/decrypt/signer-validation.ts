/**
 * Validates the certificates of signers and of their time stamps through the main thread, with a short per-thread cache
 * for frequent senders.
 *
 * Entries are keyed by the validation revision, so an operator's distrust or revocation applies to the next
 * message. A revocation by an external CA is seen at most CACHE_TTL_MS later.
 */

import { createHash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { TimeStampReport } from '#domain/mail/structure/verdict.ts';
import type { SignerReport } from '#node/formats/crypto/cms/verify-signer.ts';
import { readTimeStamp } from '#node/formats/crypto/time-stamp/token.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import type { SignerQuery, SignerResult } from '#node/pki/validation/port.ts';
import type { UnwrapContext } from './layer.ts';

const CLOCK_SKEW_MS = 5 * MINUTE_MS; // Allows for a TSA's clock running ahead. A time stamp further in the future proves nothing.

const CACHE_TTL_MS = 10_000;
const CACHE_ENTRIES_MAX = 500; // Frequent senders per thread; a few hundred bytes each.
const TIME_STEP_MS = 60_000; // Messages from the same minute share a result.

const cache = new LRUCache<string, SignerResult>({ max: CACHE_ENTRIES_MAX, ttl: CACHE_TTL_MS });

/** `validationRevision` comes from the message's facts; null bypasses the cache. */
export async function validateSigner(
  callMain: CallMain,
  request: SignerQuery,
  validationRevision: string | null,
): Promise<SignerResult> {
  if (validationRevision === null) return callMain('signer', request);
  const hash = createHash('sha256');
  for (const der of [request.certificate, ...request.extraCertificates])
    hash.update(`${der.length} `).update(der);
  // A proven signing time is compared with revocation times, so it is not rounded.
  const time = request.hasTrustedTimeStamp ? `at ${request.atMs}` : Math.floor(request.atMs / TIME_STEP_MS);
  const key = `${validationRevision} ${request.purpose ?? ''} ${time} ${hash.digest('base64')}`;
  const cached = cache.get(key);
  if (cached) return cached;
  const response = await callMain('signer', request);
  cache.set(key, response);
  return response;
}

/**
 * Reads the signing time from the first valid RFC 3161 time stamp, so that a signature can outlive its certificate.
 * Returns null if there is no time stamp.
 *
 * Time stamps are unsigned attributes that anyone can add, so an invalid one does not invalidate the signature.
 */
export async function verifyTimeStamps(
  { signature, timeStamps }: Pick<SignerReport, 'signature' | 'timeStamps'>,
  { ports, atMs, validationRevision }: Pick<UnwrapContext, 'ports' | 'atMs' | 'validationRevision'>,
): Promise<TimeStampReport | null> {
  let report: TimeStampReport | null = null;
  for (const token of timeStamps) {
    const stamp = readTimeStamp(token, signature);
    if (stamp === null || stamp.atMs > atMs + CLOCK_SKEW_MS) {
      report ??= { outcome: 'wrong' };
      continue;
    }
    const { certificate, certificates: extraCertificates } = stamp;
    const request = { certificate: certificate.der, extraCertificates, atMs, purpose: 'time-stamp' } as const;
    const { problem, identity } = await validateSigner(ports.callMain, request, validationRevision);
    if (problem === null) return { outcome: 'valid', atMs: stamp.atMs, authority: identity.name };
    report = { outcome: 'not-trusted', authority: identity.name };
  }
  return report;
}
