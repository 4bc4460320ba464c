/** The partner's account: where somebody is signed in, the way out, and the end of the account. */

import type { FastifyInstance } from 'fastify';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { accountPage, deletedPage, deletePage } from '#node/partners/webmail/pages/account-page.ts';
import { formOf, type Session } from './session.ts';
import type { ListedSignIn } from './session-calls.ts';
import { browserNames, openSignIn } from './sign-in-facts.ts';

const SESSION_ID = /^[0-9a-f]{16}$/;

export function serveAccount(app: FastifyInstance, session: Session): void {
  const { start, parent, formToken } = session;

  app.get('/account', async (request, reply) => {
    const rows = await parent.call<readonly ListedSignIn[]>('signIns', {});
    const signIns = rows.flatMap(({ id, atMs, about, isOpen }) => {
      const facts = openSignIn(about, session.boxKey());
      if (!facts) return [];
      const state = id === start.id ? ('here' as const) : isOpen ? ('open' as const) : ('ended' as const);
      return [{ id, atMs, peer: facts.peer, ...browserNames(facts.browser), state }];
    });
    const frame = session.frame(request, 'account');
    return sendPage(reply, 200, accountPage(frame, session.start.address, signIns, formToken));
  });

  app.post('/account/end', async (request, reply) => {
    const id = formOf(request, session)?.get('id') ?? '';
    if (!SESSION_ID.test(id)) return reply.code(403).send();
    await parent.call('endSession', { id });
    return reply.redirect('../account', 303);
  });

  app.get('/account/delete', async (request, reply) =>
    sendPage(reply, 200, deletePage(session.frame(request, 'account/delete'), formToken, false)),
  );

  app.post('/account/delete', async (request, reply) => {
    const form = formOf(request, session);
    const frame = session.frame(request, 'account/delete');
    if (!form || !(await session.isPassword(form.get('password') ?? '')))
      return sendPage(reply, 403, deletePage(frame, formToken, true));
    await parent.call('closeAccount', {});
    session.endAfter(reply);
    return sendPage(reply, 200, deletedPage(frame));
  });
}
