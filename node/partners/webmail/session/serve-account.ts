/** The routes of the account page: listing and ending sessions, and deleting the account. */

import type { FastifyInstance } from 'fastify';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { accountPage, deleteAccountPage, deletedPage } from '#node/partners/webmail/pages/account-pages.ts';
import { readVerifiedForm, type Session } from './session.ts';
import { openSignIn } from './sign-in-details.ts';
import { parseUserAgent } from './user-agent.ts';

const SESSION_ID = /^[0-9a-f]{16}$/;

export function serveAccount(app: FastifyInstance, session: Session): void {
  const { config, parent, formToken } = session;

  app.get('/account', async (request, reply) => {
    const rows = await parent.listSignIns({});
    const signIns = rows.flatMap(({ id, atMs, about, isOpen }) => {
      const details = openSignIn(about, session.keyring.getKey('password'));
      if (!details) return [];
      const otherState = isOpen ? ('open' as const) : ('ended' as const);
      const state = id === config.id ? ('current' as const) : otherState;
      return [{ id, atMs, ipAddress: details.peer, ...parseUserAgent(details.browser), state }];
    });
    const pageContext = session.buildPageContext(request, 'account');
    return sendPage(reply, 200, accountPage(pageContext, session.config.address, signIns, formToken));
  });

  app.post('/account/end', async (request, reply) => {
    const id = readVerifiedForm(request, session)?.get('id') ?? '';
    if (!SESSION_ID.test(id)) return reply.code(403).send();
    await parent.endSession({ id });
    return reply.redirect('../account', 303);
  });

  app.get('/account/delete', async (request, reply) =>
    sendPage(reply, 200, deleteAccountPage(session.buildPageContext(request, 'account/delete'), formToken)),
  );

  app.post('/account/delete', async (request, reply) => {
    const form = readVerifiedForm(request, session);
    const pageContext = session.buildPageContext(request, 'account/delete');
    if (!form || !(await session.verifyPassword(form.get('password') ?? '')))
      return sendPage(reply, 403, deleteAccountPage(pageContext, formToken, { isPasswordIncorrect: true }));
    await parent.closeAccount({});
    session.exitAfterResponse(reply);
    return sendPage(reply, 200, deletedPage(pageContext));
  });
}
