/**
 * The routes of the contact page: choose a mailbox, enter the emailed code, write. The visitor's state is in cookies,
 * so that it survives a switch to the mail app and works on any webmail server.
 */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { PageContext } from '#node/partners/page-kit/frame.ts';
import { createCookieWriter, getCookie, sendPage } from '#node/partners/page-kit/http.ts';
import { formatWait } from '#node/partners/page-kit/texts.ts';
import { CHECK_CONTACT_CODE, SEND_CONTACT_CODE } from '#node/partners/webmail/protocol/visitor-requests.ts';
import { isPending, type ServeForm } from './serve-form.ts';
import { visitorTexts } from './texts.ts';
import { codePage, problemPage, sentPage, startPage } from './visitor-pages.ts';
import type { VisitorSite } from './visitor-site.ts';

/** What the visitor entered to get the latest code. */
interface PendingEntry {
  readonly address: string;
  readonly label: string;
}

interface ContactRequest {
  readonly site: VisitorSite;
  readonly cookies: ReturnType<typeof createContactCookies>;
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
  readonly context: PageContext;
  readonly domain: string;
  /** The path of the first page, relative to the root. */
  readonly path: string;
  readonly labels: readonly string[];
}

const ADDRESS_CHARS_MAX = 320;
const LABEL_CHARS_MAX = 80;
const CODE_CHARS_MAX = 40;

const readField = ({ body }: FastifyRequest, name: string, charsMax: number): string =>
  body instanceof URLSearchParams ? (body.get(name) ?? '').trim().slice(0, charsMax) : '';

export function serveContact(app: FastifyInstance, site: VisitorSite, serveForm: ServeForm): void {
  const cookies = createContactCookies(site.isTls);

  function route(
    method: 'GET' | 'POST',
    step: string,
    serve: (contactRequest: ContactRequest) => unknown,
  ): void {
    app.route<{ Params: { domain: string } }>({
      method,
      url: `/contact/:domain${step}`,
      async handler(request, reply) {
        const contactPage = (await listPages(site)).find(
          ({ domain }) => domain === request.params.domain.toLowerCase(),
        );
        if (!contactPage) return sendNotFound(site, request, reply);
        const path = `contact/${contactPage.domain}`;
        const context = await site.loadPageContext(request, `${path}${step}`, contactPage.domain);
        return serve({ site, cookies, request, reply, context, path, ...contactPage });
      },
    });
  }

  serveShortUrl(app, site);
  route('GET', '', ({ reply, context, path, labels }) =>
    sendPage(reply, 200, startPage(context, { path, labels, label: '', address: '' }, null)),
  );
  route('POST', '', sendCode);
  route('GET', '/code', serveCode);
  route('POST', '/code', serveCode);
  route('GET', '/sent', ({ request, reply, context, path }) =>
    sendPage(reply, 200, sentPage(context, { path: `${path}/write`, startPath: path }, isPending(request))),
  );
  route('POST', '/sign-out', ({ reply, context, path }) => {
    cookies.removeTicket(reply);
    return reply.redirect(`${context.root}${path}`, 303);
  });
  // Also served when the page has been removed, so that the text of an open form is returned.
  app.route<{ Params: { domain: string } }>({
    method: ['GET', 'POST'],
    url: '/contact/:domain(^[a-z0-9.-]+$)/write',
    handler(request, reply) {
      const domain = encodeURIComponent(request.params.domain);
      const ticket = cookies.getTicket(request);
      const startPath = `contact/${domain}`;
      return serveForm(request, reply, {
        pass: ticket === null ? null : { ticket },
        domain,
        startPath,
        path: `${startPath}/write`,
        sentPath: `${startPath}/sent`,
      });
    },
  });
}

const listPages = async (site: VisitorSite) => (await site.settings())?.contact?.pages ?? [];

async function sendNotFound(
  site: VisitorSite,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  return sendPage(reply, 404, problemPage(await site.loadPageContext(request, null), 'noPage'));
}

/** `/contact` works on a host name that serves only one contact page. */
function serveShortUrl(app: FastifyInstance, site: VisitorSite): void {
  const redirectFrom = (root: string) => async (request: FastifyRequest, reply: FastifyReply) => {
    const [match, otherMatch] = (await listPages(site)).filter(
      ({ host }) => host === request.hostname.toLowerCase(),
    );
    return match && !otherMatch
      ? reply.redirect(`${root}contact/${match.domain}`, 303)
      : sendNotFound(site, request, reply);
  };
  app.get('/contact', redirectFrom('./'));
  app.get('/contact/', redirectFrom('../'));
}

async function sendCode(contactRequest: ContactRequest): Promise<FastifyReply> {
  const { site, cookies, request, reply, context, domain, path, labels } = contactRequest;
  const { language } = context;
  const t = visitorTexts(language);
  const entered = {
    address: readField(request, 'address', ADDRESS_CHARS_MAX),
    label: readField(request, 'mailbox', LABEL_CHARS_MAX),
  };
  const result = await site.call(request, SEND_CONTACT_CODE, {
    ...entered,
    domain,
    language,
    peer: request.ip,
  });
  const showFormError = (status: number, error: string): FastifyReply =>
    sendPage(reply, status, startPage(context, { path, labels, ...entered }, error));
  if (result === null) return showFormError(503, t('problems.unavailable.text'));
  if (result.kind === 'tooManyCodes') {
    const error = t('contact.tooManyCodes', { time: formatWait(language, result.waitMs) });
    if (cookies.getPendingEntry(request)?.address !== entered.address) return showFormError(429, error);
    // The last code may still arrive.
    const codeContext = { ...context, returnPath: `${path}/code` };
    return sendPage(reply, 429, codePage(codeContext, { path, ...entered }, error));
  }
  if (result.kind !== 'sent') return showFormError(422, t(`contact.${result.kind}`));
  cookies.setPendingEntry(reply, entered);
  return reply.redirect(`${context.root}${path}/code`, 303);
}

async function serveCode(contactRequest: ContactRequest): Promise<FastifyReply> {
  const { site, cookies, request, reply, context, domain, path } = contactRequest;
  const pending = cookies.getPendingEntry(request);
  if (pending === null) return reply.redirect(`${context.root}${path}`, 303);
  const show = (status: number, error: string | null): FastifyReply =>
    sendPage(reply, status, codePage(context, { path, ...pending }, error));
  if (request.method !== 'POST') return show(200, null);
  const t = visitorTexts(context.language);
  const params = { ...pending, domain, code: readField(request, 'code', CODE_CHARS_MAX) };
  const result = await site.call(request, CHECK_CONTACT_CODE, params);
  if (result === null) return show(503, t('problems.unavailable.text'));
  if (result.kind !== 'correct') return show(403, t(`contact.${result.kind}`));
  cookies.removePendingEntry(reply);
  cookies.setTicket(reply, result.ticket);
  return reply.redirect(`${context.root}${path}/write`, 303);
}

function createContactCookies(isTls: boolean) {
  const { hostPrefix, setForSession, remove } = createCookieWriter(isTls);
  const pendingCookie = `${hostPrefix}sealgate-contact-code`;
  const ticketCookie = `${hostPrefix}sealgate-contact`;
  return {
    getPendingEntry(request: FastifyRequest): PendingEntry | null {
      const parts = getCookie(request, pendingCookie)?.split('.') ?? [];
      const [address, label] = parts.map((text) => Buffer.from(text, 'base64url').toString());
      return address && label ? { address, label } : null;
    },
    setPendingEntry(reply: FastifyReply, { address, label }: PendingEntry): void {
      const encoded = [address, label].map((text) => Buffer.from(text).toString('base64url'));
      setForSession(reply, pendingCookie, encoded.join('.'));
    },
    removePendingEntry: (reply: FastifyReply) => remove(reply, pendingCookie),
    getTicket: (request: FastifyRequest) => getCookie(request, ticketCookie),
    setTicket: (reply: FastifyReply, ticket: string) => setForSession(reply, ticketCookie, ticket),
    removeTicket: (reply: FastifyReply) => remove(reply, ticketCookie),
  };
}
