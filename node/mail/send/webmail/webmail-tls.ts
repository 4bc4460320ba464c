/** Mutual TLS with a webmail server. Each side pins the other's certificate, whoever issued it. */

import { hash } from 'node:crypto';
import type { Socket } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';
import type { WebmailTls } from '#node/mail/routing/mailer-table.ts';

export class WrongServerError extends Error {}

/** Rejects and closes the socket on a timeout or an unexpected certificate. */
export function upgradeToPinnedTls(socket: Socket, tls: WebmailTls, timeoutMs: number): Promise<TLSSocket> {
  return new Promise((resolve, reject) => {
    const secured = connect({
      socket,
      cert: tls.identity.certificate,
      key: tls.identity.key,
      rejectUnauthorized: false, // The fingerprint is checked below, before any data is sent.
      minVersion: 'TLSv1.3',
    });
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
      if (hash('sha256', raw ?? Buffer.alloc(0)) !== tls.fingerprint)
        return fail(new WrongServerError('a different server answers at this address'));
      clearTimeout(timer);
      secured.removeAllListeners('close');
      secured.off('error', fail);
      resolve(secured);
    });
  });
}
