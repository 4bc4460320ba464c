/** What the stand-ins for commercial CAs share: an OpenSSL CA with a CRL, and an HTTPS server that can misbehave. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer, type IncomingHttpHeaders } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type OpensslCa, opensslCa } from '#test/support/gateway/openssl-ca.ts';

export interface VendorRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export interface VendorReply {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** Anything but a string is sent as JSON. */
  readonly body?: unknown;
}

export interface VendorOrder {
  readonly address: string;
  /** PEM. */
  readonly csr: string;
  /** The validated request body. */
  readonly body: Readonly<Record<string, unknown>>;
  createdAtMs: number;
  state: 'pending' | 'issued' | 'rejected' | 'revoked';
  /** PEM, and its serial number in upper-case hex. */
  certificate?: { readonly pem: string; readonly serial: string };
  revocationReason?: string | undefined;
}

export interface VendorServer {
  readonly url: string;
  /** The server's TLS certificate, as PEM. */
  readonly trust: string;
  /** Its `root` is the root of the issued certificates. */
  readonly authority: OpensslCa;
  /** The issuing CA and the root, as PEM. */
  readonly chain: readonly string[];
  readonly requests: readonly VendorRequest[];
  /** Each one would be charged for. */
  readonly orders: readonly VendorOrder[];
  /** While true, new orders and revocations wait. */
  needsApproval: boolean;
  nowMs: () => number;
  /** Overrides responses. `lost` processes the request and then drops the connection. */
  intercept: ((request: VendorRequest) => VendorReply | 'lost' | null) | null;
  order(csr: string, body: VendorOrder['body']): VendorOrder;
  issue(order: VendorOrder): void;
  revoke(order: VendorOrder, reason: string | undefined): void;
  close(): Promise<void>;
}

const CRL_CONFIG =
  '[ca]\ndefault_ca=ca\ndatabase=index\ncrlnumber=number\ndefault_md=sha256\ndefault_crl_days=7\nunique_subject=no\n';

/** `host` is the IPv4 address to listen on. */
export async function vendorServer(
  name: string,
  host: string,
  respond: (request: VendorRequest, server: VendorServer) => VendorReply,
): Promise<VendorServer> {
  const authority = opensslCa(name);
  const { run, folder } = authority;
  const read = (file: string): string => readFileSync(join(folder, file), 'latin1');
  const write = (file: string, content: string): void => writeFileSync(join(folder, file), content);
  const tlsKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', 'tls.key'];
  run([
    'req',
    '-x509',
    ...tlsKey,
    '-out',
    'tls.pem',
    '-subj',
    '/CN=api',
    '-addext',
    `subjectAltName=IP:${host}`,
  ]);
  write('index', '');
  write('number', '01\n');
  write('config', CRL_CONFIG);
  const ca = ['ca', '-config', 'config', '-cert', 'issuing.pem', '-keyfile', 'issuing.key'];

  const crls = createHttpServer((_, response) =>
    response.end(run(['crl', '-outform', 'DER'], run([...ca, '-gencrl']))),
  );
  const requests: VendorRequest[] = [];
  const api = createServer({ key: read('tls.key'), cert: read('tls.pem') }, async (incoming, response) => {
    const { method = '', headers } = incoming;
    const request = {
      method,
      headers,
      url: new URL(incoming.url ?? '', server.url),
      body: await text(incoming),
    };
    requests.push(request);
    const override = server.intercept?.(request) ?? null;
    const reply = override === null || override === 'lost' ? respond(request, server) : override;
    if (override === 'lost') return void incoming.socket.destroy();
    response.writeHead(reply.status, reply.headers);
    response.end(typeof reply.body === 'string' ? reply.body : JSON.stringify(reply.body));
  });
  await Promise.all([crls, api].map((item) => once(item.listen(0, host), 'listening')));
  const getPort = (item: typeof crls | typeof api): number => (item.address() as AddressInfo).port;

  const orders: VendorOrder[] = [];
  const server: VendorServer = {
    url: `https://${host}:${getPort(api)}`,
    trust: read('tls.pem'),
    chain: [read('issuing.pem'), read('root.pem')],
    authority,
    requests,
    orders,
    needsApproval: false,
    nowMs: Date.now,
    intercept: null,
    order(csr, body) {
      const address =
        /email:(\S+)/.exec(run(['req', '-verify', '-noout', '-text'], csr).toString())?.[1] ?? '';
      const order: VendorOrder = { address, csr, body, createdAtMs: server.nowMs(), state: 'pending' };
      orders.push(order);
      if (!server.needsApproval) server.issue(order);
      return order;
    },
    issue(order) {
      const extensions = [
        'keyUsage=critical,digitalSignature,keyEncipherment',
        'extendedKeyUsage=emailProtection',
        `subjectAltName=email:${order.address}`,
        `crlDistributionPoints=URI:http://${host}:${getPort(crls)}/issuing.crl`,
      ];
      write('extensions', extensions.join('\n'));
      const serial = `0A${randomBytes(15).toString('hex').toUpperCase()}`;
      const by = ['-CA', 'issuing.pem', '-CAkey', 'issuing.key', '-set_serial', `0x${serial}`];
      const pem = run(['x509', '-req', ...by, '-extfile', 'extensions', '-days', '30'], order.csr).toString();
      Object.assign(order, { state: 'issued', certificate: { pem, serial } });
    },
    revoke(order, revocationReason) {
      write('revoked.pem', order.certificate?.pem ?? '');
      run([...ca, '-revoke', 'revoked.pem']);
      Object.assign(order, { state: 'revoked', revocationReason });
    },
    async close() {
      for (const item of [crls, api]) item.closeAllConnections();
      await Promise.all([crls, api].map((item) => once(item.close(), 'close')));
      authority.remove();
    },
  };
  return server;
}
