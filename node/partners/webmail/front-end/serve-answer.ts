/**
 * Serves the page on which a sender answers a question about a recipient. Like the recall page, it needs no session, and only
 * a POST changes anything.
 */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { sendError, sendPage } from '#node/partners/page-kit/http.ts';
import { answerPage, answerProblemPage } from '#node/partners/webmail/pages/answer-page.ts';
import { ANSWER_PAGE } from '#node/partners/webmail/protocol/answer-page.ts';
import { callGateway } from '#node/partners/webmail/protocol/gateway-request.ts';
import { PAGE_TOKEN } from '#node/partners/webmail/protocol/recall-page.ts';
import { getSharedSettings, type Site } from './site.ts';

type Route = { Params: { '*': string } };

/** `forms` must parse URL-encoded bodies. */
export function serveAnswer(forms: FastifyInstance, site: Site): void {
  const handler = (request: FastifyRequest<Route>, reply: FastifyReply) => respond(site, request, reply);
  forms.route<Route>({ method: ['GET', 'POST'], url: '/confirm/*', handler });
}

/** A POST is not redirected, because the next request could reach a gateway that has not seen the answer. Repeating it is harmless. */
async function respond(
  site: Site,
  request: FastifyRequest<Route>,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const token = request.params['*'];
  if (!PAGE_TOKEN.test(token))
    return sendPage(
      reply,
      404,
      answerProblemPage(await site.buildPageContext(request, null), 'invalid', null),
    );
  const answer = request.method === 'POST' ? (request.body as URLSearchParams).get('do') : undefined;
  const params = ANSWER_PAGE.params.safeParse({ token, answer });
  if (!params.success) return sendError(reply, 400);
  const shared = await getSharedSettings(site);
  const result = shared && (await callGateway(site.parent, shared, ANSWER_PAGE, params.data));
  const path = `confirm/${token}`;
  if (result?.kind === 'question') {
    const pageContext = await site.buildPageContext(request, path, result.domain);
    return sendPage(reply, 200, answerPage(pageContext, result, path, params.data.answer));
  }
  const pageContext = await site.buildPageContext(request, path);
  if (result) return sendPage(reply, 404, answerProblemPage(pageContext, 'invalid', null));
  return sendPage(reply, 503, answerProblemPage(pageContext, answer ? 'unconfirmed' : 'unavailable', path));
}
