/** Mutual TLS with a webmail server. Each side pins the other's certificate, whoever issued it. */

import { createHash } from 'node:crypto';
import type { Socket } from 'node:net';
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls';
import type { WebmailTls } from '#node/mail/routing/mailer-table.ts';

export class WrongServerError extends Error {}

const optionsOf = ({ identity }: WebmailTls): ConnectionOptions => ({
  cert: identity.certificate,
  key: identity.key,
  rejectUnauthorized: false, // The fingerprint is checked below, before any data is sent.
  minVersion: 'TLSv1.3',
});

/** Rejects and closes the socket on a timeout or an unexpected certificate. */
export function securedSocket(socket: Socket, tls: WebmailTls, timeoutMs: number): Promise<TLSSocket> {
  return new Promise((resolve, reject) => {
    const secured = connect({ socket, ...optionsOf(tls) });
    const fail = (error: Error): void => {
      clearTimeout(timer);
      secured.destroy();
      reject(error);
    };
    const timer = setTimeout(() => fail(new Error('the TLS handshake did not finish in time')), timeoutMs);
    secured.once('error', fail);
    secured.once('close', () => fail(new Error('closed during the TLS handshake')));
    secured.once('secureConnect', () => {
      const { raw } = secured.getPeerCertificate();
      const found = createHash('sha256')
        .update(raw ?? Buffer.alloc(0))
        .digest('hex');
      if (found !== tls.fingerprint)
        return fail(new WrongServerError('a different server answers at this address'));
      clearTimeout(timer);
      secured.removeAllListeners('close');
      secured.off('error', fail);
      resolve(secured);
    });
  });
}
