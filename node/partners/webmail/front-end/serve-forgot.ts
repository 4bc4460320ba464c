/** "Forgot password?" for a visitor without a message's link, and the page on which the sender then issues a new password. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { forgotPage, passwordRequestedPage, resetPage } from '#node/partners/webmail/pages/forgot-pages.ts';
import type { SignInError } from '#node/partners/webmail/pages/sign-in-pages.ts';
import { callGateway } from '#node/partners/webmail/protocol/gateway-request.ts';
import {
  REQUEST_PASSWORD_RESET,
  RESET_PASSWORD,
  RESET_PATH,
} from '#node/partners/webmail/protocol/sign-in-requests.ts';
import { countRequest, getSharedSettings, type Site } from './site.ts';
import { readAddressField } from './visitor.ts';

const RESET_TOKEN = /^[\w-]{40,1000}$/;

export function serveForgot(app: FastifyInstance, site: Site): void {
  const { parent } = site;

  app.get('/forgot', async (request, reply) => {
    const form = { address: '', offersCode: (await getSharedSettings(site))?.offersCodes };
    return sendPage(reply, 200, forgotPage(await site.buildPageContext(request, 'forgot'), form, null));
  });

  app.post('/forgot', async (request, reply) => {
    const { rawAddress, address } = readAddressField(request.body as URLSearchParams);
    const shared = await getSharedSettings(site);
    const form = { address: rawAddress, offersCode: shared?.offersCodes };
    const pageContext = await site.buildPageContext(request, 'forgot');
    const showError = (status: number, problem: SignInError): FastifyReply =>
      sendPage(reply, status, forgotPage(pageContext, form, problem));
    if (!shared) return showError(503, { kind: 'notReady' });
    const { waitMs } = await countRequest(site, request, shared, address);
    if (waitMs > 0) return showError(429, { kind: 'rateLimited', waitMs });
    const result = await callGateway(parent, shared, REQUEST_PASSWORD_RESET, { address });
    return result
      ? sendPage(reply, 200, passwordRequestedPage(pageContext, form))
      : showError(503, { kind: 'unavailable' });
  });

  async function handleReset(
    request: FastifyRequest<{ Params: { token: string } }>,
    reply: FastifyReply,
  ): Promise<FastifyReply> {
    const { token } = request.params;
    const shared = await getSharedSettings(site);
    const params = { token, isConfirmed: request.method === 'POST' };
    const result = RESET_TOKEN.test(token)
      ? shared && (await callGateway(parent, shared, RESET_PASSWORD, params))
      : ({ kind: 'expired' } as const);
    const sender = result && result.kind !== 'expired' ? result.sender : undefined;
    let status = 200;
    if (!result) status = 503;
    else if (result.kind === 'expired') status = 404;
    return sendPage(reply, status, resetPage(await site.buildPageContext(request, null, sender), result));
  }
  app.route({ method: ['GET', 'POST'], url: `/${RESET_PATH}/:token`, handler: handleReset });
}
