/** The routes for changing the password, after the first sign-in or on request. The gateways never learn the new one. */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { validateChosenPassword } from '#domain/partners/pdf/password-form.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { type AccountPasswordForm, passwordPage } from '#node/partners/webmail/pages/account-pages.ts';
import { isGuessable } from '#node/platform/auth/guessable.ts';
import { readVerifiedForm, type Session } from './session.ts';

export function servePassword(app: FastifyInstance, session: Session): void {
  const { formToken, config, parent } = session;
  const { charactersMin } = config.shared;

  async function checkNewPassword(
    password: string,
    confirmation: string,
  ): Promise<AccountPasswordForm['problem']> {
    if (password !== confirmation) return 'differ';
    const ownAddresses = [session.config.address];
    const problem = validateChosenPassword(password, { charactersMin, encryption: 'aes-256' }, ownAddresses);
    if (problem) return problem;
    if (await isGuessable(password, ownAddresses)) return 'too-simple';
    // Others may know the issued password, so it cannot be chosen again.
    const isIssuedPassword = session.mustChangePassword && (await session.verifyPassword(password));
    return isIssuedPassword ? 'too-simple' : null;
  }

  function show(
    request: FastifyRequest,
    reply: FastifyReply,
    problem: AccountPasswordForm['problem'],
    { isWrong = false } = {},
  ): FastifyReply {
    const { mustChangePassword: isFirstSignIn, config } = session;
    const form = { charactersMin, formToken, problem, isFirstSignIn, isWrong, address: config.address };
    const page = passwordPage(session.buildPageContext(request, 'password'), form);
    return sendPage(reply, problem || isWrong ? 422 : 200, page);
  }

  app.get('/password', async (request, reply) => show(request, reply, null));

  app.post('/password', async (request, reply) => {
    const fields = readVerifiedForm(request, session);
    if (!fields) return reply.code(403).send();
    // Require the current password, so that someone who finds an unlocked phone cannot take over the mailbox.
    const password = fields.get('password') ?? '';
    // The form for a first password has no such field. If it is submitted again, that password is the current one.
    const current = fields.get('current') ?? password;
    const isOwner = session.mustChangePassword || (await session.verifyPassword(current));
    if (!isOwner) return show(request, reply, null, { isWrong: true });
    const problem = await checkNewPassword(password, fields.get('again') ?? '');
    if (problem) return show(request, reply, problem);
    const isAwaitingMail =
      session.mustChangePassword && session.isInvited && (await parent.listItems({})).length === 0;
    await session.setPassword(password);
    return reply.redirect(isAwaitingMail ? './fetching' : `.${session.nextPath}`, 303);
  });
}
