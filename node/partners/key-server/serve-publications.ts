/**
 * Revocation lists and certificates of our own authorities over HTTP (RFC 2585), at the addresses that stand in certificates.
 * They are signed, so plain HTTP does: a program that checks TLS certificates must not need TLS for it (RFC 5280 §8).
 */

import { createHash } from 'node:crypto';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import type {
  Publication,
  PublicKeysPort,
  PublishedAuthority,
} from '#node/partners/key-server/lookup/port.ts';
import { pathOf } from '#node/partners/page-kit/http.ts';
import { sendNotFound } from './responses.ts';

/**
 * Our own authorities as `publish` knows them: asked for again after some seconds at the soonest, however many strangers want
 * a list. While the inside is away the last ones serve, which are signed and say until when they are good.
 */
const CACHE_MS = 5_000;

export function cachedAuthorities(
  keys: Pick<PublicKeysPort, 'authorities'>,
  nowMs: () => number = () => performance.now(),
): () => Promise<readonly PublishedAuthority[]> {
  let revision: number | null = null;
  let known: readonly PublishedAuthority[] = [];
  let fetchedAtMs = -Infinity;
  let refreshing: Promise<void> = Promise.resolve();

  async function refresh(): Promise<void> {
    const result = await keys.authorities({ known: revision });
    if (result === null) return;
    ({ revision, authorities: known } = result);
  }

  return async () => {
    if (nowMs() - fetchedAtMs >= CACHE_MS) {
      fetchedAtMs = nowMs();
      refreshing = refresh();
    }
    await refreshing.catch((error: Error) => {
      fetchedAtMs = -Infinity;
      if (revision === null) throw Object.assign(error, { statusCode: 503 }); // There is nothing to serve yet.
    });
    return known;
  };
}

const AGE_MAX_S = 3600; // A revocation is seen by everybody within an hour.

/** By the path of the URL; null: there is no such thing. */
export type Publications = (path: string) => Promise<Publication | null> | Publication | null;

export function publicationAt(authorities: readonly PublishedAuthority[], path: string): Publication | null {
  const all = authorities.flatMap(({ certificate, list }) =>
    list === null ? [certificate] : [list, certificate],
  );
  return all.find(({ paths }) => paths.includes(path)) ?? null;
}

/** Answers GET and HEAD below `under`, from caches where the asker has them (RFC 9110 §13). */
export function servePublications(app: FastifyInstance, under: '/crl/*' | '/*', find: Publications): void {
  app.get(under, async (request: FastifyRequest, reply) => {
    const found = await find(pathOf(request));
    if (!found) return sendNotFound(reply);
    const tag = `"${createHash('sha256').update(found.bytes).digest('base64url').slice(0, 22)}"`;
    const ageS = Math.max(0, Math.min(AGE_MAX_S, Math.floor((found.untilMs - Date.now()) / 1000)));
    reply.headers({ etag: tag, 'cache-control': `public, max-age=${ageS}` });
    if (found.modifiedMs > 0) reply.header('last-modified', new Date(found.modifiedMs).toUTCString());
    if (request.headers['if-none-match'] === tag) return reply.code(304).send();
    return reply.type(found.mediaType).send(Buffer.from(found.bytes));
  });
}
