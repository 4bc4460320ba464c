/**
 * Serves the page on which a sender recalls a message. It needs no session: a gateway verifies the token in the link, and
 * supplies everything that the page shows. Only a POST changes anything, so link scanners have no effect.
 */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { sendError, sendPage } from '#node/partners/page-kit/http.ts';
import { recallPage, recallProblemPage } from '#node/partners/webmail/pages/recall-page.ts';
import { callGateway } from '#node/partners/webmail/protocol/gateway-request.ts';
import {
  PAGE_TOKEN,
  RECALL_PAGE,
  type RecallPageParams,
} from '#node/partners/webmail/protocol/recall-page.ts';
import { getSharedSettings, type Site } from './site.ts';

type Route = { Params: { '*': string }; Querystring: { page?: string } };

/** `forms` must parse URL-encoded bodies. */
export function serveRecall(forms: FastifyInstance, site: Site): void {
  const handler = (request: FastifyRequest<Route>, reply: FastifyReply) => respond(site, request, reply);
  // A token can be longer than the router allows a named parameter to be.
  forms.route<Route>({ method: ['GET', 'POST'], url: '/recall/*', handler });
}

async function respond(
  site: Site,
  request: FastifyRequest<Route>,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const token = request.params['*'];
  const page = parsePageNumber(request.query.page);
  if (!PAGE_TOKEN.test(token)) {
    const pageContext = await site.buildPageContext(request, null);
    return sendPage(reply, 404, recallProblemPage(pageContext, 'invalid', null));
  }
  const isChange = request.method === 'POST';
  const fields = isChange ? parseChange(request.body as URLSearchParams) : {};
  const params = RECALL_PAGE.params.safeParse({ token, page, ...fields });
  if (!params.success) return sendError(reply, 400);
  const shared = await getSharedSettings(site);
  const result = shared && (await callGateway(site.parent, shared, RECALL_PAGE, params.data));
  const path = `recall/${token}`;
  if (result?.kind !== 'message') {
    const problem = result?.kind ?? (isChange ? 'unconfirmed' : 'unavailable');
    const retryPath = problem === 'invalid' ? null : path;
    const pageContext = await site.buildPageContext(request, path);
    return sendPage(reply, result ? 404 : 503, recallProblemPage(pageContext, problem, retryPath));
  }
  if (isChange && !result.hasFailed)
    return reply.redirect(`./${token}${page > 0 ? `?page=${page}` : ''}`, 303);
  const pageContext = await site.buildPageContext(request, path, result.domain);
  return sendPage(reply, result.hasFailed ? 503 : 200, recallPage(pageContext, result, path, page));
}

/** Anything but a small number selects the first page. */
const parsePageNumber = (value: unknown): number =>
  /^\d{1,3}$/.test(String(value)) ? Number(String(value)) : 0;

/** Each button's value is an action, followed by the row if it applies to only one. */
function parseChange(fields: URLSearchParams): Partial<Record<keyof RecallPageParams, unknown>> {
  const [action, row] = (fields.get('do') ?? '').split(' ');
  return { change: { action, days: Number(fields.get('days')) }, row };
}
