/** Fetches a cluster member's CA and checks it against the fingerprint in a join token. */
import { createHash, X509Certificate } from 'node:crypto';
import { connect as connectTls, type DetailedPeerCertificate } from 'node:tls';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import { isNameError } from '#node/cluster/membership/gateway-ports.ts';
import { DEFAULT_CLUSTER_PORT } from '#node/platform/config/cluster-settings.ts';
import type { JoinToken } from './join-token.ts';

const CONNECT_TIMEOUT_MS = 10_000;

/** Returns the server's CA as PEM if it is the one that the token names. */
export function fetchPinnedCa(host: string, port: number, token: JoinToken): Promise<string> {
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
