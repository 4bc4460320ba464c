/** A web server that speaks HTTPS while it has a certificate and plain HTTP otherwise, and switches without closing its port. */
import { lookup } from 'node:dns/promises';
import type { RequestListener } from 'node:http';
import { Server as HttpsServer } from 'node:https';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { TLSSocket, type TlsOptions } from 'node:tls';
import fastify, { type FastifyInstance, type FastifyServerOptions } from 'fastify';

const KEEP_ALIVE_MS = 72_000; // Fastify's default, which is longer than the idle timeout of common load balancers.

/** PEM. */
export type KeyPair = Required<Pick<TlsOptions, 'cert' | 'key'>>;

class SwitchableServer extends HttpsServer {
  readonly #tlsOptions: TlsOptions;
  #isTls = false;

  constructor(tlsOptions: TlsOptions, handleRequest: RequestListener) {
    super(tlsOptions, (request, response) => {
      // A connection from before a switch gets the response that it is waiting for, and no other.
      if (request.socket instanceof TLSSocket === this.#isTls) handleRequest(request, response);
      else request.socket.destroy();
    });
    this.#tlsOptions = tlsOptions;
    // Node.js begins the handshake on `connection`, and parses HTTP on `secureConnection`.
    const [beginHandshake] = this.listeners('connection') as [(socket: Socket) => void];
    this.off('connection', beginHandshake);
    this.on('connection', (socket: Socket) => {
      if (this.#isTls) beginHandshake.call(this, socket);
      else this.emit('secureConnection', socket);
    });
  }

  get isTls(): boolean {
    return this.#isTls;
  }

  /** Applies to new connections; null turns TLS off. Throws, and changes nothing, if TLS cannot use the certificate. */
  useCertificate(certificate: KeyPair | null): void {
    if (certificate)
      this.setSecureContext({ ...this.#tlsOptions, cert: certificate.cert, key: certificate.key });
    this.#isTls = certificate !== null;
  }
}

export type SwitchableApp = FastifyInstance & { readonly server: SwitchableServer };

export function createSwitchableApp(
  options: FastifyServerOptions,
  tlsOptions: TlsOptions,
  certificate: KeyPair | null,
): SwitchableApp {
  const app = fastify({
    ...options,
    serverFactory(handleRequest) {
      const server = new SwitchableServer(tlsOptions, handleRequest);
      server.keepAliveTimeout = KEEP_ALIVE_MS;
      server.requestTimeout = options.requestTimeout ?? 0;
      server.useCertificate(certificate);
      return server;
    },
  });
  return app as unknown as SwitchableApp; // Fastify's type does not follow the factory.
}

/** Returns the URL, with the port that was actually bound. */
export async function listen(app: SwitchableApp, host: string, port: number): Promise<string> {
  const url = await app.listen({ host, port });
  if (host === 'localhost') await listenOnOtherAddresses(app.server, host);
  return app.server.isTls ? url.replace('http:', 'https:') : url;
}

/** `localhost` has an IPv4 and an IPv6 address. Fastify binds both only for a server that it has created itself. */
async function listenOnOtherAddresses(server: SwitchableServer, host: string): Promise<void> {
  const { address: boundAddress, port } = server.address() as AddressInfo;
  for (const { address } of await lookup(host, { all: true })) {
    if (address === boundAddress) continue;
    const extraServer = createServer({ noDelay: true }, (socket) => server.emit('connection', socket));
    server.once('close', () => extraServer.close());
    // The machine may lack that IP version.
    await new Promise<unknown>((resolve) =>
      extraServer.on('error', resolve).listen(port, address, () => resolve(null)),
    );
  }
}
