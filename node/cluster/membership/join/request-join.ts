/**
 * Sends a join request to a cluster member. The token names the CA that the member must present, and is sent only after
 * that check: a first connection fetches the CA, and the request uses a second one that trusts only that CA.
 */
import { createHash, X509Certificate } from 'node:crypto';
import { connect as connectHttp2 } from 'node:http2';
import { connect as connectTls, type DetailedPeerCertificate } from 'node:tls';
import { ClusterError, clusterRefusalError } from '#node/cluster/administration/cluster-error.ts';
import { isNameError } from '#node/cluster/membership/gateway-ports.ts';
import {
  type Candidate,
  type CheckRequest,
  type CheckResponse,
  checkResponseSchema,
  type JoinRefusal,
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
import { VERSION } from '#node/platform/runtime/version.ts';
import type { JoinToken } from './join-token.ts';

const PORT_MAX = 65_535;
const CONNECT_TIMEOUT_MS = 10_000;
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
    const {
      status,
      headers: responseHeaders,
      body: response,
    } = await exchange(stream, { body, timeoutMs: JOIN_TIMEOUT_MS });
    const parsed: unknown = JSON.parse(response.toString('utf8') || 'null');
    if (status === 200) return { body: parsed, shadow: responseHeaders[SHADOW_HEADER] ?? null };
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

/** Returns the server's CA as PEM if it is the one that the token names. */
function fetchPinnedCa(host: string, port: number, token: JoinToken): Promise<string> {
  return new Promise((resolve, reject) => {
    // Nothing is sent over this connection. The presented chain is compared with the token.
    const socket = connectTls({
      host,
      port,
      rejectUnauthorized: false,
      ALPNProtocols: ['h2'],
      minVersion: 'TLSv1.3',
    });
    const fail = (error: ClusterError): void => {
      socket.destroy();
      reject(error);
    };
    const portHint =
      port === DEFAULT_CLUSTER_PORT ? '' : ` The cluster port is normally ${DEFAULT_CLUSTER_PORT}.`;
    const failUnreachable = (reason: string, code?: string): void => {
      const remedy = isNameError(code)
        ? `Add ${host} to DNS.`
        : `Check that the gateway runs there, and allow TCP port ${port} from this machine to it.${portHint}`;
      fail(
        new ClusterError(
          'unreachable',
          `No member of a cluster answers on ${host}:${port}: ${reason}\n${remedy}`,
        ),
      );
    };
    socket.setTimeout(CONNECT_TIMEOUT_MS, () => failUnreachable(`silent for ${CONNECT_TIMEOUT_MS / 1000} s`));
    socket.once('error', ({ message, code = '' }: NodeJS.ErrnoException) => {
      const isOtherProtocol = code.startsWith('ERR_SSL_') || code === 'EPROTO';
      if (!isOtherProtocol) return failUnreachable(message, code);
      fail(
        new ClusterError(
          'unreachable',
          `${host}:${port} is not a cluster port: another service answers there.\nUse the member's cluster port (cluster.peer.port, normally ${DEFAULT_CLUSTER_PORT}).`,
        ),
      );
    });
    socket.once('secureConnect', () => {
      const presented = toDerChain(socket.getPeerCertificate(true));
      const pinnedCa = presented.find(
        (raw) => createHash('sha256').update(raw).digest('hex') === token.caSha256,
      );
      if (!pinnedCa) {
        const message = `${host}:${port} belongs to another cluster than the token, or the connection is being intercepted. Nothing was sent to it. Removing a gateway invalidates earlier tokens: make a new one.${portHint}`;
        fail(new ClusterError('foreign-authority', message));
        return;
      }
      socket.destroy();
      resolve(new X509Certificate(pinnedCa).toString());
    });
  });
}

function toDerChain(first: DetailedPeerCertificate): Buffer[] {
  const chain: Buffer[] = [];
  for (
    let current: DetailedPeerCertificate | undefined = first;
    current?.raw;
    current = current.issuerCertificate
  ) {
    if (chain.some((raw) => raw.equals(current!.raw))) break;
    chain.push(current.raw);
  }
  return chain;
}

function refusalError(refusal: JoinRefusal, detail: string, { atMs }: Candidate): ClusterError {
  const refused = (message: string): ClusterError => new ClusterError('refused', message);
  switch (refusal) {
    case 'wrong-token':
      return refused(
        'The cluster does not know this token for this role: copy the whole token, or make a new one (sealgate cluster token; for a witness with --role witness, and sealgate witness join).',
      );
    case 'expired-token':
      return refused(
        'The token has expired, an hour after it was made. Make a new one: sealgate cluster token',
      );
    case 'used-token':
      return refused('Another gateway has used this token. Make a new one: sealgate cluster token');
    case 'clock':
      return refused(
        `The clock of this machine (${new Date(atMs).toISOString()}) differs by ${detail} s from the cluster's. Set it, then join.`,
      );
    case 'older-version':
      return refused(
        `This gateway is older (${VERSION}) than the cluster (${detail}). Upgrade it, then join.`,
      );
    case 'newer-version':
      return refused(
        `This gateway is newer (${VERSION}) than the cluster (${detail}). Upgrade the cluster first.`,
      );
    case 'other-engine':
      return refused(
        detail === 'external'
          ? 'The database of the cluster is an external etcd: set cluster.external in sealgate.yaml as on the other gateways, then join with the same token.'
          : 'etcd runs inside the gateways of this cluster: take cluster.external out of sealgate.yaml, then join with the same token.',
      );
    case 'not-a-voter':
      return refused(`That gateway does not vote and cannot admit others. Ask one of: ${detail}`);
    case 'no-security-module':
      return refused(
        'The cluster key lives in the security modules of the gateways, and the settings of this one name none. Run `sealgate hsm setup`, then join with the same token.',
      );
    case 'busy':
      return new ClusterError(
        'not-now',
        'The cluster is busy with a switchover, or is replacing the keys that a removed gateway knows.',
      );
    case 'no-quorum':
      return new ClusterError('no-quorum', `The cluster can make no changes now: ${detail}`);
    case 'malformed':
      return refused('The cluster did not understand the request; do both run the same version?');
    case 'name-taken':
    case 'removed-member':
    case 'two-voters':
    case 'even-voters':
    case 'too-many-voters':
    case 'no-standby-needed':
    case 'external-engine':
      return clusterRefusalError(refusal);
  }
}
