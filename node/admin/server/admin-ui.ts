/** Serves the built admin UI: only the files that existed at start, and the index page for every other path. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import fastifyStatic from '@fastify/static';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { securityHeaders, styleNonce } from '#node/platform/http/security-headers.ts';

const INDEX_PAGE = 'index.html';
const MANUAL_INDEX = '/manual/contents.html';
const NONCE_PLACEHOLDER = '__STYLE_NONCE__';
const YEAR_SECONDS = 365 * 24 * 60 * 60; // Files under assets/ have a content hash in their name.

const NOT_BUILT_MESSAGE = 'The admin UI is not built. Run: npm run build --workspace admin-ui\n';

/** Whether this may be a client-side route. A path with an extension is a missing file, unless it ends in an address or a domain. */
function isPagePath(url: string): boolean {
  const path = url.split('?')[0] ?? '';
  if (/^\/(?:people|external-users|domains)\/[^/]+$/.test(path)) return true;
  return !path.startsWith('/trpc') && !/\.[a-z0-9]{1,8}$/i.test(path);
}

/** Paths relative to `root`. The index page is left out, because it needs a nonce. */
function listFiles(root: string): Set<string> {
  const entries = readdirSync(root, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => !entry.isDirectory() && entry.name !== INDEX_PAGE);
  return new Set(files.map((entry) => relative(root, join(entry.parentPath, entry.name))));
}

/** `hasFrames`: the demo mailbox shows messages in frames. */
export async function serveAdminUi(
  app: FastifyInstance,
  root: string,
  { isTls, hasFrames }: { readonly isTls: () => boolean; readonly hasFrames: boolean },
): Promise<void> {
  const indexPath = join(root, INDEX_PAGE);
  const html = existsSync(indexPath) ? readFileSync(indexPath, 'utf8') : null;

  const sendIndexPage = (reply: FastifyReply): FastifyReply => {
    if (html === null) return reply.code(503).type('text/plain').send(NOT_BUILT_MESSAGE);
    const nonce = styleNonce();
    return reply
      .headers(securityHeaders(isTls(), nonce, hasFrames))
      .header('cache-control', 'no-store')
      .type('text/html; charset=utf-8')
      .send(html.replaceAll(NONCE_PLACEHOLDER, nonce));
  };

  if (html !== null) await serveFiles(app, root);
  app.get('/', (_request, reply) => sendIndexPage(reply));
  for (const path of ['/manual', '/manual/'])
    app.get(path, (_request, reply) => reply.redirect(MANUAL_INDEX));
  app.setNotFoundHandler((request, reply) => {
    if (request.method === 'GET' && isPagePath(request.url)) return sendIndexPage(reply);
    return reply.code(404).type('text/plain').send('not found\n');
  });
}

async function serveFiles(app: FastifyInstance, root: string): Promise<void> {
  await app.register(fastifyStatic, {
    root,
    serve: false,
    index: false,
    preCompressed: true,
    setHeaders: (reply, path) => {
      const isImmutable = path.includes('/assets/');
      reply.header('cache-control', isImmutable ? `public, max-age=${YEAR_SECONDS}, immutable` : 'no-cache');
    },
    cacheControl: false,
  });
  // A request can only choose from this list. A route for each file would take several megabytes.
  const files = listFiles(root);
  app.get<{ Params: { '*': string } }>('/*', ({ params }, reply) =>
    files.has(params['*']) ? reply.sendFile(`/${params['*']}`) : reply.callNotFound(),
  );
}
