/** What all HTTP listeners of the key server are: limits, headers, and plain words for what goes wrong. */
import fastify, { type FastifyInstance } from 'fastify';
import type { ServerCertificate } from '#node/pki/tls/certificate-folder.ts';
import { OpenConnections } from '#node/pki/tls/connection-limits.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { securityHeaders } from '#node/platform/http/security-headers.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { sendNothing, sendText } from './plain-answers.ts';

const BODY_BYTES_MAX = 64 * 1024; // A form with an address; a question about certificates has some hundred octets.
const REQUEST_TIMEOUT_MS = 15_000; // Whoever needs longer for so little is no partner.
const PARAMETER_CHARS_MAX = 253; // A domain.

/** `tls`: whoever asks speaks TLS, to us or to a proxy. */
export function httpApp(
  { trustedProxies, behindTls }: NonNullable<Settings['publish']>,
  { tls, certificate, log }: { tls: boolean; certificate: ServerCertificate | null; log: Log },
): FastifyInstance {
  const options = {
    bodyLimit: BODY_BYTES_MAX,
    requestTimeout: REQUEST_TIMEOUT_MS,
    trustProxy: trustedProxies.length > 0 ? [...trustedProxies] : false,
    forceCloseConnections: true,
    routerOptions: { maxParamLength: PARAMETER_CHARS_MAX },
  };
  const https = certificate && { ...certificate, minVersion: 'TLSv1.2' as const };
  // The type of an app over TLS differs in its raw server only.
  const app = https
    ? (fastify({ ...options, https }) as unknown as FastifyInstance)
    : (fastify(options) as FastifyInstance);
  const isProxied = behindTls || trustedProxies.length > 0;
  const connections = new OpenConnections({ most: 500, perNetwork: isProxied ? Infinity : 50 });
  connections.admitThoseOf(app.server);
  app.addHook('preClose', async () => connections.end());
  const headers = securityHeaders(tls, null);
  app.addHook('onRequest', async (_request, reply) => {
    reply.headers({ ...headers, 'cache-control': 'no-store' });
  });
  app.setErrorHandler((error: Error & { statusCode?: number }, request, reply) => {
    const status = error.statusCode ?? 500;
    if (status >= 500) log.error({ error: error.message, route: request.routeOptions.url }, 'request failed');
    return sendText(reply, status, status >= 500 ? 'Not available at the moment.\n' : 'bad request\n');
  });
  app.setNotFoundHandler((_request, reply) => sendNothing(reply));
  app.get('/healthz', async () => ({ ok: true }));
  return app;
}
