/** Requests and responses, as the portal, webmail and the key server handle them. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { isLanguage, type Language } from '#domain/kernel/language.ts';
import { DEFAULT_BRANDING, type PageContext, page } from './frame.ts';
import { html } from './html.ts';
import { pageTexts } from './texts.ts';

const YEAR_SECONDS = 365 * 86_400;

export const sendPage = (reply: FastifyReply, status: number, page: string): FastifyReply =>
  reply.code(status).type('text/html; charset=utf-8').send(page);

/** Reveals nothing about the error. */
export function sendError(reply: FastifyReply, status: number): FastifyReply {
  const { request } = reply;
  const language = browserLanguage(request);
  const t = pageTexts(language);
  const pageContext = { language, branding: DEFAULT_BRANDING, root: relativeRoot(request), returnPath: null };
  return sendPage(reply, status, page(pageContext, t('error.title'), html`<p>${t('error.text')}</p>`));
}

/** The request's path, without the query. */
export const requestPath = ({ url }: FastifyRequest): string => url.split('?')[0] ?? '';

/** The relative path from the requested page to the site's root. */
export function relativeRoot(request: FastifyRequest): PageContext['root'] {
  const depth = requestPath(request).split('/').length - 2;
  return (['./', '../'] as const)[depth] ?? '../../';
}

/** Parses URL-encoded forms into `URLSearchParams`. */
export function acceptForms(app: FastifyInstance): void {
  app.addContentTypeParser(
    'application/x-www-form-urlencoded',
    { parseAs: 'string' },
    (_request, body, done) => done(null, new URLSearchParams(body.toString())),
  );
}

/**
 * Rejects posts from other sites (Fetch Metadata). A link in a PDF or an email is cross-site too, but only a GET.
 * The routes under `openPrefix` must not use cookies.
 */
export function rejectCrossSitePosts(app: FastifyInstance, openPrefix?: string): void {
  app.addHook('onRequest', async (request, reply) => {
    if (openPrefix !== undefined && request.routeOptions.url?.startsWith(openPrefix)) return;
    const site = request.headers['sec-fetch-site'];
    const isCrossSite = site !== undefined && site !== 'same-origin' && site !== 'none';
    if (isCrossSite && request.method !== 'GET')
      return reply.code(403).type('text/plain').send('forbidden\n');
  });
}

/**
 * Browsers withhold the session cookie when following a link from another site, such as another webmail service
 * (RFC 6265bis §5.2). A redirect from one of our own pages includes it.
 */
export function isCrossSiteNavigation({ method, headers, url }: FastifyRequest): boolean {
  const site = headers['sec-fetch-site'];
  return method === 'GET' && (site === 'cross-site' || site === 'same-site') && !url.includes('?');
}

/** The first supported language (RFC 9110 §12.5.4; browsers list them in order of preference). */
export function browserLanguage(request: FastifyRequest): Language {
  const ranges = (request.headers['accept-language'] ?? '').toLowerCase().split(',');
  return ranges.map((range) => range.trim().slice(0, 2)).find(isLanguage) ?? 'en';
}

/** In the order in which they were set (RFC 6265 §5.4). */
export function parseCookies(request: FastifyRequest): [name: string, value: string][] {
  return (request.headers.cookie ?? '').split(';').flatMap((pair) => {
    const [name, value] = pair.trim().split('=');
    return name && value ? [[name, value]] : [];
  });
}

export const getCookie = (request: FastifyRequest, name: string): string | null =>
  parseCookies(request).find(([key]) => key === name)?.[1] ?? null;

/** Sets cookies that scripts cannot read and that other sites' requests do not carry. */
export function createCookieWriter(isTls: boolean) {
  const attributes = `Path=/; SameSite=Strict${isTls ? '; Secure' : ''}; HttpOnly`;
  const set = (reply: FastifyReply, name: string, value: string, maxAge = ''): void =>
    void reply.header('set-cookie', `${name}=${value}; ${attributes}${maxAge}`);
  return {
    /** Makes browsers accept the cookie only from this host over TLS (RFC 6265bis §4.1.3.2). */
    hostPrefix: isTls ? '__Host-' : '',
    setForSession: (reply: FastifyReply, name: string, value: string) => set(reply, name, value),
    setForYear: (reply: FastifyReply, name: string, value: string) =>
      set(reply, name, value, `; Max-Age=${YEAR_SECONDS}`),
    remove: (reply: FastifyReply, name: string) => set(reply, name, '', '; Max-Age=0'),
  };
}
