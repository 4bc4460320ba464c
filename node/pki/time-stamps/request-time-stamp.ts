/**
 * Gets a time stamp from one server (RFC 3161 §3.4) and checks it before anybody relies on it: over these octets, an answer
 * to this question, of now, by an authority that we trust for it.
 */
import { createHash, randomBytes, X509Certificate } from 'node:crypto';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { TimeStampServer } from '#domain/pki/certificates/time-stamp-servers.ts';
import { readTimeStampAnswer, writeTimeStampQuery } from '#node/formats/crypto/time-stamp/query.ts';
import { readTimeStamp } from '#node/formats/crypto/time-stamp/token.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { serverSignIn } from '#node/pki/keys/server-sign-in.ts';
import type { CertificateJudge } from '#node/pki/validation/port.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { isUnknownCa } from '#node/platform/fetch/trust-options.ts';

const TIMEOUT_MS = 10_000; // Usual ones answer within a tenth of a second; the mail waits for it.
const ANSWER_BYTES_MAX = 200 * 1024; // What a signature can carry (node/formats/crypto/cms/read-signed.ts).
const NONCE_BYTES = 8;
/** A stamp of another time would prove something wrong for years. */
const CLOCK_SKEW_MS = 5 * 60_000;

const NAME_THE_CA = "add the CA of the server's TLS certificate to its trusted certificates (--trust)";

export interface TimeStampPorts {
  readonly fetch: Pick<FetchPort, 'exchange'>;
  readonly keys: Pick<KeysPort, 'openToken'>;
  readonly judge: Pick<CertificateJudge, 'judgeSigner'>;
  readonly nowMs: () => number;
}

export type TimeStampEnd =
  | {
      readonly kind: 'stamped';
      readonly token: Uint8Array;
      readonly atMs: number;
      readonly authority: string;
    }
  /** `why`: in words for operators. */
  | { readonly kind: 'failed'; readonly why: string };

const failed = (why: string): TimeStampEnd => ({ kind: 'failed', why });

/** Never rejects for what the server does; rejects as `keys` does. */
export async function askTimeStamp(
  { fetch, keys, judge, nowMs }: TimeStampPorts,
  server: TimeStampServer,
  over: Uint8Array,
): Promise<TimeStampEnd> {
  const { url, policy } = server;
  const imprint = createHash('sha256').update(over).digest();
  const nonce = BigInt(`0x${randomBytes(NONCE_BYTES).toString('hex')}`);
  const answer = await fetch.exchange({
    method: 'POST',
    url,
    headers: { 'content-type': 'application/timestamp-query', ...(await serverSignIn(keys, server.user)) },
    body: writeTimeStampQuery({ imprint, nonce, policy }),
    alsoTrust:
      server.trusted.map((der) => new X509Certificate(fromBase64Url(der)).toString()).join('') || undefined,
    holdsOff: true,
    timeoutMs: TIMEOUT_MS,
    bytesMax: ANSWER_BYTES_MAX,
  });
  if (answer.kind !== 'ok')
    return failed(isUnknownCa(answer.code) ? `${answer.detail}; ${NAME_THE_CA}` : answer.detail);
  if (answer.status === 401) return failed('it does not accept the user name and password');
  if (answer.status !== 200) return failed(`it answers with the HTTP status ${answer.status}`);
  const read = readTimeStampAnswer(answer.bytes);
  if (read.kind === 'refused') return failed(read.why);
  const stamp = readTimeStamp(read.token, over);
  if (stamp === null || stamp.nonce !== nonce) return failed('its time stamp is not one for this signature');
  if (policy !== null && stamp.policy !== policy) return failed(`it stamps by the policy ${stamp.policy}`);
  const atMs = nowMs();
  if (Math.abs(stamp.atMs - atMs) > CLOCK_SKEW_MS) {
    return failed(
      `its clock says ${new Date(stamp.atMs).toISOString()}, ours ${new Date(atMs).toISOString()}`,
    );
  }
  const { certificate, certificates: others } = stamp;
  const question = { certificate: certificate.der, others, atMs, purpose: 'time-stamp' } as const;
  const { problem, identity } = await judge.judgeSigner(question);
  // Whoever reads the signature asks that himself, and perhaps years later.
  if (problem !== null && problem !== 'revocation-unknown') {
    return failed(`the certificate of ${identity.name} is no good: ${WHY[problem] ?? problem}`);
  }
  return { kind: 'stamped', token: read.token, atMs: stamp.atMs, authority: identity.name };
}

const WHY: Readonly<Record<string, string>> = {
  'not-trusted': 'no authority that is trusted for time stamps stands behind it',
  'issuer-unavailable': 'its CA certificate could not be downloaded',
  'wrong-usage': 'it is not for time stamps alone',
  expired: 'it has expired',
  revoked: 'it is revoked',
  'weak-algorithm': 'it was signed with a weak algorithm',
};
