/**
 * Revocation lists and certificates of our own authorities for anybody, without a key server: on the page's own port below
 * `/crl/`, and, when `web.crl` is set, on a port that serves nothing else.
 */
import { fastify } from 'fastify';
import { type Publications, servePublications } from '#node/partners/key-server/serve-publications.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { NO_ROUTE_SCHEMAS } from './no-route-schemas.ts';

const REQUEST_TIMEOUT_MS = 10_000; // A request has no body; whoever needs longer is no partner.
const CONNECTIONS_MAX = 200;

/** The port that serves nothing else; null when none is set. */
export async function startPublicServer(
  { settings, log }: ProcessContext,
  find: Publications,
): Promise<{ stop(): Promise<void> } | null> {
  const { crl } = settings.web;
  if (!crl) return null;
  const app = fastify({
    requestTimeout: REQUEST_TIMEOUT_MS,
    forceCloseConnections: true,
    bodyLimit: 1024,
    schemaController: NO_ROUTE_SCHEMAS,
  });
  app.server.maxConnections = CONNECTIONS_MAX;
  servePublications(app, '/*', find);
  const url = await app.listen({ host: crl.address, port: crl.port });
  log.info({ url }, 'revocation lists');
  return { stop: () => app.close() };
}
