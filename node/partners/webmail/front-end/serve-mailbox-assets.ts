/** Style and script of an open mailbox: the same for everybody, so that a browser keeps them. */
import { readFileSync } from 'node:fs';
import type { FastifyInstance } from 'fastify';

const HOUR_SECONDS = 3600;

export function serveMailboxAssets(app: FastifyInstance): void {
  const files = [
    ['mailbox.css', 'text/css; charset=utf-8'],
    ['mailbox.js', 'text/javascript; charset=utf-8'],
    ['passkey.js', 'text/javascript; charset=utf-8'],
  ] as const;
  for (const [name, type] of files) {
    const content = readFileSync(new URL(`../assets/${name}`, import.meta.url));
    app.get(`/${name}`, (_request, reply) =>
      reply.header('cache-control', `public, max-age=${HOUR_SECONDS}`).type(type).send(content),
    );
  }
}
