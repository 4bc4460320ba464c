/** Sends the user to the required sign-in when a page needs a method that the session has not completed. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { relativeRoot, sendPage } from '#node/partners/page-kit/http.ts';
import { signInPage } from '#node/partners/webmail/pages/sign-in-pages.ts';
import { openWithPrivateKey } from '#node/storage/spool/sealed-box.ts';
import type { Session } from './session.ts';

function askForPassword(
  session: Session,
  request: FastifyRequest,
  reply: FastifyReply,
  next: string,
  kind: 'messageNeedsPassword' | 'accountNeedsPassword',
): FastifyReply {
  const form = { address: session.config.address, next };
  return sendPage(reply, 403, signInPage(session.buildPageContext(request, next), form, { kind }));
}

/** Must be called before the message routes are registered. */
export function serveLockedMessages(app: FastifyInstance, session: Session): void {
  app.addHook('preHandler', async (request, reply) => {
    if (request.routeOptions.url !== '/letters/:name') return;
    const { name } = request.params as { readonly name: string };
    const [locked] = await session.parent.listLocked({ name });
    if (!locked) return;
    if (locked.token === undefined)
      return askForPassword(session, request, reply, `letters/${name}`, 'messageNeedsPassword');
    const token = openWithPrivateKey(session.keyring.getKey('email'), Buffer.from(locked.token, 'base64url'));
    return reply.redirect(`${relativeRoot(request)}m/${token.toString('latin1')}`, 303);
  });
}

/** Registers routes that a code never opens, because they change how the account is protected. */
export function withPasswordOnly(
  root: FastifyInstance,
  session: Session,
  serve: (app: FastifyInstance) => void,
): void {
  root.register(async (app) => {
    app.addHook('onRequest', async (request, reply) => {
      if (session.keyring.has('password')) return;
      return askForPassword(session, request, reply, 'account', 'accountNeedsPassword');
    });
    serve(app);
  });
}
