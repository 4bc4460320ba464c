/**
 * An EST server for tests, written from RFC 7030 §4: HTTPS with Basic authentication; OpenSSL issues the certificates and
 * wraps them.
 */
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import { issuingServer } from './issuing-server.ts';

export const EST_USER = { name: 'gateway', password: 'correct horse' };

interface EstRequest {
  readonly operation: string;
  readonly contentType: string | undefined;
  /** The subject of the TLS client certificate. */
  readonly peer: string | undefined;
  /** PKCS#10, DER. */
  readonly request: Buffer;
}

export interface EstReply {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

export interface EstServer {
  readonly url: string;
  /** The issuer of the server's own TLS certificate, as PEM. */
  readonly trust: string;
  /** The root of the certificates that it issues, as PEM. */
  readonly root: Buffer;
  /** The certificate requests so far. */
  readonly requests: readonly EstRequest[];
  /** A client certificate and key for this server, as PEM. */
  readonly client: string;
  /** Sets the required CSR attributes (§4.5.2), in base64. */
  requireAttributes(attributes: string): void;
  /** Overrides the responses to the next requests; null responds with a certificate. */
  answerWith(reply: ((operation: string) => EstReply | null) | null): void;
  /** Its response to another request. `names`: whether the certificate has the requested names. */
  certificateFor(request: Buffer, names?: boolean): string;
  run(args: readonly string[], input?: Buffer | string): Buffer;
  close(): Promise<void>;
}

export async function estServer(): Promise<EstServer> {
  const ca = issuingServer('Est Ltd');
  const { run, file } = ca;
  ca.issue('client', null);
  /** §4.2.3: a certs-only message, in base64. */
  const toPkcs7 = (...names: readonly string[]): string => {
    const files = names.flatMap((name) => ['-certfile', name]);
    return run(['crl2pkcs7', '-nocrl', '-outform', 'DER', ...files])
      .toString('base64')
      .replace(/.{76}/g, '$&\r\n');
  };
  const certificateFor = (request: Buffer, names = true): string => {
    ca.answer(request, names);
    return toPkcs7('issued.pem');
  };

  const requests: EstRequest[] = [];
  let attributes = '';
  let replyTo: (operation: string) => EstReply | null = () => null;
  const basic = `Basic ${Buffer.from(`${EST_USER.name}:${EST_USER.password}`).toString('base64')}`;
  const tls = { key: file('tls.key'), cert: file('tls.pem') };
  const server = createServer(
    { ...tls, requestCert: true, rejectUnauthorized: false },
    async (request, response) => {
      const body = (await buffer(request)).toString('latin1');
      const operation = /^\/\.well-known\/est\/(?:mail|second)\/(\w+)$/.exec(request.url ?? '')?.[1] ?? '';
      const respond = (status: number, headers: Readonly<Record<string, string>>, text: string): void => {
        response.writeHead(status, headers);
        response.end(text);
      };
      const certificates = { 'content-type': 'application/pkcs7-mime; smime-type=certs-only' };
      if (operation === 'csrattrs') return respond(attributes ? 200 : 204, {}, attributes);
      if (operation === 'cacerts') return respond(200, certificates, toPkcs7('root.pem', 'issuing.pem'));
      if (!/^simple(re)?enroll$/.test(operation) || request.method !== 'POST') return respond(404, {}, '');
      if (request.headers.authorization !== basic) {
        return respond(401, { 'www-authenticate': 'Basic realm="est"' }, '');
      }
      const der = run(['base64', '-d'], body);
      const peer = (request.socket as TLSSocket).getPeerCertificate().subject?.CN;
      requests.push({
        operation,
        contentType: request.headers['content-type'],
        request: der,
        peer: String(peer),
      });
      const reply = replyTo(operation);
      if (reply) return respond(reply.status, reply.headers ?? {}, reply.body ?? '');
      return respond(200, certificates, certificateFor(der));
    },
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `https://127.0.0.1:${(server.address() as AddressInfo).port}/.well-known/est/mail`,
    trust: file('tls.pem').toString(),
    root: ca.root,
    requests,
    client: `${file('client.pem')}${file('client.key')}`,
    requireAttributes(required) {
      attributes = required;
    },
    answerWith(reply) {
      replyTo = reply ?? (() => null);
    },
    certificateFor,
    run,
    async close() {
      await new Promise((resolve) => server.close(resolve));
      ca.remove();
    },
  };
}
