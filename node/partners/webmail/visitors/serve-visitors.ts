/** The pages for external users without an account: the contact page and upload links. They need no session. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { acceptForms, sendPage } from '#node/partners/page-kit/http.ts';
import { UPLOAD_TOKEN } from '#node/partners/webmail/protocol/visitor-links.ts';
import { MANAGE_UPLOAD_LINK, VERIFY_VISITOR_PASS } from '#node/partners/webmail/protocol/visitor-requests.ts';
import { serveContact } from './serve-contact.ts';
import { createFormHandler, isPending } from './serve-form.ts';
import { problemPage, revokePage, sentPage } from './visitor-pages.ts';
import { createVisitorSite, type FrontEndDependencies, type VisitorSite } from './visitor-site.ts';

/** The paths that the language selector may return to. */
export const VISITOR_PATH = /^(?:contact|upload)\/[\w-][\w.-]{0,252}(?:\/(?:code|write|sent|revoke))?$/;

type LinkRequest = FastifyRequest<{ Params: { token: string } }>;

const uploadPath = (token: string): string => `upload/${encodeURIComponent(token)}`;

export function serveVisitors(root: FastifyInstance, dependencies: FrontEndDependencies): void {
  const site = createVisitorSite(dependencies);
  const serveForm = createFormHandler(site);
  root.register(async (app) => {
    acceptForms(app);
    app.addContentTypeParser('multipart/form-data', (_request, _body, done) => done(null));
    serveContact(app, site, serveForm);
    app.route({
      method: ['GET', 'POST'],
      url: '/upload/:token',
      handler(request: LinkRequest, reply) {
        const { token } = request.params;
        const path = uploadPath(token);
        const pass = UPLOAD_TOKEN.test(token) ? { link: token } : null;
        return serveForm(request, reply, { pass, path, sentPath: `${path}/sent`, startPath: null });
      },
    });
    app.get('/upload/:token/sent', (request: LinkRequest, reply) => serveSentPage(site, request, reply));
    app.route({
      method: ['GET', 'POST'],
      url: '/upload/:token/revoke',
      handler: (request: LinkRequest, reply) => serveRevocation(site, request, reply),
    });
  });
}

async function serveSentPage(
  site: VisitorSite,
  request: LinkRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const { token } = request.params;
  const path = uploadPath(token);
  const pass = UPLOAD_TOKEN.test(token)
    ? await site.call(request, VERIFY_VISITOR_PASS, { pass: { link: token } })
    : null;
  const domain = pass?.kind === 'open' ? pass.to : pass?.domain;
  const context = await site.loadPageContext(request, `${path}/sent`, domain);
  return sendPage(reply, 200, sentPage(context, { path, startPath: null }, isPending(request)));
}

/** Nothing changes until the button is pressed, so link scanners have no effect. */
async function serveRevocation(
  site: VisitorSite,
  request: LinkRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const { token: secret } = request.params;
  const path = `${uploadPath(secret)}/revoke`;
  const link = UPLOAD_TOKEN.test(secret)
    ? await site.call(request, MANAGE_UPLOAD_LINK, { secret, revokes: request.method === 'POST' })
    : ({ kind: 'unknown' } as const);
  if (link !== null && link.kind !== 'unknown') {
    const brandedContext = await site.loadPageContext(request, path, link.domain);
    return sendPage(reply, 200, revokePage(brandedContext, path, link));
  }
  const context = await site.loadPageContext(request, path);
  return link === null
    ? sendPage(reply, 503, problemPage(context, request.method === 'POST' ? 'notRevoked' : 'unavailable'))
    : sendPage(reply, 404, problemPage(context, 'noPage'));
}
