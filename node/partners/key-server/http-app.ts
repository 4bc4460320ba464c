/** What all HTTP listeners of the key server are: limits, headers, and plain words for what goes wrong. */
import type { ServerCertificate } from '#node/pki/tls/certificate-folder.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { sendNothing, sendText } from './plain-answers.ts';
import { type FastifyInstance } from 'fastify';
import { createPublicApp } from '../page-kit/app.ts';

const BODY_BYTES_MAX = 64 * 1024; // A form with an address; a question about certificates has some hundred octets.
const REQUEST_TIMEOUT_MS = 15_000; // Whoever needs longer for so little is no partner.
const PARAMETER_CHARS_MAX = 253; // A domain.

/** `tls`: whoever asks speaks TLS, to us or to a proxy. */
export function httpApp(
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
    return sendText(reply, status, status >= 500 ? 'Not available at the moment.\n' : 'bad request\n');
  });
  app.setNotFoundHandler((_request, reply) => sendNothing(reply));

  return app;
}
