/**
 * Obtains time stamps for new signatures from the first server that returns a valid one. A failed server is skipped for
 * a while, so that few messages wait for it in vain.
 */

import { createHash, randomBytes, X509Certificate } from 'node:crypto';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { TimeStampServer } from '#domain/pki/certificates/time-stamp-servers.ts';
import { readTimeStampResponse, writeTimeStampQuery } from '#node/formats/crypto/time-stamp/query.ts';
import { readTimeStamp } from '#node/formats/crypto/time-stamp/token.ts';
import { basicAuthHeader } from '#node/pki/keys/basic-auth.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { CertificateValidator } from '#node/pki/validation/port.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { isUnknownCa } from '#node/platform/fetch/trust-options.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** Gets a time stamp for a signature from one of the configured servers. */
export type TimeStampProvider = (request: TimeStampRequest) => Promise<TimeStampResponse>;

export interface TimeStampRequest {
  readonly signature: Uint8Array;
  /** When the message was received. */
  readonly receivedAtMs: number;
}

export type TimeStampResponse =
  | { readonly token: Uint8Array }
  /** `isLate`: the message has waited too long to keep retrying. */
  | { readonly token: null; readonly reason: string; readonly isLate: boolean };

/** Outlasts a restart or a short outage. After that the sender is notified that the message was not sent. */
const WAIT_MS_MAX = HOUR_MS;
const BACKOFF_MIN_MS = 5_000;
const BACKOFF_MAX_MS = 60_000;

interface Backoff {
  readonly untilMs: number;
  readonly delayMs: number;
  readonly reason: string;
}

interface ProviderPorts extends TimeStampPorts {
  readonly models: Pick<ReadModels, 'timeStamps'>;
  readonly log: Log;
}

export function createTimeStampProvider(ports: ProviderPorts): TimeStampProvider {
  const { models, log, nowMs } = ports;
  /** The key includes the settings version, so that a corrected server is tried at once. */
  const backoffs = new Map<string, Backoff>();

  return async ({ signature, receivedAtMs }) => {
    const { servers, version } = models.timeStamps;
    const reasons: string[] = [];
    for (const server of servers) {
      const backoffKey = `${version} ${server.url}`;
      const backoff = backoffs.get(backoffKey);
      if (backoff && nowMs() < backoff.untilMs) {
        reasons.push(`${server.url}: ${backoff.reason}`);
        continue;
      }
      const result = await requestTimeStamp(ports, server, signature);
      if (result.kind === 'stamped') {
        backoffs.delete(backoffKey);
        return { token: result.token };
      }
      log.warn({ url: server.url, why: result.reason }, 'no time stamp');
      const delayMs = Math.min((backoff?.delayMs ?? BACKOFF_MIN_MS / 2) * 2, BACKOFF_MAX_MS);
      backoffs.set(backoffKey, { untilMs: nowMs() + delayMs, delayMs, reason: result.reason });
      reasons.push(`${server.url}: ${result.reason}`);
    }
    const reason = reasons.join('; ') || 'no time stamp server is set';
    return { token: null, reason, isLate: nowMs() - receivedAtMs > WAIT_MS_MAX };
  };
}

// Requests a time stamp from one server (RFC 3161 §3.4) and verifies that it covers these bytes, answers this request,
// is current, and comes from an authority trusted for time stamps.

const TIMEOUT_MS = 10_000; // Servers usually respond within 100 ms, and the message is waiting.
const RESPONSE_BYTES_MAX = 200 * 1024; // The most that a signature can carry (node/formats/crypto/cms/read-signed.ts).
const NONCE_BYTES = 8;
/** A stamp with the wrong time would be false evidence for years. */
const CLOCK_SKEW_MS = 5 * MINUTE_MS;

const CA_HINT = "add the CA of the server's TLS certificate to its trusted certificates (--trust)";

export interface TimeStampPorts {
  readonly fetch: Pick<FetchPort, 'exchange'>;
  readonly keys: Pick<KeysPort, 'openToken'>;
  readonly validator: Pick<CertificateValidator, 'validateSigner'>;
  readonly nowMs: () => number;
}

export type TimeStampResult =
  | {
      readonly kind: 'stamped';
      readonly token: Uint8Array;
      readonly atMs: number;
      readonly authority: string;
    }
  /** `reason` is for operators. */
  | { readonly kind: 'failed'; readonly reason: string };

const failed = (reason: string): TimeStampResult => ({ kind: 'failed', reason });

/** Never rejects for server errors; rejects if `keys` does. */
export async function requestTimeStamp(
  { fetch, keys, validator, nowMs }: TimeStampPorts,
  server: TimeStampServer,
  data: Uint8Array,
): Promise<TimeStampResult> {
  const { url, policy } = server;
  const imprint = createHash('sha256').update(data).digest();
  const nonce = BigInt(`0x${randomBytes(NONCE_BYTES).toString('hex')}`);
  const response = await fetch.exchange({
    method: 'POST',
    url,
    headers: { 'content-type': 'application/timestamp-query', ...(await basicAuthHeader(keys, server.user)) },
    body: writeTimeStampQuery({ imprint, nonce, policy }),
    extraTrust:
      server.trusted.map((der) => new X509Certificate(fromBase64Url(der)).toString()).join('') || undefined,
    honoursRetryAfter: true,
    timeoutMs: TIMEOUT_MS,
    bytesMax: RESPONSE_BYTES_MAX,
  });
  if (response.kind !== 'ok')
    return failed(isUnknownCa(response.code) ? `${response.detail}; ${CA_HINT}` : response.detail);
  if (response.status === 401) return failed('the server rejected the user name or password');
  if (response.status !== 200) return failed(`the server returned HTTP status ${response.status}`);
  const parsed = readTimeStampResponse(response.bytes);
  if (parsed.kind === 'refused') return failed(parsed.reason);
  const stamp = readTimeStamp(parsed.token, data);
  if (stamp === null || stamp.nonce !== nonce) return failed('the time stamp does not match this signature');
  if (policy !== null && stamp.policy !== policy) return failed(`the server used policy ${stamp.policy}`);
  const atMs = nowMs();
  if (Math.abs(stamp.atMs - atMs) > CLOCK_SKEW_MS) {
    return failed(
      `its clock says ${new Date(stamp.atMs).toISOString()}, ours ${new Date(atMs).toISOString()}`,
    );
  }
  const { certificate, certificates: extraCertificates } = stamp;
  const request = { certificate: certificate.der, extraCertificates, atMs, purpose: 'time-stamp' } as const;
  const { problem, identity } = await validator.validateSigner(request);
  // An unknown revocation status is acceptable: whoever verifies the signature checks it, perhaps years later.
  if (problem !== null && problem !== 'revocation-unknown') {
    return failed(
      `the certificate of ${identity.name} is not acceptable: ${PROBLEM_TEXTS[problem] ?? problem}`,
    );
  }
  return { kind: 'stamped', token: parsed.token, atMs: stamp.atMs, authority: identity.name };
}

const PROBLEM_TEXTS: Readonly<Record<string, string>> = {
  'not-trusted': 'it was not issued by a CA that is trusted for time stamps',
  'issuer-unavailable': 'its CA certificate could not be downloaded',
  'wrong-usage': 'it is not restricted to time stamping',
  expired: 'it has expired',
  revoked: 'it is revoked',
  'weak-algorithm': 'it was signed with a weak algorithm',
};
