/**
 * The key server over HTTP: anybody may look and nobody may change anything, so there is no session and no cookie.
 *
 * By HTTPS there is everything. By plain HTTP, on a port of its own, there is only what is signed or asked for without TLS by
 * custom: revocation lists, certificates of authorities, OCSP, and HKP.
 */
import type { Server as HttpsServer } from 'node:https';
import type { FastifyInstance } from 'fastify';
import type { ServerCertificate } from '#node/pki/tls/certificate-folder.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { createPublicApp } from '../page-kit/app.ts';
import type { KeySource } from './lookup/rate-limit.ts';
import { sendNotFound, sendText } from './responses.ts';
import { serveHkp } from './serve-hkp.ts';
import { type OcspSource, serveOcsp } from './serve-ocsp.ts';
import { servePage } from './serve-page.ts';
import {
  cachedAuthorities,
  type Publications,
  publicationAt,
  servePublications,
} from './serve-publications.ts';
import { serveWkd } from './serve-wkd.ts';

/** What all HTTP listeners of the key server are: limits, headers, and plain words for what goes wrong. */
const BODY_BYTES_MAX = 64 * 1024; // A form with an address; a question about certificates has some hundred octets.
const REQUEST_TIMEOUT_MS = 15_000; // Whoever needs longer for so little is no partner.
const PARAMETER_CHARS_MAX = 253; // A domain.

/** `tls`: whoever asks speaks TLS, to us or to a proxy. */
function httpApp(
  proxy: NonNullable<Settings['publish']>,
  { tls, certificate, log }: { tls: boolean; certificate: ServerCertificate | null; log: Log },
): FastifyInstance {
  const app = createPublicApp({
    certificate,
    isTls: tls,
    proxy,
    connections: { most: 500, perNetwork: 50 },
    limits: {
      bodyLimit: BODY_BYTES_MAX,
      requestTimeout: REQUEST_TIMEOUT_MS,
      routerOptions: { maxParamLength: PARAMETER_CHARS_MAX },
    },
  });
  app.setErrorHandler((error: Error & { statusCode?: number }, request, reply) => {
    const status = error.statusCode ?? 500;
    if (status >= 500) log.error({ error: error.message, route: request.routeOptions.url }, 'request failed');
    return sendText(reply, status, status >= 500 ? 'Temporarily unavailable.\n' : 'bad request\n');
  });
  app.setNotFoundHandler((_request, reply) => sendNotFound(reply));

  return app;
}

export interface ServerDeps extends KeySource, OcspSource {
  readonly settings: NonNullable<Settings['publish']>;
  readonly log: Log;
}

export interface RunningServer {
  readonly url: string;
  /** Null: there is no port for plain HTTP beside it. */
  readonly plainUrl: string | null;
  /** Only for a server that began with one. */
  renew(certificate: ServerCertificate): void;
  stop(): Promise<void>;
}

/** Without a certificate it speaks plain HTTP, for a proxy. */
export async function startServer(
  deps: ServerDeps,
  certificate: ServerCertificate | null = null,
): Promise<RunningServer> {
  const { settings, log } = deps;
  const { address: host, port, httpPort, behindTls } = settings;
  const authorities = cachedAuthorities(deps.keys);
  const publications: Publications = async (path) => publicationAt(await authorities(), path);

  const app = httpApp(settings, { tls: certificate !== null || behindTls, certificate, log });
  serveWkd(app, deps);
  servePage(app, deps, authorities);
  const plain = httpPort === undefined ? null : httpApp(settings, { tls: false, certificate: null, log });
  for (const one of plain === null ? [app] : [app, plain]) {
    serveHkp(one, deps);
    serveOcsp(one, deps);
    servePublications(one, '/*', publications);
  }
  const url = await app.listen({ host, port });
  return {
    url,
    plainUrl: plain && (await plain.listen({ host, port: httpPort ?? 0 })),
    renew: (renewed) => (app.server as HttpsServer).setSecureContext(renewed),
    stop: async () => void (await Promise.all([app.close(), plain?.close()])),
  };
}
