/**
 * Serves our CAs' CRLs and certificates over HTTP (RFC 2585) at the URLs that certificates name. They are signed, so
 * plain HTTP is enough, and validating a TLS certificate must not itself require TLS (RFC 5280 §8).
 */

import { createHash } from 'node:crypto';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { Publication, PublishedCa } from '#node/partners/key-server/lookup/port.ts';
import { requestPath } from '#node/partners/page-kit/http.ts';
import { sendNotFound } from './responses.ts';

const AGE_MAX_S = 3600; // A revocation reaches all clients within an hour.
const ETAG_CHARS = 22; // 132 bits of the digest.

/** Finds a file by its URL path. */
export type PublicationFinder = (path: string) => Promise<Publication | null> | Publication | null;

export function findPublication(cas: readonly PublishedCa[], path: string): Publication | null {
  const publications = cas.flatMap(({ certificate, crl }) =>
    crl === null ? [certificate] : [crl, certificate],
  );
  return publications.find(({ paths }) => paths.includes(path)) ?? null;
}

/** Serves GET and HEAD requests for `route`, including conditional ones (RFC 9110 §13). */
export function servePublications(
  app: FastifyInstance,
  route: '/crl/*' | '/*',
  find: PublicationFinder,
): void {
  app.get(route, async (request: FastifyRequest, reply) => {
    const found = await find(requestPath(request));
    if (!found) return sendNotFound(reply);
    const etag = `"${createHash('sha256').update(found.bytes).digest('base64url').slice(0, ETAG_CHARS)}"`;
    const ageS = Math.max(0, Math.min(AGE_MAX_S, Math.floor((found.expiresAtMs - Date.now()) / 1000)));
    reply.headers({ etag, 'cache-control': `public, max-age=${ageS}` });
    if (found.modifiedMs > 0) reply.header('last-modified', new Date(found.modifiedMs).toUTCString());
    if (request.headers['if-none-match'] === etag) return reply.code(304).send();
    return reply.type(found.mediaType).send(Buffer.from(found.bytes));
  });
}
