/**
 * An ACME test server that validates email addresses, written from RFC 8555 and RFC 8823. It checks every signature,
 * nonce and binding, and OpenSSL issues the certificates. The caller carries its emails in both directions.
 */
import { X509Certificate } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { AcmeAccounts, type Payload, problem } from './acme-accounts.ts';
import {
  authorizationBody,
  newOrder,
  type Order,
  orderBody,
  parseChallengeResponse,
  validateOrder,
} from './acme-orders.ts';
import { issuingServer } from './issuing-server.ts';

const FROM = 'acme-challenge-2i211oi@ca.example';

export interface ChallengeMail {
  readonly from: string;
  readonly to: string;
  readonly subject: string;
}

export interface AcmeReply {
  readonly status: number;
  readonly type?: string;
  readonly detail?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface AcmeServer {
  readonly url: string;
  readonly from: string;
  /** The issuer of the server's own TLS certificate, as PEM. */
  readonly trust: string;
  /** The root of the certificates that it issues, as PEM. */
  readonly root: Buffer;
  readonly orders: readonly Order[];
  readonly contacts: readonly string[];
  /** Overrides the responses to the next requests for a resource; null restores normal behaviour. */
  answerWith(reply: ((resource: string) => AcmeReply | null) | null): void;
  /** How it joins the parts of the token: RFC 8823 leaves that open. */
  join(encoding: 'octets' | 'text'): void;
  /** Receives a reply to a challenge (RFC 8823 §3.2). Its DKIM signature is not checked here. */
  receive(mail: string): void;
  close(): Promise<void>;
}

type AcmeResponse = readonly [
  status: number,
  body: Payload | string,
  headers?: Readonly<Record<string, string>> | undefined,
];

/** `send` delivers the challenge email to the user. */
export async function acmeServer(send: (mail: ChallengeMail) => void): Promise<AcmeServer> {
  const ca = issuingServer('Acme Ltd');
  const { file } = ca;
  const accounts = new AcmeAccounts();
  const orders: Order[] = [];
  let replyTo: (resource: string) => AcmeReply | null = () => null;
  let joined: 'octets' | 'text' = 'octets';
  let origin = '';

  async function handleRequest(request: IncomingMessage): Promise<AcmeResponse> {
    const [resource = '', id = ''] = (request.url ?? '').slice(1).split('/');
    const reply = replyTo(resource);
    if (reply) {
      return [reply.status, problem(reply.type ?? 'serverInternal', reply.detail ?? ''), reply.headers];
    }
    if (resource === 'nonce') return [200, ''];
    if (resource === 'directory') {
      const [newNonce, newAccount, newOrder, revokeCert] = ['nonce', 'account', 'order', 'revoke'].map(
        (name) => `${origin}/${name}`,
      );
      return [200, { newNonce, newAccount, newOrder, revokeCert }];
    }
    if (request.headers['content-type'] !== 'application/jose+json') return [415, problem('malformed', '')];
    const url = `${origin}${request.url}`;
    const signed = accounts.read(url, (await buffer(request)).toString('latin1'));
    if ('refused' in signed) return [400, signed.refused];
    if (resource === 'account') {
      const refused = accounts.register(url, signed);
      return refused ? [401, refused] : [201, {}, { location: `${origin}/account/${signed.account}` }];
    }
    if (resource === 'order' && id === '') {
      const order = newOrder(signed);
      if (!order) return [400, problem('unsupportedIdentifier', 'mail addresses only')];
      const number = orders.push(order) - 1;
      return [201, orderBody(order, origin, number), { location: `${origin}/order/${number}` }];
    }
    if (resource === 'revoke') {
      const der = Buffer.from(String(signed.payload.certificate), 'base64url');
      const issued = orders.find(
        ({ certificate }) => certificate && new X509Certificate(certificate).raw.equals(der),
      );
      if (issued?.account !== signed.account) return [403, problem('unauthorized', 'Not yours')];
      if (issued.revokedFor !== undefined) return [400, problem('alreadyRevoked', '')];
      issued.revokedFor = Number(signed.payload.reason ?? 0);
      return [200, ''];
    }
    const order = orders[Number(id)];
    if (order?.account !== signed.account) return [404, problem('malformed', 'No such order')];
    return advanceOrder(order, resource, id, signed.payload);
  }

  function advanceOrder(order: Order, resource: string, id: string, payload: Payload): AcmeResponse {
    switch (resource) {
      case 'authorization':
        if (order.status === 'pending') {
          // RFC 8823 §3 (4.): after the response.
          setImmediate(send, { from: FROM, to: order.address, subject: `ACME: ${order.parts[0]}` });
        }
        return [200, authorizationBody(order, origin, id, FROM)];
      case 'challenge':
        order.hasClientReplied = true;
        validateOrder(order, joined);
        return [200, { status: 'processing' }];
      case 'certificate':
        return [200, order.certificate, { 'content-type': 'application/pem-certificate-chain' }];
      case 'finalize':
        if (order.status !== 'ready') return [403, problem('orderNotReady', '')];
        ca.answer(Buffer.from(String(payload.csr), 'base64url'));
        order.certificate = `${file('issued.pem')}${file('issuing.pem')}`;
        order.status = 'valid';
    }
    return [200, orderBody(order, origin, id)];
  }

  const tls = { key: file('tls.key'), cert: file('tls.pem') };
  const server = createServer(tls, async (request, response) => {
    const [status, body, headers] = await handleRequest(request);
    response.writeHead(status, { 'replay-nonce': accounts.nonce(), ...headers });
    response.end(typeof body === 'string' ? body : JSON.stringify(body));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  origin = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    url: `${origin}/directory`,
    from: FROM,
    trust: file('tls.pem').toString(),
    root: ca.root,
    orders,
    contacts: accounts.contacts,
    answerWith(reply) {
      replyTo = reply ?? (() => null);
    },
    join(encoding) {
      joined = encoding;
    },
    receive(mail) {
      const { token, response } = parseChallengeResponse(mail);
      const order = orders.find(({ parts }) => parts[0] === token);
      if (!order || order.response !== null) throw new Error(`not asked for, or answered before: ${mail}`);
      order.response = response;
      validateOrder(order, joined);
    },
    async close() {
      await new Promise((resolve) => server.close(resolve));
      ca.remove();
    },
  };
}
