/**
 * Serves our own CAs' CRLs and certificates to anyone, without a key server: under `/crl/` on the admin port and, if
 * `web.crl` is set, on a dedicated port. That port also answers ACME challenges.
 */

import { fastify } from 'fastify';
import type { ChallengePort } from '#node/partners/key-server/lookup/port.ts';
import { serveChallenges } from '#node/partners/key-server/serve-challenges.ts';
import { type PublicationFinder, servePublications } from '#node/partners/key-server/serve-publications.ts';
import { NO_ROUTE_SCHEMAS } from '#node/platform/http/no-route-schemas.ts';
import { requireProxyProtocol } from '#node/platform/proxy-protocol/listener.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';

const REQUEST_TIMEOUT_MS = 10_000; // Requests have no body, so a legitimate client needs no longer.
const CONNECTIONS_MAX = 200;

/** Starts the server on the dedicated port. Returns null if none is configured. */
export async function startPublicServer(
  { settings, log }: Pick<ProcessContext, 'settings' | 'log'>,
  publications: PublicationFinder,
  challenges: ChallengePort,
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
  requireProxyProtocol(app.server, crl.proxyProtocol, log);
  serveChallenges(app, async (_client, token) => {
    const value = await challenges.keyAuthorization({ token });
    return value === null ? { kind: 'not-found' } : { kind: 'found', value };
  });
  servePublications(app, '/*', publications);
  const url = await app.listen({ host: crl.address, port: crl.port });
  log.info({ url }, 'revocation lists');
  return { stop: () => app.close() };
}
