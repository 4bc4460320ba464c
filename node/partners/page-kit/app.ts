/** The HTTP server of a public site: TLS, connection limits, security headers and static files. */

import { readFileSync } from 'node:fs';
import type { FastifyInstance, FastifyServerOptions } from 'fastify';
import { contrastColour } from '#domain/kernel/colour.ts';
import { OpenConnections } from '#node/pki/tls/connection-limits.ts';
import type { SniCallback } from '#node/pki/tls/listener-certificate.ts';
import { createSwitchableApp, type KeyPair, type SwitchableApp } from '#node/pki/tls/switchable-app.ts';
import type { DrillResponder } from '#node/platform/http/drill-responder.ts';
import { NO_ROUTE_SCHEMAS } from '#node/platform/http/no-route-schemas.ts';
import { securityHeaders } from '#node/platform/http/security-headers.ts';
import { requireProxyProtocol } from '#node/platform/proxy-protocol/listener.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const DAY_SECONDS = 86_400;

/** A browser opens six connections, and a hospital may have many users behind one address. */
export const BROWSER_CONNECTIONS = { total: 2000, perNetwork: 500 };
/** Enough for 25 MB at 350 kbit/s: a phone with poor reception. */
export const UPLOAD_TIMEOUT_MS = 600_000;

export interface PublicAppOptions {
  /** For a site that the failover drill tests. */
  readonly drill?: DrillResponder | undefined;
  /** Null for plain HTTP. */
  readonly certificate: KeyPair | null;
  readonly SNICallback?: SniCallback | undefined;
  /** Browsers reach this listener through a proxy that terminates TLS, so it sends the headers for HTTPS. */
  readonly isBehindTls: boolean;
  /** The site's settings, which all its listeners share. */
  readonly proxy: {
    /** The site has a TLS proxy. Unlike `isBehindTls`, this also holds for the key server's plain HTTP listener. */
    readonly behindTls: boolean;
    readonly trustedProxies: readonly string[];
    readonly proxyProtocol?: readonly string[] | undefined;
  };
  readonly log: Log;
  /** The limit per network does not apply behind an HTTP proxy. */
  readonly connections: { readonly total: number; readonly perNetwork: number };
  readonly limits: Pick<FastifyServerOptions, 'bodyLimit' | 'requestTimeout' | 'routerOptions'>;
}

export function createPublicApp(options: PublicAppOptions): SwitchableApp {
  const { drill, certificate, SNICallback, isBehindTls, proxy, log, connections, limits } = options;
  const hasProxies = proxy.trustedProxies.length > 0;
  const trustProxy = hasProxies && [...proxy.trustedProxies];
  const serverOptions = {
    ...limits,
    trustProxy,
    forceCloseConnections: true,
    schemaController: NO_ROUTE_SCHEMAS,
  };
  const app = createSwitchableApp(serverOptions, { minVersion: 'TLSv1.2', SNICallback }, certificate);
  const isProxied = proxy.behindTls || hasProxies;
  const perNetwork = isProxied ? Infinity : connections.perNetwork;
  const openConnections = new OpenConnections({ ...connections, perNetwork });
  openConnections.attachTo(app.server);
  requireProxyProtocol(app.server, proxy.proxyProtocol, log);
  app.addHook('preClose', async () => openConnections.closeAll());
  app.addHook('onRequest', async (_request, reply) => {
    reply.headers(securityHeaders(app.server.isTls || isBehindTls, null)).header('cache-control', 'no-store');
  });
  app.get('/healthz', (request, reply) => {
    const { status = 200, headers = {} } = drill?.(request.headers) ?? {};
    return reply
      .code(status)
      .headers(headers)
      .send({ ok: status === 200 });
  });
  return app;
}

/** Serves a style sheet or a script under its file name. */
export function serveStatic(app: FastifyInstance, file: URL, maxAgeSeconds: number): void {
  const content = readFileSync(file);
  const name = file.pathname.slice(file.pathname.lastIndexOf('/'));
  const type = `${name.endsWith('.css') ? 'text/css' : 'text/javascript'}; charset=utf-8`;
  app.get(name, (_request, reply) =>
    reply.header('cache-control', `public, max-age=${maxAgeSeconds}`).type(type).send(content),
  );
}

/** The style sheet and scripts of every page, and the organisation's colour. */
export function serveAssets(app: FastifyInstance): void {
  for (const name of ['portal.css', 'portal.js', 'attachments.js'])
    serveStatic(app, new URL(`./assets/${name}`, import.meta.url), DAY_SECONDS);
  app.get<{ Params: { colour: string } }>('/look/:colour(^[0-9a-f]{6}$).css', (request, reply) => {
    const { colour } = request.params;
    return reply
      .header('cache-control', `public, max-age=${DAY_SECONDS}`)
      .type('text/css; charset=utf-8')
      .send(`:root{--brand:#${colour};--on-brand:${contrastColour(`#${colour}`)}}\n`);
  });
}
