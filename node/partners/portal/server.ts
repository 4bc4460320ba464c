/**
 * The portal over HTTP: pages for partners, made here, each decision asked of the desk.
 *
 * Routes: `answer/<link>` sign-in from a PDF, `register/<link>` choosing a password, `language`; behind a sign-in, below
 * `letter/<letter>/`: `reply`, `sent`, `earlier`, `password`, `sign-out`, whose session the desk opens each time. A post
 * from another site is refused by Fetch Metadata, by the SameSite cookie, and by the token of the form.
 */
import type { Server as HttpsServer } from 'node:https';
import fastify, { type FastifyInstance, type FastifyRequest } from 'fastify';
import { serveAssets } from '#node/partners/page-kit/serve-assets.ts';
import type { ServerCertificate } from '#node/pki/tls/certificate-folder.ts';
import { OpenConnections } from '#node/pki/tls/connection-limits.ts';
import { securityHeaders } from '#node/platform/http/security-headers.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { cookies } from './cookies.ts';
import { deadEndPage } from './pages/sign-in-page.ts';
import { type Portal, type PortalParts, plainFrame, sendPage } from './portal.ts';
import { serveLinks } from './serve-links.ts';
import { serveReplies } from './serve-replies.ts';

const STRAY_BYTES_MAX = 1024; // Where there is no page nobody has a form to send.
const FORM_BYTES_MAX = 1024 * 1024; // A kept text, percent-encoded, and a password.
const LINK_CHARS_MAX = 3000;
const REQUEST_TIMEOUT_MS = 600_000; // 25 MB over 350 kbit/s: a phone in the country.

/** Without a certificate it speaks plain HTTP. */
export async function startPortalServer(
  parts: PortalParts,
  certificate: ServerCertificate | null = null,
): Promise<{ url: string; useCertificate(renewed: ServerCertificate): void; stop(): Promise<void> }> {
  const { settings, log } = parts;
  const { address, port, trustedProxies } = settings;
  const https = certificate && { ...certificate, minVersion: 'TLSv1.2' as const };
  const options = {
    bodyLimit: STRAY_BYTES_MAX,
    requestTimeout: REQUEST_TIMEOUT_MS,
    trustProxy: trustedProxies.length > 0 ? [...trustedProxies] : false,
    forceCloseConnections: true,
    routerOptions: { maxParamLength: LINK_CHARS_MAX },
  };
  const app = https
    ? (fastify({ ...options, https }) as unknown as FastifyInstance)
    : (fastify(options) as FastifyInstance);
  const tls = https !== null || settings.behindTls;
  const isProxied = settings.behindTls || trustedProxies.length > 0;
  // A browser has six; a hospital may have many people at it behind one address.
  const connections = new OpenConnections({ most: 2000, perNetwork: isProxied ? Infinity : 500 });
  connections.admitThoseOf(app.server);
  app.addHook('preClose', async () => connections.end());
  guard(app, tls, log);
  serveAssets(app);
  const portal: Portal = { ...parts, cookies: cookies(tls) };
  serveLinks(app, portal);
  serveReplies(app, portal);
  app.get('/healthz', async () => ({ ok: true }));
  app.setNotFoundHandler((request, reply) =>
    sendPage(reply, 404, deadEndPage(plainFrame(portal, request), 'unknown')),
  );
  const url = await app.listen({ host: address, port });
  return {
    url,
    useCertificate: (renewed) => (app.server as HttpsServer).setSecureContext(renewed),
    stop: () => app.close(),
  };
}

function guard(app: FastifyInstance, tls: boolean, log: Log): void {
  app.addHook('onRoute', (route) => {
    route.bodyLimit ??= FORM_BYTES_MAX;
  });
  app.addHook('onRequest', async (request, reply) => {
    reply.headers({ ...securityHeaders(tls, null), 'cache-control': 'no-store' });
    const site = request.headers['sec-fetch-site'];
    const foreign = site !== undefined && site !== 'same-origin' && site !== 'none';
    // A link in a PDF or a mail program comes from elsewhere, and only looks.
    if (foreign && request.method !== 'GET') return reply.code(403).type('text/plain').send('forbidden\n');
  });
  app.addContentTypeParser(
    'application/x-www-form-urlencoded',
    { parseAs: 'string' },
    (_request: FastifyRequest, body: string | Buffer, done: (error: null, fields: URLSearchParams) => void) =>
      done(null, new URLSearchParams(body.toString())),
  );
  app.addContentTypeParser(
    'multipart/form-data',
    (_request: FastifyRequest, _body: unknown, done: (error: null) => void) => done(null),
  );
  app.setErrorHandler((error: Error & { statusCode?: number }, request, reply) => {
    const status = error.statusCode ?? 500;
    if (status >= 500) log.error({ error: error.message, route: request.routeOptions.url }, 'request failed');
    return reply
      .code(status)
      .type('text/plain')
      .send(status >= 500 ? 'internal error\n' : 'bad request\n');
  });
}
