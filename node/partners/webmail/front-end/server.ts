/** Webmail's HTTP server: serves the sign-in page and proxies everything after signing in, unchanged, to the session's process. */

import type { FastifyReply, FastifyRequest } from 'fastify';
import { isLanguage } from '#domain/kernel/language.ts';
import {
  BROWSER_CONNECTIONS,
  createPublicApp,
  serveAssets,
  serveStatic,
  UPLOAD_TIMEOUT_MS,
} from '#node/partners/page-kit/app.ts';
import { DEFAULT_BRANDING, type PageContext } from '#node/partners/page-kit/frame.ts';
import {
  acceptForms,
  isCrossSiteNavigation,
  rejectCrossSitePosts,
  relativeRoot,
  requestPath,
  sendError,
  sendPage,
} from '#node/partners/page-kit/http.ts';
import { readFields } from '#node/partners/page-kit/upload.ts';
import { unsentTextPage } from '#node/partners/webmail/pages/compose-pages.ts';
import { pdfSignInPage } from '#node/partners/webmail/pages/pdf-pages.ts';
import {
  redirectPage,
  type SignInError,
  signInPage,
  welcomePage,
} from '#node/partners/webmail/pages/sign-in-pages.ts';
import { MAILBOX_NAME } from '#node/partners/webmail/protocol/delivery.ts';
import {
  INVITATION_ROUTE,
  INVITATION_TOKEN_CHARS_MAX,
  readInvitation,
} from '#node/partners/webmail/protocol/invitation-link.ts';
import { serveVisitors, VISITOR_PATH } from '#node/partners/webmail/visitors/serve-visitors.ts';
import type { DrillResponder } from '#node/platform/http/drill-responder.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { withHostCertificates } from './domain-hosts.ts';
import type { FrontEndConfig, FrontEndParent, SessionHandle } from './front-end-calls.ts';
import { serveCode } from './serve-code.ts';
import { serveForgot } from './serve-forgot.ts';
import { serveLinks } from './serve-link.ts';
import { servePdfLinks } from './serve-pdf-link.ts';
import { RECALL_PATH, serveRecall } from './serve-recall.ts';
import { proxyRequest } from './session-proxy.ts';
import { attemptSignIn, PASSWORD_CHARS_MAX } from './sign-in.ts';
import { getSharedSettings, type Site } from './site.ts';
import { createVisitors, readAddressField } from './visitor.ts';

/** Limits concurrent reads of anonymous forms, each of which may take a few MB. */
const CONCURRENT_READS_MAX = 10;
let activeReads = 0;

/** Detects a plain form post. The script keeps its own copy of the text and needs an immediate response. */
function isComposePost({ method, url, headers }: FastifyRequest): boolean {
  const isPage = headers.accept?.includes('text/html') === true;
  const isForm = headers['content-type']?.startsWith('multipart/form-data') === true;
  return (
    method === 'POST' &&
    isPage &&
    isForm &&
    /^\/(?:write|draft)(?:\?|$)/.test(url) &&
    activeReads < CONCURRENT_READS_MAX
  );
}

async function returnUnsentText(
  request: FastifyRequest,
  reply: FastifyReply,
  pageContext: PageContext,
): Promise<FastifyReply> {
  activeReads += 1;
  try {
    const fields = await readFields(request.raw, request.headers);
    return sendPage(reply, 401, unsentTextPage(pageContext, fields));
  } finally {
    activeReads -= 1;
  }
}

const FORM_BYTES_MAX = 64 * 1024;
const ASSET_MAX_AGE_SECONDS = 3600;
/** The page that asks for a PDF's password. */
const PDF_SIGN_IN_PATH = /^pdf\/[0-9a-f]{32}\/[A-Za-z0-9._-]{1,250}$/;
/** Only paths on this server, never another host. */
const NEXT_PATH = /^(?:inbox|sent|account|letters\/[A-Za-z0-9._-]{1,250})$/;
const parseLinkedItem = (path: string): string | null =>
  NEXT_PATH.test(path) ? (/^letters\/(.+)$/.exec(path)?.[1] ?? null) : null;
const ACCOUNT_PATH = /^(?:password|account(?:\/[a-z-]{1,20})?|second|forgot|code|[mp]\/[A-Za-z0-9]{20})$/;

/** The pages that a session redirects to when it ends itself. */
const SESSION_END_PAGES = [
  ['/signed-out', 'signedOut'],
  ['/too-many-codes', 'tooManyCodes'],
] as const;

export async function startFrontEnd(
  config: FrontEndConfig,
  parent: FrontEndParent,
  log: Log,
  drill?: DrillResponder,
): Promise<void> {
  const certificate = withHostCertificates(config);
  const isTls = certificate !== null || config.behindTls;
  const app = createPublicApp({
    drill,
    certificate,
    SNICallback: certificate?.SNICallback,
    isBehindTls: config.behindTls,
    proxy: config,
    log,
    connections: BROWSER_CONNECTIONS,
    limits: {
      bodyLimit: FORM_BYTES_MAX,
      requestTimeout: UPLOAD_TIMEOUT_MS,
      routerOptions: { maxParamLength: INVITATION_TOKEN_CHARS_MAX },
    },
  });
  const visitors = createVisitors(isTls);
  const { getBrowserDigest, getPdfMailbox, clearSession, getLanguage, setLanguage } = visitors;
  const getSession = async (request: FastifyRequest): Promise<SessionHandle | null> => {
    const cookieDigest = getBrowserDigest(request);
    return cookieDigest === '' ? null : parent.session({ cookieDigest });
  };

  rejectCrossSitePosts(app);
  app.setErrorHandler((error: Error & { statusCode?: number }, request, reply) => {
    const status = error.statusCode ?? 500;
    // The error message could contain user input.
    if (status >= 500) log.error({ fault: error.name, route: request.routeOptions.url }, 'request failed');
    return sendError(reply, status);
  });
  serveAssets(app);
  for (const name of ['mailbox.css', 'mailbox.js', 'passkey.js'])
    serveStatic(app, new URL(`../assets/${name}`, import.meta.url), ASSET_MAX_AGE_SECONDS);

  async function buildPageContext(
    request: FastifyRequest,
    returnPath: string | null,
    domain?: string,
  ): Promise<PageContext> {
    const language = getLanguage(request);
    const branding = await parent.branding({ language, host: request.host, domain });
    const root = relativeRoot(request);
    return { language, branding: branding ?? DEFAULT_BRANDING, root, returnPath };
  }

  const site: Site = { parent, visitors, getSession, buildPageContext };

  async function showSignIn(
    request: FastifyRequest,
    reply: FastifyReply,
    form: { address: string; next: string },
    status: number,
    problem: SignInError | null,
  ): Promise<FastifyReply> {
    const isPdfMailbox = MAILBOX_NAME.test(form.address);
    const returnPath = isPdfMailbox ? form.next.replace('letters', () => `pdf/${form.address}`) : form.next;
    const pageContext = await buildPageContext(request, returnPath);
    const link = problem?.kind === 'signedOut' ? '' : visitors.getLinkToken(request);
    const offersCode = (await getSharedSettings(site))?.offersCodes;
    return sendPage(
      reply,
      status,
      (isPdfMailbox ? pdfSignInPage : signInPage)(pageContext, { ...form, link, offersCode }, problem),
    );
  }

  async function signIn(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const fields = request.body as URLSearchParams;
    const { rawAddress, address } = readAddressField(fields);
    const password = (fields.get('password') ?? '').slice(0, PASSWORD_CHARS_MAX);
    const requestedPath = fields.get('next') ?? '';
    const form = { address: rawAddress, next: NEXT_PATH.test(requestedPath) ? requestedPath : 'inbox' };
    const isInvited = fields.has('invited');
    const outcome = await attemptSignIn(site, request, reply, {
      address,
      password,
      isInvited,
      next: form.next,
    });
    if (typeof outcome === 'string') return reply.redirect(`./${outcome}`, 303);
    const { status, problem } = outcome;
    const isLinkUsed = problem.kind === 'wrong' && isInvited;
    return showSignIn(request, reply, form, status, isLinkUsed ? { kind: 'linkUsed' } : problem);
  }

  /** Handles a request without a session. */
  async function serveAnonymous(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const path = requestPath(request).slice(1);
    const next = NEXT_PATH.test(path) ? path : 'inbox';
    if (isCrossSiteNavigation(request))
      return sendPage(reply, 200, redirectPage(await buildPageContext(request, null), next));
    const hasStaleCookie = getBrowserDigest(request) !== '';
    // On 401 the script tells the author what to do, and keeps the text and files
    // (node/partners/page-kit/assets/portal.js).
    const status = hasStaleCookie || request.method === 'POST' ? 401 : 200;
    const form = { address: getPdfMailbox(request), next };
    return showSignIn(request, reply, form, status, hasStaleCookie ? { kind: 'ended' } : null);
  }

  serveVisitors(app, { parent, isTls, loadPageContext: buildPageContext });
  app.register(async (forms) => {
    acceptForms(forms);
    forms.addHook('preHandler', async (request, reply) => {
      if (request.method === 'POST' && !(request.body instanceof URLSearchParams))
        return sendError(reply, 400);
    });
    forms.get('/', async (request, reply) =>
      (await getSession(request)) ? reply.redirect('./inbox', 303) : serveAnonymous(request, reply),
    );
    /** The target of a PDF's button that has no short link. */
    forms.get<{ Params: { mailbox: string; letter: string } }>(
      '/pdf/:mailbox/:letter',
      async (request, reply) => {
        const { mailbox, letter: message } = request.params;
        const next = `letters/${message}`;
        const isValid = MAILBOX_NAME.test(mailbox) && NEXT_PATH.test(next);
        if (!isValid) return reply.redirect('../../', 303);
        if (isCrossSiteNavigation(request))
          return sendPage(
            reply,
            200,
            redirectPage(await buildPageContext(request, null), `pdf/${mailbox}/${message}`),
          );
        if (getPdfMailbox(request) === mailbox && (await getSession(request)))
          return reply.redirect(`../../${next}`, 303);
        return showSignIn(request, reply, { address: mailbox, next }, 200, null);
      },
    );
    /** An invitation link. Nothing happens until the button is pressed, so link scanners have no effect. */
    forms.get<{ Params: { token: string } }>(INVITATION_ROUTE, async (request, reply) => {
      const invited = readInvitation(request.params.token);
      if (!invited) return reply.redirect('../', 303);
      return sendPage(reply, 200, welcomePage(await buildPageContext(request, null), invited));
    });
    for (const [path, kind] of SESSION_END_PAGES)
      forms.get(path, async (request, reply) => {
        clearSession(reply);
        return showSignIn(request, reply, { address: '', next: 'inbox' }, 200, { kind });
      });
    serveRecall(forms, parent, buildPageContext);
    /** Also for a visitor who is signed in, as someone else. */
    forms.get<{ Querystring: { next?: unknown } }>('/sign-in', (request, reply) => {
      const { next } = request.query;
      const form = { address: '', next: typeof next === 'string' && NEXT_PATH.test(next) ? next : 'inbox' };
      return showSignIn(request, reply, form, 200, null);
    });
    forms.post('/sign-in', signIn);
    serveLinks(forms, site);
    servePdfLinks(forms, site);
    serveCode(forms, site);
    serveForgot(forms, site);
    forms.post('/language', async (request, reply) => {
      const fields = request.body as URLSearchParams;
      const language = fields.get('language');
      const returnPath = fields.get('here') ?? '';
      if (!isLanguage(language)) return reply.code(400).send();
      setLanguage(reply, language);
      const session = await getSession(request);
      if (session) await parent.setLanguage({ id: session.id, language });
      const isOwnPath = [NEXT_PATH, ACCOUNT_PATH, PDF_SIGN_IN_PATH, RECALL_PATH, VISITOR_PATH].some(
        (pattern) => pattern.test(returnPath),
      );
      return reply.redirect(`./${isOwnPath ? returnPath : ''}`, 303);
    });
  });

  app.register(async (proxied) => {
    proxied.removeAllContentTypeParsers();
    proxied.addContentTypeParser('*', (_request, payload, done) => done(null, payload));
    proxied.route({
      method: ['GET', 'POST'],
      url: '/*',
      async handler(request, reply) {
        const session = await getSession(request);
        if (!session) {
          if (getBrowserDigest(request) === '' || !isComposePost(request))
            return serveAnonymous(request, reply);
          return returnUnsentText(request, reply, await buildPageContext(request, null));
        }
        const next = requestPath(request).slice(1);
        const item = request.method === 'GET' ? parseLinkedItem(next) : null;
        if (item !== null && (await parent.isInOtherMailbox({ id: session.id, item })))
          return showSignIn(request, reply, { address: '', next }, 200, { kind: 'otherMailbox' });
        const isRelayed = await proxyRequest(session, getLanguage(request), request, reply);
        return isRelayed ? reply : serveAnonymous(request, reply);
      },
    });
  });

  await app.listen({ host: config.address, port: config.port });
}
