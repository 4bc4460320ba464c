/**
 * Verdicts on signers' certificates, kept for a moment per thread: the main thread, which judges, is asked once for a
 * partner that sends many mails, not once for each. A verdict counts for one state of knowledge only (facts.ts), so that
 * what an operator distrusts or revokes is seen with the next mail; what a stranger's CA says comes at most CACHE_TTL_MS later.
 */

import { createHash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { addressKey } from '#domain/formats/address/address.ts';
import { parseAddressList } from '#domain/formats/address/address-list.ts';
import { fieldsNamed, type Header } from '#domain/formats/mime/header.ts';
import type { LayerReport, TimeStampReport } from '#domain/mail/verdict.ts';
import { domainOfKeys } from '#domain/users/domain-keys.ts';
import type { SignerReport } from '#node/formats/crypto/cms/verify-signer.ts';
import { readTimeStamp } from '#node/formats/crypto/time-stamp/token.ts';
import type { SignerQuery, SignerResult } from '#node/pki/validation/port.ts';
import type { Ask } from '../contracts/requests.ts';
import type { OpenContext } from './layer.ts';

const CLOCK_SKEW_MS = 5 * 60_000; // An authority's clock may be ahead of ours; a stamp of tomorrow proves nothing.

const CACHE_TTL_MS = 10_000;
const CACHE_ENTRIES_MAX = 500; // Busy partners of a thread; some hundred octets each.
const TIME_STEP_MS = 60_000; // Mails of the same minute are judged as of the same time.

const cache = new LRUCache<string, SignerResult>({ max: CACHE_ENTRIES_MAX, ttl: CACHE_TTL_MS });

/** `knowledge`: of the facts that the mail goes by; null: always asks. */
export async function validateSigner(
  ask: Ask,
  request: SignerQuery,
  knowledge: string | null,
): Promise<SignerResult> {
  if (knowledge === null) return ask('signer', request);
  const hash = createHash('sha256');
  for (const der of [request.certificate, ...request.others]) hash.update(`${der.length} `).update(der);
  // Against a revocation a second counts.
  const time = request.isProven ? `at ${request.atMs}` : Math.floor(request.atMs / TIME_STEP_MS);
  const key = `${knowledge} ${request.purpose ?? ''} ${time} ${hash.digest('base64')}`;
  const known = cache.get(key);
  if (known) return known;
  const answer = await ask('signer', request);
  cache.set(key, answer);
  return answer;
}

/**
 * When a signature was made, as a time stamp in it proves (RFC 3161): the certificate is judged as of then, so that a
 * signature outlives it.
 *
 * A stamp stands outside of what is signed. Anybody can have added one, so a wrong one says nothing against the signature.
 * Null: it has none. Of several the first that counts.
 */
export async function timeStampOf(
  { signature, timeStamps }: Pick<SignerReport, 'signature' | 'timeStamps'>,
  { ports, atMs, knowledge }: Pick<OpenContext, 'ports' | 'atMs' | 'knowledge'>,
): Promise<TimeStampReport | null> {
  let report: TimeStampReport | null = null;
  for (const token of timeStamps) {
    const stamp = readTimeStamp(token, signature);
    if (stamp === null || stamp.atMs > atMs + CLOCK_SKEW_MS) {
      report ??= { outcome: 'wrong' };
      continue;
    }
    const { certificate, certificates: others } = stamp;
    const request = { certificate: certificate.der, others, atMs, purpose: 'time-stamp' } as const;
    const { problem, identity } = await validateSigner(ports.ask, request, knowledge);
    if (problem === null) return { outcome: 'valid', atMs: stamp.atMs, authority: identity.name };
    report = { outcome: 'not-trusted', authority: identity.name };
  }
  return report;
}

type SignedLayer = Extract<LayerReport, { kind: 'signed' }>;

/**
 * Whose signature it is: the certificate or key must hold the one address in From, or the one in Sender, who then signed
 * on behalf of the other (RFC 8550 §3, RFC 5322 §3.6.2). The gateway of a mail domain signs for all addresses of just that
 * domain, and never as one of them.
 * The layer with the address that counts in front; no longer valid when there is none.
 */
export function signedBySender(layer: SignedLayer, { from, sender }: OpenContext): SignedLayer {
  if (layer.signer === null) return layer;
  const { addresses, gatewayOf } = layer.signer;
  if (gatewayOf !== undefined && layer.outcome === 'valid') {
    const isItsDomain = from !== null && domainOf(from) === gatewayOf;
    return isItsDomain
      ? { ...layer, outcome: 'gateway' }
      : { ...layer, outcome: 'not-verified', problem: from === null ? 'from-ambiguous' : 'address-mismatch' };
  }
  const place = (wanted: string | null): number =>
    wanted === null ? -1 : addresses.findIndex((address) => addressKey(address) === addressKey(wanted));
  const bound = place(from);
  const at = bound >= 0 ? bound : place(sender);
  const first = addresses[at];
  const named = first === undefined ? addresses : [first, ...addresses.filter((_, i) => i !== at)];
  const known = { ...layer, signer: { ...layer.signer, addresses: named } };
  // The missing CA certificate could not make it the sender's signature.
  if (layer.problem === 'issuer-unavailable' && bound < 0) return { ...known, problem: 'not-trusted' };
  if (layer.outcome !== 'valid' || bound >= 0) return known;
  const isNamedGateway = from !== null && addresses.some((item) => domainOfKeys(item) === domainOf(from));
  const problem =
    from === null ? 'from-ambiguous' : isNamedGateway ? 'gateway-not-trusted' : 'address-mismatch';
  const onBehalf = from !== null && at >= 0;
  return { ...known, outcome: 'not-verified', problem, ...(onBehalf ? { onBehalf } : {}) };
}

/** For a signer whose revocation status could not be checked: never valid, and any other problem comes first. */
export function withoutRevocationCheck(layer: SignedLayer): SignedLayer {
  if (layer.outcome !== 'not-verified')
    return { ...layer, outcome: 'not-verified', problem: 'revocation-unknown' };
  return layer.onBehalf ? markedUnchecked(layer) : layer;
}

/** For a report that names the signer under another problem than `revocation-unknown`. */
export const markedUnchecked = (layer: SignedLayer): SignedLayer =>
  layer.signer ? { ...layer, signer: { ...layer.signer, revocationUnchecked: true } } : layer;

/** `address`: canonical, so that its domain is. */
export const domainOf = (address: string): string => address.slice(address.lastIndexOf('@') + 1);

/** The address in Sender; null when there is not exactly one. */
export function senderOf(header: Header): string | null {
  const [field, second] = fieldsNamed(header, 'sender');
  if (field === undefined || second !== undefined) return null;
  const list = parseAddressList(field.value);
  return list.ok && list.mailboxes.length === 1 ? (list.mailboxes[0]?.address.text ?? null) : null;
}
