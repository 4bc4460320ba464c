/** Runs the TLS handshake on a connected socket. Rejects with `SessionError`. */

import { isIP, type Socket } from 'node:net';
import type { ConnectionOptions, TLSSocket } from 'node:tls';
import { connectTls } from '#node/platform/fetch/connect-tls.ts';
import { withoutNodeAdvice } from '#node/platform/fetch/trust-options.ts';
import { formatHandshakeFailure } from '#node/storage/queue/queue-answer.ts';
import { LARGE_HELLO_FAILED, SessionError } from './session-error.ts';

/** Errors of the network rather than of TLS. */
const NETWORK_ERRORS = new Set(['ETIMEDOUT', 'EHOSTUNREACH', 'ENETUNREACH', 'ENETDOWN', 'EHOSTDOWN']);

/** Errors that a firewall can cause, as opposed to those of a certificate. The empty code is a close or a timeout. */
const INTERRUPTION = /^(?:|ECONNRESET|EPIPE|EPROTO|ERR_SSL_.*)$/;

const HYBRID_KEY_SHARE_BYTES = 1216;

export interface HandshakeOptions {
  readonly socket: Socket;
  /** The name for SNI and certificate verification. */
  readonly hostname: string;
  readonly tlsOptions: ConnectionOptions;
  /** Checks the certificate after the handshake. Returns null to proceed. */
  readonly verifyPeer?: ((socket: TLSSocket) => SessionError | null) | undefined;
  readonly timeouts: { readonly replyMs: number };
}

export function handshake({
  socket,
  hostname,
  tlsOptions,
  verifyPeer,
  timeouts,
}: HandshakeOptions): Promise<TLSSocket> {
  return new Promise((resolve, reject) => {
    const bytesBefore = socket.bytesWritten;
    const fail = (failure: SessionError): void => {
      clearTimeout(timer);
      const isLargeHello = socket.bytesWritten - bytesBefore > HYBRID_KEY_SHARE_BYTES;
      secured?.destroy();
      if (isLargeHello && INTERRUPTION.test(failure.code))
        reject(new SessionError(failure.kind, failure.message, null, LARGE_HELLO_FAILED));
      else reject(failure);
    };
    const timer = setTimeout(
      () => fail(new SessionError('timeout', 'the TLS handshake did not finish in time')),
      timeouts.replyMs,
    );
    let secured: TLSSocket | undefined;
    try {
      const servername = isIP(hostname) ? {} : { servername: hostname };
      secured = connectTls({ socket, host: hostname, ...servername, ...tlsOptions });
    } catch (error) {
      fail(new SessionError('tls', formatHandshakeFailure((error as Error).message)));
      return;
    }
    const tlsSocket = secured;
    const onClose = (): void =>
      fail(new SessionError('tls', formatHandshakeFailure('connection closed during the handshake')));
    tlsSocket.on('error', (error: NodeJS.ErrnoException) => fail(toSessionError(error)));
    tlsSocket.once('close', onClose);
    tlsSocket.once('secureConnect', () => {
      clearTimeout(timer);
      tlsSocket.off('close', onClose);
      const rejection = verifyPeer?.(tlsSocket) ?? null;
      if (rejection === null) resolve(tlsSocket);
      else fail(rejection);
    });
  });
}

function toSessionError({ code = '', message }: NodeJS.ErrnoException): SessionError {
  if (NETWORK_ERRORS.has(code)) return new SessionError('closed', message);
  // OpenSSL has one error for both causes.
  const hint = code === 'INVALID_PURPOSE' ? ', or its root CA is distrusted' : '';
  return new SessionError('tls', formatHandshakeFailure(`${withoutNodeAdvice(message)}${hint}`), null, code);
}
