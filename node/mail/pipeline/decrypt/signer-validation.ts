/**
 * Validates signer certificates through the main thread, with a short per-thread cache for frequent senders.
 *
 * Entries are keyed by the validation revision, so an operator's distrust or revocation applies to the next
 * message. A revocation by an external CA is seen at most CACHE_TTL_MS later.
 */

import { createHash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import { parseAddressList } from '#domain/formats/address/address-list.ts';
import { fieldsNamed, type Header } from '#domain/formats/mime/header.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { LayerReport, TimeStampReport } from '#domain/mail/structure/verdict.ts';
import { parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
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

type SignedLayer = Extract<LayerReport, { kind: 'signed' }>;

/**
 * Binds a signature to the sender. The certificate or key must contain the From address, or the Sender address for a
 * signature on someone's behalf (RFC 8550 §3, RFC 5322 §3.6.2). A domain's gateway signs for all addresses in exactly
 * that domain, but never as an individual.
 *
 * Returns the layer with the matching address first. Without a match, it is no longer valid.
 */
export function bindSignatureToSender(layer: SignedLayer, { from, sender }: UnwrapContext): SignedLayer {
  if (layer.signer === null) return from === null ? withoutUnconfirmed(layer) : layer;
  const { addresses, gatewayOf: gatewayDomain } = layer.signer;
  if (gatewayDomain !== undefined && layer.outcome === 'valid') {
    const isGatewayDomain = from !== null && getDomain(from) === gatewayDomain;
    return isGatewayDomain
      ? { ...layer, outcome: 'gateway' }
      : { ...layer, outcome: 'not-verified', problem: from === null ? 'from-ambiguous' : 'address-mismatch' };
  }
  const indexOfAddress = (target: string | null): number =>
    target === null ? -1 : addresses.findIndex((address) => addressKey(address) === addressKey(target));
  const fromIndex = indexOfAddress(from);
  const matchIndex = fromIndex >= 0 ? fromIndex : indexOfAddress(sender);
  const first = addresses[matchIndex];
  const orderedAddresses =
    first === undefined ? addresses : [first, ...addresses.filter((_, i) => i !== matchIndex)];
  const checkedLayer = matchIndex < 0 || from === null ? withoutUnconfirmed(layer) : layer;
  const boundLayer: SignedLayer = {
    ...checkedLayer,
    signer: { ...layer.signer, addresses: orderedAddresses },
  };
  // Even with the missing CA certificate, this would not be the sender's signature.
  if (layer.problem === 'issuer-unavailable' && fromIndex < 0)
    return { ...boundLayer, problem: 'not-trusted' };
  if (layer.outcome !== 'valid' || fromIndex >= 0) return boundLayer;
  const isNamedGateway =
    from !== null && addresses.some((address) => parseDomainKeysAddress(address) === getDomain(from));
  const mismatch = isNamedGateway ? 'gateway-not-trusted' : 'address-mismatch';
  const problem = from === null ? 'from-ambiguous' : mismatch;
  const onBehalf = from !== null && matchIndex >= 0;
  return { ...boundLayer, outcome: 'not-verified', problem, onBehalf: onBehalf || layer.onBehalf };
}

/** For a signature that would not be the sender's even if its key were trusted. */
const withoutUnconfirmed = ({ unconfirmed: _, ...layer }: SignedLayer): SignedLayer => layer;

/** For a signer whose revocation status could not be checked: never valid, and any other problem comes first. */
export function withoutRevocationCheck(layer: SignedLayer): SignedLayer {
  if (layer.outcome !== 'not-verified')
    return { ...layer, outcome: 'not-verified', problem: 'revocation-unknown' };
  return layer.onBehalf || layer.problem === 'address-mismatch' ? markRevocationUnchecked(layer) : layer;
}

/** For a report that names the signer with a problem other than `revocation-unknown`. */
export const markRevocationUnchecked = (layer: SignedLayer): SignedLayer =>
  layer.signer ? { ...layer, signer: { ...layer.signer, revocationUnchecked: true } } : layer;

/** The address in Sender; null when there is not exactly one. */
export function readSenderField(header: Header): string | null {
  const [field, second] = fieldsNamed(header, 'sender');
  if (field === undefined || second !== undefined) return null;
  const list = parseAddressList(field.value);
  return list.ok && list.mailboxes.length === 1 ? (list.mailboxes[0]?.address.text ?? null) : null;
}
