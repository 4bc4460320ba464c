import {
  type ConnectionOptions,
  checkServerIdentity,
  connect,
  type PeerCertificate,
  type TLSSocket,
} from 'node:tls';

type IdentityCheck = (host: string, peer: PeerCertificate, socket?: TLSSocket) => Error | undefined;

/** Like `tls.connect`, but `checkServerIdentity` also receives the socket, which has the server's complete chain. */
export function connectTls(options: ConnectionOptions): TLSSocket {
  const check: IdentityCheck = options.checkServerIdentity ?? checkServerIdentity;
  const socket: TLSSocket = connect({
    ...options,
    checkServerIdentity: (host, peer) => check(host, peer, socket),
  });
  return socket;
}
