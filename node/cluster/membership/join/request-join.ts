/**
 * Sends a join request to a cluster member. The token names the CA that the member must present, and is sent only after
 * that check: a first connection fetches the CA, and the request uses a second one that trusts only that CA.
 */

import { X509Certificate } from 'node:crypto';
import { connect as connectHttp2 } from 'node:http2';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import {
  type Candidate,
  type CheckRequest,
  type CheckResponse,
  checkResponseSchema,
  type JoinRequest,
  type JoinResponse,
  joinRefusalSchema,
  joinResponseSchema,
  SHADOW_HEADER,
} from '#node/cluster/membership/join-protocol.ts';
import { exchange, PeerError, splitAddress } from '#node/cluster/peer/link/peer-client.ts';
import { nodeIdFromCertificate } from '#node/cluster/peer/link/peer-identity.ts';
import { DEFAULT_CLUSTER_PORT } from '#node/platform/config/cluster-settings.ts';
import { retryFor } from '#node/platform/ipc/retry.ts';
import { retryWhileWorking } from '#node/platform/runtime/retry-while-working.ts';
import type { JoinToken } from './join-token.ts';
import { fetchPinnedCa } from './pinned-ca.ts';
import { refusalError } from './refusal-error.ts';

const PORT_MAX = 65_535;
const JOIN_TIMEOUT_MS = 60_000; // The member waits for the quorum and for signatures.
const NO_QUORUM_WINDOW_MS = 30_000; // An election takes seconds.
/** The member's processes cannot be seen from here, so the wait ends after ten times this without a new reason. */
const BUSY_CPU_MS_MAX = 30_000;

/** `shadow` is the member's `spool.shadow`; null if it runs an earlier release. */
type AdmittedResponse = JoinResponse & { readonly shadow: string | null };

/** Repeats `attempt` while the member is busy, as when it reopens its log or replaces the cluster key. */
export function whileMemberIsBusy<T>(
  attempt: () => Promise<T>,
  onWait?: (reason: string) => void,
): Promise<T> {
  return retryWhileWorking(attempt, {
    getActivity: () => null,
    cpuMsMax: BUSY_CPU_MS_MAX,
    isTransient: ({ code }) => code === 'not-now',
    onWait,
    toHangError: (_hang, last) =>
      new ClusterError(
        'not-now',
        `${last?.message ?? 'The member does not respond.'}\nThe cluster may already list this machine. Repeat the command with the same token.`,
      ),
  });
}

/** Rejects with ClusterError. Transient errors are retried first. */
export async function requestJoin(
  address: string,
  token: JoinToken,
  request: JoinRequest,
  onWait?: (reason: string) => void,
): Promise<AdmittedResponse> {
  const reply = await post(address, '/join', token, request, onWait);
  if (reply === null) throw refusalError('malformed', '', request);
  return { ...joinResponseSchema.parse(reply.body), shadow: reply.shadow };
}

/** Like `requestJoin`, but changes nothing. Returns null if the member runs an earlier release. */
export async function requestCheck(
  address: string,
  token: JoinToken,
  request: CheckRequest,
  onWait?: (reason: string) => void,
): Promise<CheckResponse | null> {
  const reply = await post(address, '/join/check', token, request, onWait);
  return reply && checkResponseSchema.parse(reply.body);
}

/** Null if the member does not understand the request. */
type MemberReply = { readonly body: unknown; readonly shadow: string | null } | null;

async function post(
  address: string,
  path: JoinTarget['path'],
  token: JoinToken,
  request: Candidate,
  onWait?: (reason: string) => void,
): Promise<MemberReply> {
  const createdMs = performance.now();
  const [host, port] = splitAddress(address);
  if (!/^[^\s/]+$/.test(host) || !/^\d{1,5}$/.test(port) || Number(port) > PORT_MAX)
    throw new ClusterError(
      'refused',
      `${address} is not HOST:PORT. Give the member's name or IP address and its cluster port (normally ${DEFAULT_CLUSTER_PORT}), not a URL.`,
    );
  const caPem = await fetchPinnedCa(host, Number(port), token);
  const send = (): Promise<MemberReply> => {
    // Advance the timestamp, or the member would mistake the time spent waiting for clock skew.
    const atMs = request.atMs + Math.round(performance.now() - createdMs);
    return sendOnce({ address, host, port, path, caPem }, { ...request, atMs });
  };
  return whileMemberIsBusy(
    () => retryFor(send, NO_QUORUM_WINDOW_MS, ({ code }) => code === 'no-quorum'),
    onWait,
  );
}

interface JoinTarget {
  readonly address: string;
  readonly host: string;
  readonly port: string;
  readonly path: '/join' | '/join/check';
  /** The CA that the token names, PEM. */
  readonly caPem: string;
}

async function sendOnce(
  { address, host, port, path, caPem }: JoinTarget,
  request: Candidate,
): Promise<MemberReply> {
  const session = connectHttp2(`https://${host.includes(':') ? `[${host}]` : host}:${port}`, {
    ca: caPem,
    minVersion: 'TLSv1.3',
    checkServerIdentity: (_host, certificate) =>
      nodeIdFromCertificate(new X509Certificate(certificate.raw)) ? undefined : new Error('not a gateway'),
  });
  session.on('error', () => {}); // `exchange` reports the error.
  try {
    const body = Buffer.from(JSON.stringify(request));
    const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/json' };
    const stream = session.request(headers);
    const response = await exchange(stream, { body, timeoutMs: JOIN_TIMEOUT_MS });
    const { status } = response;
    const parsed: unknown = JSON.parse(response.body.toString('utf8') || 'null');
    if (status === 200) return { body: parsed, shadow: response.headers[SHADOW_HEADER] ?? null };
    const refusal = joinRefusalSchema.safeParse(parsed);
    if (refusal.data?.refusal === 'malformed') return null;
    if (refusal.success) throw refusalError(refusal.data.refusal, refusal.data.detail, request);
    throw new ClusterError(
      'not-now',
      `${address} cannot admit a gateway now (status ${status}); see its log.`,
    );
  } catch (error) {
    if (error instanceof PeerError) throw new ClusterError('not-now', `${address}: ${error.message}`);
    throw error;
  } finally {
    session.close();
  }
}
