/** Another password: after the first sign-in, and whenever the partner wants one. Nobody inside learns it. */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { problemOfChosen } from '#domain/partners/pdf/password-form.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { type AccountPasswordForm, passwordPage } from '#node/partners/webmail/pages/password-page.ts';
import { isGuessable } from '#node/platform/auth/guessable.ts';
import { formOf, type Session } from './session.ts';

export function servePassword(app: FastifyInstance, session: Session): void {
  const { formToken, start } = session;
  const { charactersMin } = start.shared;

  async function problemOf(password: string, again: string): Promise<AccountPasswordForm['problem']> {
    if (password !== again) return 'differ';
    const own = [session.start.address];
    const problem = problemOfChosen(password, { charactersMin, encryption: 'aes-256' }, own);
    if (problem) return problem;
    // The one from inside was told or mailed, and went through other hands.
    return (await isGuessable(password, own)) || (session.mustChange && (await session.isPassword(password)))
      ? 'too-simple'
      : null;
  }

  function show(
    request: FastifyRequest,
    reply: FastifyReply,
    problem: AccountPasswordForm['problem'],
    isWrong = false,
  ): FastifyReply {
    const { mustChange: isFirst, start } = session;
    const form = { charactersMin, formToken, problem, isFirst, isWrong, address: start.address };
    return sendPage(
      reply,
      problem || isWrong ? 422 : 200,
      passwordPage(session.frame(request, 'password'), form),
    );
  }

  app.get('/password', async (request, reply) => show(request, reply, null));

  app.post('/password', async (request, reply) => {
    const fields = formOf(request, session);
    if (!fields) return reply.code(403).send();
    // Whoever finds a telephone with an open mailbox must not keep it.
    const isOwner = session.mustChange || (await session.isPassword(fields.get('current') ?? ''));
    if (!isOwner) return show(request, reply, null, true);
    const password = fields.get('password') ?? '';
    const problem = await problemOf(password, fields.get('again') ?? '');
    if (problem) return show(request, reply, problem);
    await session.setPassword(password);
    return reply.redirect(`.${session.wanted}`, 303);
  });
}
